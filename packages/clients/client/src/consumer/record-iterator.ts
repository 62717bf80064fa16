import { KafkaError } from '../errors.ts'
import type { OpenSpan } from '../tracing/spans.ts'
import type { Batch } from './batch.ts'
import { type Feed, MAX_POLL_RECORDS } from './feed.ts'
import type { ConsumerRecord } from './record.ts'

export interface IteratorHost<R extends ConsumerRecord<unknown, unknown>> {
  readonly feed: Feed<R>
  /** Called before each batch. */
  begin(): Promise<void>
  onError(error: unknown): never
  onActiveChange(isActive: boolean): void
  /** If set, the record at which a loop exits is requeued, and reported here. */
  readonly onInterrupted?: ((batch: Batch<ConsumerRecord<unknown, unknown>>, raw: ConsumerRecord) => void) | undefined
  /** If set, it takes over the resolution of each record, and returns the value to deliver. */
  track?(batch: Batch<R>, index: number): R
}

const DONE = { done: true, value: undefined } as const

/**
 * The iterator for `for await`. A record counts as processed when the loop requests the next one, so the last record
 * before `break` does not count, because the iterator cannot distinguish `break` from an error.
 */
export class RecordIterator<R extends ConsumerRecord<unknown, unknown>> implements AsyncIterableIterator<R, undefined> {
  readonly #feed: Feed<R>
  readonly #host: IteratorHost<R>
  #isActive = false
  #isWaiting = false
  #batch: Batch<R> | null = null
  #nextIndex = 0
  /** The span of the current record. */
  #span: OpenSpan | null = null

  constructor(host: IteratorHost<R>) {
    this.#feed = host.feed
    this.#host = host
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<IteratorResult<R, undefined>> {
    if (this.#isWaiting) {
      const message = 'cannot request a record while the previous `next()` is pending, because its record would be lost'
      return Promise.reject(new KafkaError('INVALID_ARGUMENT', message))
    }
    this.#span?.end()
    const batch = this.#batch
    if (batch !== null) {
      if (this.#host.track === undefined) batch.resolve(batch.raw[this.#nextIndex - 1]!)
      if (this.#nextIndex < batch.records.length && !batch.isStale) {
        return Promise.resolve(this.#deliver(batch))
      }
    }
    return this.#nextFromNewBatch()
  }

  return(): Promise<IteratorResult<R, undefined>> {
    const { onInterrupted } = this.#host
    const batch = this.#batch
    const isInterrupted = batch !== null && onInterrupted !== undefined
    if (isInterrupted) this.#nextIndex--
    this.releaseBatch()
    if (isInterrupted) onInterrupted(batch, batch.raw[this.#nextIndex]!)
    this.#setActive(false)
    this.#feed.wake()
    return Promise.resolve(DONE)
  }

  /** Requeues the undelivered records, so that their partition can be revoked. */
  releaseBatch(): void {
    this.#span?.end()
    if (this.#batch !== null) this.#feed.release(this.#batch, this.#nextIndex)
    this.#batch = null
  }

  async #nextFromNewBatch(): Promise<IteratorResult<R, undefined>> {
    this.#setActive(true)
    this.#isWaiting = true
    try {
      this.releaseBatch()
      await this.#host.begin()
      for (;;) {
        const batch = await this.#feed.take(MAX_POLL_RECORDS, () => !this.#isActive)
        if (batch === null) return DONE
        this.#batch = batch
        this.#nextIndex = 0
        // The partition may have been paused or removed while its records were deserialized.
        if (this.#isActive && !batch.isStale) return this.#deliver(batch)
        this.releaseBatch()
      }
    } catch (error) {
      this.#setActive(false)
      return this.#host.onError(error)
    } finally {
      this.#isWaiting = false
    }
  }

  #deliver(batch: Batch<R>): IteratorResult<R, undefined> {
    const index = this.#nextIndex++
    const value = this.#host.track?.(batch, index) ?? batch.records[index]!
    this.#span = this.#feed.spans.process(value)
    return { done: false, value }
  }

  #setActive(isActive: boolean): void {
    if (isActive === this.#isActive) return
    this.#host.onActiveChange(isActive)
    this.#isActive = isActive
  }
}
