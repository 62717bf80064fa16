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
  /** True if a caller that reads ahead would commit unprocessed records. */
  readonly rejectsStreamAdapters?: boolean
  /** If set, it takes over the resolution of each record, and returns the value to deliver. */
  track?(batch: Batch<R>, index: number): R
}

const DONE = { done: true, value: undefined } as const
/**
 * A generator that awaits before its loop hides its caller until it resumes from its first `yield`, which a filter can
 * delay. Capturing a stack is too slow for every record, so it is limited to this many resumptions of the caller.
 */
const CALLER_CHECKS = 1000
const RESOLVED = Promise.resolve()
/** Each generator between the consumer and an adapter takes up to two frames. */
const RESUME_FRAMES = 32
/** Further up, an unrelated stream may merely have triggered the code that starts a loop. */
const START_FRAMES = 10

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
  readonly #adapterDetector: StreamAdapterDetector | null
  /** The span of the current record. */
  #span: OpenSpan | null = null

  constructor(host: IteratorHost<R>) {
    this.#feed = host.feed
    this.#host = host
    this.#adapterDetector = host.rejectsStreamAdapters === true ? new StreamAdapterDetector() : null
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
      if (this.#adapterDetector?.isCaller() === true) {
        return this.return().then(() => this.#host.onError(streamAdapterError()))
      }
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
    this.#adapterDetector?.onDelivery()
    return { done: false, value }
  }

  #setActive(isActive: boolean): void {
    if (isActive === this.#isActive) return
    this.#host.onActiveChange(isActive)
    this.#isActive = isActive
  }
}

/**
 * Inspects the stack only after the caller was suspended. A caller that requests the next record in the microtask that
 * delivered the previous one cannot have yielded it to a stream.
 */
class StreamAdapterDetector {
  #remainingChecks = CALLER_CHECKS
  #wasSuspended = true
  #hasDelivered = false

  onDelivery(): void {
    this.#hasDelivered = true
    if (!this.#wasSuspended || this.#remainingChecks === 0) return
    this.#wasSuspended = false
    void RESOLVED.then(this.#watch)
  }

  isCaller(): boolean {
    if (!this.#wasSuspended || this.#remainingChecks === 0) return false
    this.#remainingChecks--
    return isCalledByStreamAdapter(RESUME_FRAMES)
  }

  /** Alternates with the caller's loop in the microtask queue, until the loop misses a turn. */
  readonly #watch = (): void => {
    if (this.#hasDelivered) void RESOLVED.then(this.#watch)
    else this.#wasSuspended = true
    this.#hasDelivered = false
  }
}

/** The adapters of Node, Bun, Deno, `readable-stream` and RxJS. */
const STREAM_ADAPTER_FRAMES = [
  /internal[/:\\]streams[/\\](from|duplexify)\b|\bpumpTo(Node|Web)\b/,
  /readableStreamFromIterable|ReadableStream\.from\b|pullAlgorithm \(node:|\bat from \(unknown\)|\.next \(ext:deno_webidl/,
  // Bun's web streams are native code, so they appear only as a generator's `next` without a JavaScript caller.
  /\bat next \(unknown\)(?:$|\n\s*at (?:(?:read|next) \(unknown\)|processTicksAndRejections))/,
  /rxjs.*innerFrom/,
]

/** The iterator protocol does not identify its caller, which leaves only the call stack. */
export function isCalledByStreamAdapter(frames: number = START_FRAMES): boolean {
  const { stackTraceLimit } = Error
  // Unlike an assignment, this does not throw if the built-ins are frozen.
  Reflect.set(Error, 'stackTraceLimit', frames)
  const probe = new Error()
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  return STREAM_ADAPTER_FRAMES.some((frame) => frame.test(probe.stack ?? ''))
}

export function streamAdapterError(): KafkaError {
  return new KafkaError(
    'INVALID_ARGUMENT',
    'cannot convert a group consumer to a stream this way: streams read ahead, so unprocessed records would be committed. ' +
      'Use `consumer.stream()`, or `Readable.fromWeb(consumer.stream(), { objectMode: true })`, and call `record.acknowledge()` in the sink',
  )
}
