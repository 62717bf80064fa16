import { KafkaError } from '@ottla/client'
import { type FetchedBatches, fetchBatches } from '@ottla/client/internal'
import { ApiError, type Call } from '../http/route.ts'
import type { RecordReader, WholeRecord } from '../record-types.ts'
import type { ClusterSnapshot } from '../watch/snapshot.ts'
import { keyWindowOf } from './key-window.ts'
import { type Batches, committedBatches } from './outcomes.ts'
import { sizeOfRecord } from './row-size.ts'
import { resolveMasking } from './unmask.ts'

interface RecordPosition {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** The preview size. The rest is loaded on request. */
const PREVIEW_BYTES = 64 * 1024

/** Throws `UnreadableError` as soon as the partition has no responsive leader. */
export async function fetchWholeRecord(
  call: Call,
  location: RecordPosition,
  isUntruncated: boolean,
): Promise<WholeRecord> {
  const { leaders, thread, watcher } = call
  const masking = await resolveMasking(call)
  const batches = await leaders.guard(location.topic, [location.partition], () => fetchBatchAt(call, location))
  const found = await thread.find({
    ...location,
    ...batches,
    ...masking,
    keyWindow: keyWindowOf(call),
    proto: call.protoUploads.choiceOf(call.query),
    limit: isUntruncated ? Infinity : PREVIEW_BYTES,
  })
  if (found === null) throw missingRecordError(location)
  if ('problem' in found) throw new ApiError(422, found.code, found.problem)
  call.searchLimit.memoryAccount(call.user, call.signal)(sizeOfRecord(found))
  return { ...found, readers: readersOf(await watcher.latest(), location) }
}

async function fetchBatchAt({ kafka, signal }: Call, location: RecordPosition): Promise<Batches> {
  const read = (isCommitted: boolean): Promise<FetchedBatches> =>
    fetchBatches(kafka.engine, location, location.offset, 1, { isCommitted, signal })
  try {
    return committedBatches(await read(true)) ?? { bytes: (await read(false)).bytes, outcomes: 'open' }
  } catch (error) {
    throw error instanceof KafkaError && error.code === 'OFFSET_OUT_OF_RANGE' ? missingRecordError(location) : error
  }
}

function missingRecordError({ topic, partition, offset }: RecordPosition): ApiError {
  return new ApiError(
    404,
    'NOT_FOUND',
    `Record ${partition}:${offset} was not found in topic ${topic}. It may have been deleted`,
  )
}

function readersOf({ groups }: ClusterSnapshot, { topic, partition, offset }: RecordPosition): RecordReader[] {
  const readers: RecordReader[] = []
  for (const { groupId, lag } of groups.values()) {
    const read = lag?.find((entry) => entry.topic === topic && entry.partition === partition)
    const next = read?.committed ?? null
    if (next === null) continue
    readers.push({ group: groupId, before: next > offset ? null : String(offset - next) })
  }
  return readers
}
