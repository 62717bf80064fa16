/** Reads a range of committed records with plain fetches, without a consumer. */

import { LoopBudget, sleep } from '@ottla/base'
import { type BatchLimits, nextBatch } from '@ottla/protocol'
import { type OffsetRange, Offsets } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import { BatchReader } from '../consumer/batch-reader.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import { throwIfAborted } from '../engine/deadline.ts'
import type { Engine } from '../engine/engine.ts'
import { type FetchedBatches, fetchBatches } from '../engine/fetch-batches.ts'
import { KafkaError } from '../errors.ts'

/** Bounds the time for which one hostile batch can block the console. */
export const SMALL_BATCH_LIMITS: BatchLimits = { bytes: 2 * 1024 * 1024, objects: 100_000 }

const FETCH_BYTES = 512 * 1024
const RETRY_BACKOFF_MS = 200
const RECORDS_PER_YIELD = 500

/** Resolves to at least one batch from the start of the range, or to the offset for the next attempt. */
export async function fetchCommittedAt(
  engine: Engine,
  range: OffsetRange,
  options: AdminCallOptions & { readonly lane?: string },
  throttle: (fetch: () => Promise<FetchedBatches>) => Promise<FetchedBatches> = (fetch) => fetch(),
): Promise<FetchedBatches | number> {
  const { topic, partition, from, to } = range
  let fetched: FetchedBatches
  try {
    fetched = await throttle(() => fetchBatches(engine, range, from, FETCH_BYTES, { ...options, isCommitted: true }))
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
  // A new leader's high watermark may briefly lag.
  await sleep(engine.world.clock, RETRY_BACKOFF_MS)
  return from
}

/** Repeats `fetchCommittedAt` until it makes progress. */
async function fetchNextCommitted(
  engine: Engine,
  range: OffsetRange,
  options: AdminCallOptions,
): Promise<FetchedBatches | number> {
  const { topic, partition, from } = range
  const deadline = engine.deadline(options.totalTimeoutMs ?? Infinity)
  do {
    const fetched = await fetchCommittedAt(engine, range, options)
    if (fetched !== from) return fetched
  } while (deadline.leftMs > 0)
  const message = `timed out waiting for record ${partition}:${from} of "${topic}" to be committed. A transaction may be open`
  throw new KafkaError('REQUEST_TIMED_OUT', message, { topic, partition })
}

/**
 * Yields the records in order, and lets other tasks run in between. `totalTimeoutMs` limits each wait for records.
 * Throws CORRUPT_MESSAGE at a batch that cannot be read.
 */
export async function* committedRecords(
  engine: Engine,
  range: OffsetRange,
  options: AdminCallOptions,
  decoding: { readonly batchLimits?: BatchLimits | undefined; readonly skipsOversized?: boolean } = {},
): AsyncGenerator<ConsumerRecord[]> {
  const { topic, partition, to } = range
  const budget = LoopBudget.of(engine.world.clock)
  const reader = new BatchReader(topic, partition, true, Infinity, decoding.batchLimits)
  for (reader.position = range.from; reader.position < to;) {
    const fetched = await fetchNextCommitted(engine, { ...range, from: reader.position }, options)
    if (typeof fetched === 'number') {
      reader.position = fetched
      continue
    }
    reader.start(fetched)
    for (let hasMore = true; hasMore && reader.position < to;) {
      if (budget.isSpent) await budget.refilled()
      throwIfAborted(options.signal)
      const records: ConsumerRecord[] = []
      hasMore = budget.timed(() => reader.read(records, RECORDS_PER_YIELD))
      yield records.filter(({ offset }) => offset < to)
    }
    if (reader.exceedsLimit && decoding.skipsOversized === true) {
      engine.world.logger.log('warn', 'skipped an oversized batch', { topic, partition, offset: reader.position })
      reader.skipBatch()
    } else if (reader.error !== null && reader.position < to) {
      const message = `the record ${partition}:${reader.position} of "${topic}" cannot be read: ${reader.error}`
      throw new KafkaError('CORRUPT_MESSAGE', message, { topic, partition })
    }
  }
}
