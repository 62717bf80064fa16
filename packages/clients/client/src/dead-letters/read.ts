/** Reads the committed records of dead letter topics. */
import { sleep } from '@ottla/base'
import { nextBatch } from '@ottla/protocol'
import { Offsets } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import { BatchReader } from '../consumer/batch-reader.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { type FetchedBatches, fetchBatches } from '../engine/fetch-batches.ts'
import { KafkaError } from '../errors.ts'
import { type Failure, failureOf } from './headers.ts'

/** A record of a dead letter topic. `partition` and `offset` are its place in that topic. */
export interface DeadLetter extends Failure {
  readonly partition: number
  readonly offset: number
  /** When it was moved to the dead letter topic, in ms since 1970. */
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
  /** @internal Why the reader has left out parts of the record. Such a record is not redriven. */
  readonly problem?: string
}

/** Offsets from `from` on and before `to`. */
export interface Range extends TopicPartition {
  readonly from: number
  readonly to: number
}

/** Yields all committed records of a range, in order, or throws. The console decodes them in another thread. */
export type LetterSource = (range: Range) => AsyncIterable<readonly DeadLetter[]>

const READ_BYTES = 512 * 1024
const PAUSE_MS = 200
const RECORDS_AT_A_TIME = 500

/** All records that the topic has now, up to the first open transaction. */
export async function rangesNow(engine: Engine, topic: string, options: AdminCallOptions): Promise<Range[]> {
  const offsets = new Offsets(engine)
  const [starts, ends] = await Promise.all([
    offsets.list(topic, 'start', options),
    offsets.list(topic, 'end', { ...options, isolation: 'committed' }),
  ])
  return ends.map(({ partition, offset: to }) => {
    const from = starts.find((one) => one.partition === partition)!.offset
    return { topic, partition, from, to }
  })
}

/** Resolves to at least one batch from the start of the range, or to the offset for the next attempt. */
export async function committedAt(
  engine: Engine,
  range: Range,
  options: AdminCallOptions & { readonly lane?: string },
  throttle: (fetch: () => Promise<FetchedBatches>) => Promise<FetchedBatches> = (fetch) => fetch(),
): Promise<FetchedBatches | number> {
  const { topic, partition, from, to } = range
  let fetched: FetchedBatches
  try {
    fetched = await throttle(() => fetchBatches(engine, range, from, READ_BYTES, { ...options, isCommitted: true }))
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error
    // Retention may have deleted the oldest records in the meantime.
    const [start] = await new Offsets(engine).list({ topic, partition }, 'start', options)
    if (start!.offset <= from) throw error
    return start!.offset
  }
  if (nextBatch(fetched.bytes, 0) > 0) return fetched
  // Compaction has removed the last records.
  if (fetched.end >= to) return to
  // A new leader does not know yet that the rest is committed.
  await sleep(engine.world.clock, PAUSE_MS)
  return from
}

/** Throws CORRUPT_MESSAGE at a batch that cannot be read. */
export async function* lettersIn(
  engine: Engine,
  range: Range,
  options: AdminCallOptions,
): AsyncGenerator<DeadLetter[]> {
  const { topic, partition, to } = range
  const reader = new BatchReader(topic, partition, true)
  for (reader.position = range.from; reader.position < to; ) {
    const fetched = await committedAt(engine, { ...range, from: reader.position }, options)
    if (typeof fetched === 'number') {
      reader.position = fetched
      continue
    }
    reader.start(fetched)
    for (let hasMore = true; hasMore && reader.position < to; ) {
      const records: ConsumerRecord[] = []
      hasMore = reader.read(records, RECORDS_AT_A_TIME)
      yield records.filter(({ offset }) => offset < to).map(letterOf)
    }
    if (reader.error !== null && reader.position < to) {
      const message = `the record ${partition}:${reader.position} of "${topic}" cannot be read: ${reader.error}`
      throw new KafkaError('CORRUPT_MESSAGE', message, { topic, partition })
    }
  }
}

function letterOf({ partition, offset, timestamp, key, value, headers: byName }: ConsumerRecord): DeadLetter {
  const headers = Object.entries(byName).flatMap(([name, all]) =>
    [all].flat().map((one) => ({ key: name, value: one })),
  )
  return { partition, offset, timestamp, ...failureOf(headers), key, value, headers }
}
