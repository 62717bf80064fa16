import type { OpenSpan } from '../tracing/spans.ts'
import type { Batch } from './batch.ts'
import { type Feed, MAX_POLL_RECORDS } from './feed.ts'
import type { ConsumerRecord } from './record.ts'

/**
 * The iterator for `for await`. A record counts as processed when the loop requests the next one, so the last record
 * before `break` does not count, because the iterator cannot distinguish `break` from an error.
 */
export class RecordIterator<R extends ConsumerRecord<unknown, unknown>> implements AsyncIterableIterator<R, undefined> {
  readonly #feed: Feed<R>
  readonly #begin: () => Promise<void>
  readonly #onError: (error: unknown) => never
  readonly #onActiveChange: (isActive: boolean) => void
  #isActive = false
  #batch: Batch<R> | null = null
  #nextIndex = 0
  /** The span of the current record. */
  #span: OpenSpan | null = null

  /** Calls `begin` before it delivers the first record. */
  constructor(
    feed: Feed<R>,
    begin: () => Promise<void>,
    onError: (error: unknown) => never,
    onActiveChange: (isActive: boolean) => void,
  ) {
    this.#onActiveChange = onActiveChange
    this.#onError = onError
    this.#feed = feed
    this.#begin = begin
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<IteratorResult<R, undefined>> {
    this.#span?.end()
    const batch = this.#batch
    if (batch !== null) {
      batch.resolve(batch.raw[this.#nextIndex - 1]!)
      if (this.#nextIndex < batch.records.length && !batch.isStale) {
        return Promise.resolve(this.#deliver(batch))
      }
    }
    this.#setActive(true)
    return this.#nextFromNewBatch().catch((error: unknown) => {
      this.#setActive(false)
      return this.#onError(error)
    })
  }

  return(): Promise<IteratorResult<R, undefined>> {
    this.#release()
    this.#setActive(false)
    return Promise.resolve({ done: true, value: undefined })
  }

  async #nextFromNewBatch(): Promise<IteratorResult<R, undefined>> {
    await this.#begin()
    for (;;) {
      this.#release()
      const batch = await this.#feed.take(MAX_POLL_RECORDS)
      if (batch === null) return { done: true, value: undefined }
      this.#batch = batch
      this.#nextIndex = 0
      // The partition may have been paused or removed while its records were deserialized.
      if (!batch.isStale) return this.#deliver(batch)
    }
  }

  #deliver(batch: Batch<R>): IteratorResult<R, undefined> {
    const value = batch.records[this.#nextIndex++]!
    this.#span = this.#feed.spans.process(value)
    return { done: false, value }
  }

  #setActive(isActive: boolean): void {
    if (isActive === this.#isActive) return
    this.#isActive = isActive
    this.#onActiveChange(isActive)
  }

  #release(): void {
    this.#span?.end()
    if (this.#batch !== null) this.#feed.release(this.#batch, this.#nextIndex)
    this.#batch = null
  }
}
