import { isThenable } from '../callbacks.ts'
import type { Batch, RecordBatch } from './batch.ts'
import type { Output } from './exactly-once/output.ts'
import { type Feed, MAX_POLL_RECORDS, type RecordHandler } from './feed.ts'
import type { ConsumerRecord } from './record.ts'
import { INTERRUPTED } from './retry.ts'
import { KeyedRun } from './run-by-key.ts'

type AnyRecord = ConsumerRecord<unknown, unknown>

/** Options of `Consumer.run`. Set one of `eachRecord`, `eachBatch` and `transform`. */
export interface RunOptions<R extends AnyRecord> {
  /** Called with each record. It counts as processed when the promise resolves. */
  readonly eachRecord?: (record: R) => unknown
  /**
   * Called with many records of one partition. When the promise resolves, all of them count as processed. If the
   * function has called `batch.resolve(record)`, only the records up to this one count. If it has seen that
   * `batch.isStale` is true, only resolved records count. Other records are redelivered.
   */
  readonly eachBatch?: (batch: RecordBatch<R>) => unknown
  /**
   * Replaces `eachRecord` in a consumer with `exactlyOnce`. What it sends to `output` is committed together with the
   * record's offset. If it throws, or `seek` interrupts it, that output is discarded.
   */
  readonly transform?: (record: R, output: Output) => unknown
  /** If false, only records that are resolved with `batch.resolve` count as processed. Default true. */
  readonly autoResolve?: boolean
  /**
   * The maximum number of records in one `eachBatch` call, like `max.poll.records`. By default, a batch has all fetched
   * records of its partition.
   */
  readonly maxBatchRecords?: number | undefined
  /** The maximum number of concurrent calls. Default 1. */
  readonly concurrency?: number
  /**
   * The order of records if several calls run concurrently. With `partition`, the default, the records of a partition
   * keep their order. With `key`, only records with the same key keep it. Then several records of one partition can be
   * processed concurrently.
   */
  readonly orderedBy?: 'partition' | 'key'
}

/**
 * Resolves when the feed is stopped and all calls have ended. Rejects with the first error, once all calls have ended.
 * Failed records are not resolved, so the next run begins with them.
 */
export async function run<R extends AnyRecord>(feed: Feed<R>, options: RunOptions<R>): Promise<void> {
  const eachRecord = options.transform ?? options.eachRecord
  const { eachBatch, concurrency = 1, orderedBy = 'partition', maxBatchRecords = Infinity } = options
  const failures: unknown[] = []
  const hasFailed = (): boolean => failures.length > 0
  const fail = (error: unknown): void => {
    failures.push(error)
    // Wake the other workers, because they may be waiting for records.
    feed.wake()
  }
  // A call per batch, because a suspended loop would retain its last batch while it waits for the next.
  const processNext = async (): Promise<boolean> => {
    const batch = await feed.take(eachBatch === undefined ? MAX_POLL_RECORDS : maxBatchRecords, hasFailed)
    if (batch === null) return false
    if (eachBatch !== undefined) await processBatch(feed, batch, eachBatch, options.autoResolve ?? true)
    else await processRecords(feed, batch, eachRecord!, hasFailed)
    return true
  }
  const worker = async (): Promise<void> => {
    try {
      while (await processNext());
    } catch (error) {
      fail(error)
    }
  }
  if (orderedBy === 'key' && eachRecord !== undefined) {
    await new KeyedRun(feed, eachRecord, concurrency, hasFailed, fail).run()
  } else {
    await Promise.all(Array.from({ length: concurrency }, worker))
  }
  if (hasFailed()) throw failures[0]
}

async function processRecords<R extends AnyRecord>(
  feed: Feed<R>,
  batch: Batch<R>,
  eachRecord: RecordHandler<R>,
  isCancelled: () => boolean,
): Promise<void> {
  const { records } = batch
  let done = 0
  try {
    while (done < records.length && !batch.isStale && !isCancelled()) {
      const record = records[done]!
      const raw = batch.raw[done]!
      const work = feed.process(batch, raw, record, eachRecord)
      if (isThenable(work) && (await work) === INTERRUPTED) break
      batch.resolve(raw)
      done++
    }
  } finally {
    feed.release(batch, done)
  }
}

async function processBatch<R extends AnyRecord>(
  feed: Feed<R>,
  batch: Batch<R>,
  eachBatch: (batch: RecordBatch<R>) => unknown,
  autoResolve: boolean,
): Promise<void> {
  try {
    if (batch.isStale) return
    const span = feed.spans.processBatch(batch.records)
    await (span === null ? eachBatch(batch) : span.around(() => eachBatch(batch)))
    if (autoResolve && batch.resolvedOffset < 0 && !batch.wasSeenStale) batch.resolve(batch.raw.at(-1)!)
  } finally {
    const first = batch.records.findIndex((record) => record.offset > batch.resolvedOffset)
    feed.release(batch, first < 0 ? batch.records.length : first)
  }
}
