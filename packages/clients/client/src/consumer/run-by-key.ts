import type { Batch } from './batch.ts'
import { type Feed, MAX_POLL_RECORDS, type RecordHandler } from './feed.ts'
import type { ConsumerRecord } from './record.ts'
import { INTERRUPTED } from './retry.ts'

type AnyRecord = ConsumerRecord<unknown, unknown>

/** Bounds the pending records per unit of concurrency. Most wait behind a record with the same key. */
const MAX_PENDING_PER_WORKER = 10
/** Queued records still start for this long after `stop`, because the commit ends at the first unprocessed one. */
const DRAIN_TIMEOUT_MS = 5000

/** Calls `eachRecord` concurrently across keys, and sequentially within a key. */
export class KeyedRun<R extends AnyRecord> {
  readonly #feed: Feed<R>
  readonly #eachRecord: RecordHandler<R>
  readonly #concurrency: number
  readonly #hasFailed: () => boolean
  readonly #fail: (error: unknown) => void
  /** The waiting records of each key that is being processed. */
  readonly #keyQueues = new Map<string, PendingRecord<R>[]>()
  #pendingCount = 0
  #wake: () => void = () => {}

  constructor(
    feed: Feed<R>,
    eachRecord: RecordHandler<R>,
    concurrency: number,
    hasFailed: () => boolean,
    fail: (error: unknown) => void,
  ) {
    this.#feed = feed
    this.#eachRecord = eachRecord
    this.#concurrency = concurrency
    this.#hasFailed = hasFailed
    this.#fail = fail
  }

  async run(): Promise<void> {
    try {
      for (;;) {
        const batch = await this.#feed.take(MAX_POLL_RECORDS, this.#hasFailed)
        if (batch === null) break
        await this.#dispatch(batch)
      }
    } catch (error) {
      this.#fail(error)
    }
    while (this.#pendingCount > 0) await this.#awaitChange()
    this.#feed.redeliverInFlight()
  }

  async #dispatch(batch: Batch<R>): Promise<void> {
    let next = 0
    while (next < batch.records.length && !batch.isStale && !this.#hasFailed()) {
      const key = keyOf(batch, next)
      const queue = this.#keyQueues.get(key)
      const isFull = queue === undefined && this.#keyQueues.size >= this.#concurrency
      if (isFull || this.#pendingCount >= this.#concurrency * MAX_PENDING_PER_WORKER) {
        await this.#awaitChange()
        continue
      }
      const raw = batch.raw[next]!
      const acknowledge = batch.track(raw, this.#feed.inFlight)
      const started = {
        batch,
        raw,
        record: batch.records[next++]!,
        acknowledge,
        release: this.#feed.retain(batch.from),
      }
      this.#pendingCount++
      if (queue !== undefined) {
        queue.push(started)
      } else {
        this.#keyQueues.set(key, [started])
        void this.#process(key)
      }
    }
    this.#feed.release(batch, next)
  }

  async #process(key: string): Promise<void> {
    const queue = this.#keyQueues.get(key)!
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const { batch } = next
      try {
        if (!this.#hasFailed() && !batch.isInvalidated && this.#feed.stoppedForMs < DRAIN_TIMEOUT_MS) {
          const result = await this.#feed.process(batch, next.raw, next.record, this.#eachRecord)
          if (result !== INTERRUPTED) next.acknowledge()
          else if (!batch.isInvalidated) this.#feed.rewind(batch.from, batch.from.progress.processed)
        }
      } catch (error) {
        this.#fail(error)
      }
      this.#pendingCount--
      next.release()
      this.#wake()
    }
    this.#keyQueues.delete(key)
    this.#wake()
  }

  #awaitChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }
}

interface PendingRecord<R extends AnyRecord> {
  readonly batch: Batch<R>
  readonly record: R
  readonly raw: ConsumerRecord
  readonly acknowledge: () => void
  readonly release: () => void
}

/** Records without a key are unordered, so each gets a unique queue key. */
function keyOf(batch: Batch<AnyRecord>, index: number): string {
  const { key, offset } = batch.raw[index]!
  return key === null ? `${batch.from.key}@${offset}` : `${batch.from.key}:${key.toString('latin1')}`
}
