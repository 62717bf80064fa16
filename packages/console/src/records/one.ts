import { type Engine, fetchBatches, KafkaError } from '@ottla/client'
import { batchMagic, batchProducerId, isTransactional } from '@ottla/protocol'
import { ApiError } from '../http/route.ts'
import type { RecordReader, WholeRecord } from '../record-types.ts'
import type { SearchThread } from '../search/thread.ts'
import type { Round } from '../watch/round.ts'

interface Place {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** The page shows so much at once. The rest can be loaded. */
const SHOWN_BYTES = 64 * 1024

export async function wholeRecord(
  engine: Engine,
  round: Round,
  thread: SearchThread,
  place: Place,
  isWhole: boolean,
  signal: AbortSignal,
): Promise<WholeRecord> {
  const { bytes } = await fetchBatches(engine, place, place.offset, 1, { signal }).catch((error: unknown) => {
    throw error instanceof KafkaError && error.code === 'OFFSET_OUT_OF_RANGE' ? missing(place) : error
  })
  const found = await thread.find({ ...place, bytes, limit: isWhole ? Infinity : SHOWN_BYTES })
  if (found === null) throw missing(place)
  if ('problem' in found) throw new ApiError(422, found.code, found.problem)
  return { ...found, readers: readersOf(round, place), transaction: await transactionOf(engine, place, bytes, signal) }
}

/** `batch` begins with the batch of the record. */
async function transactionOf(
  engine: Engine,
  place: Place,
  batch: Buffer,
  signal: AbortSignal,
): Promise<WholeRecord['transaction']> {
  if (batchMagic(batch, 0) < 2 || !isTransactional(batch, 0)) return null
  const producer = batchProducerId(batch, 0)
  const { end, aborted } = await fetchBatches(engine, place, place.offset, 1, { isCommitted: true, signal })
  if (end <= place.offset) return 'open'
  const isAborted = aborted.some(
    ({ producerId, firstOffset }) => producerId === producer && firstOffset <= place.offset,
  )
  return isAborted ? 'aborted' : 'committed'
}

function missing({ topic, partition, offset }: Place): ApiError {
  return new ApiError(404, 'NOT_FOUND', `${topic} has no record ${partition}:${offset}. Maybe it has been deleted`)
}

function readersOf({ groups }: Round, { topic, partition, offset }: Place): RecordReader[] {
  const readers: RecordReader[] = []
  for (const { groupId, lag } of groups.values()) {
    const read = lag?.find((one) => one.topic === topic && one.partition === partition)
    if (read === undefined) continue
    const next = read.committed ?? read.start
    readers.push({ group: groupId, before: next > offset ? null : String(offset - next) })
  }
  return readers
}
