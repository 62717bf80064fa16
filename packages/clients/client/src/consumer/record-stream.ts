import type { Timer } from '@ottla/base'
import { KafkaError } from '../errors.ts'
import type { ClientWorld } from '../world.ts'
import type { Batch } from './batch.ts'
import type { Feed } from './feed.ts'
import type { ConsumerRecord } from './record.ts'
import { type IteratorHost, RecordIterator } from './record-iterator.ts'

/** A record of `Consumer.stream`. */
export type StreamRecord<R = ConsumerRecord> = R & {
  /**
   * Marks this record as processed. Records can be acknowledged in any order, and an offset is committed once all
   * earlier records of its partition are acknowledged too. Optional for a consumer without a group.
   */
  readonly acknowledge: () => void
}

/** Options of `Consumer.stream`. */
export interface StreamOptions {
  /** The stream waits while this many records are unacknowledged, or follow one that is. Default 10,000. */
  readonly maxUnacknowledged?: number
}

const DEFAULT_MAX_UNACKNOWLEDGED = 10_000
const OVERDUE_CHECK_INTERVAL_MS = 30_000
/** A sink that collects records has this long for its first acknowledgement, once the stream is full. */
const FIRST_ACKNOWLEDGEMENT_TIMEOUT_MS = 10_000
const ADVICE = 'Call `acknowledge()` on every record of the stream, including those that you filter out'

/** Streams buffer records between their stages, so only the sink knows when a record is processed. */
export class RecordStream<R extends ConsumerRecord<unknown, unknown>> {
  readonly readable: ReadableStream<StreamRecord<R>>
  readonly #world: ClientWorld
  readonly #feed: Feed<R>
  readonly #iterator: RecordIterator<R>
  readonly #maxUnacknowledged: number
  /** The group's `maxPollIntervalMs`. null without a group, where acknowledgements are optional. */
  readonly #timeoutMs: number | null
  #controller!: ReadableStreamDefaultController<StreamRecord<R>>
  #overdueTimer: Timer | null = null
  #isCancelled = false
  #hasDelivered = false
  #hasWarned = false
  #acknowledgements = 0

  constructor(world: ClientWorld, host: IteratorHost<R>, timeoutMs: number | null, options: StreamOptions) {
    this.#world = world
    this.#feed = host.feed
    this.#timeoutMs = timeoutMs
    this.#maxUnacknowledged = options.maxUnacknowledged ?? DEFAULT_MAX_UNACKNOWLEDGED
    this.#iterator = new RecordIterator({ ...host, track: (batch, index) => this.#track(batch, index) })
    this.#feed.awaitsAcknowledgements = true
    this.readable = new ReadableStream<StreamRecord<R>>(
      {
        start: (controller) => void (this.#controller = controller),
        pull: () => this.#pull(),
        cancel: () => this.#cancel(),
      },
      { highWaterMark: 0 },
    )
  }

  /** Ends the stream if it is still open, and leaves its unacknowledged records to the consumer's next reader. */
  handOver(): void {
    this.#controller.error(
      new KafkaError('INVALID_ARGUMENT', 'this stream was replaced by another reader of its consumer'),
    )
    this.#cancel()
    if (this.#hasDelivered) this.#feed.redeliverInFlight()
  }

  /** Call when the consumer closes. A stream that nobody reads must not hold up the final commit. */
  close(): void {
    this.#iterator.releaseBatch()
    this.#overdueTimer?.cancel()
  }

  get #isFull(): boolean {
    return this.#feed.inFlight.records >= this.#maxUnacknowledged
  }

  async #pull(): Promise<void> {
    let deadline: Timer | undefined
    while (this.#isFull && !this.#feed.stopped && !this.#isCancelled) {
      this.#iterator.releaseBatch()
      deadline ??= this.#world.clock.schedule(FIRST_ACKNOWLEDGEMENT_TIMEOUT_MS, () => this.#failIfNeverAcknowledged())
      await this.#feed.awaitChange()
    }
    deadline?.cancel()
    if (this.#isCancelled) return
    const { done, value } = await this.#iterator.next().catch((error: unknown) => {
      this.#cancel()
      throw error
    })
    if (this.#isCancelled) return
    if (done === true) this.#controller.close()
    else this.#controller.enqueue(value as StreamRecord<R>)
  }

  #failIfNeverAcknowledged(): void {
    if (this.#acknowledgements > 0) return
    this.#fail(
      `the stream has delivered ${this.#maxUnacknowledged} records, and none was acknowledged or committed. Call \`acknowledge()\` on every record. If your sink collects more records first, raise \`maxUnacknowledged\``,
    )
  }

  #fail(message: string): void {
    if (this.#isCancelled) return
    this.#controller.error(new KafkaError('INVALID_ARGUMENT', message))
    this.#cancel()
    this.#feed.wake()
  }

  /** Acknowledgements still count afterwards, but nothing waits for them. */
  #cancel(): void {
    this.#isCancelled = true
    this.#feed.awaitsAcknowledgements = false
    this.#overdueTimer?.cancel()
    void this.#iterator.return()
  }

  #track(batch: Batch<R>, index: number): StreamRecord<R> {
    this.#hasDelivered = true
    const markProcessed = batch.track(batch.raw[index]!, this.#feed.inFlight)
    if (this.#timeoutMs === null) markProcessed()
    else if (this.#overdueTimer === null) this.#watchOldest(this.#timeoutMs, 0)
    const acknowledge = (): void => {
      this.#acknowledgements++
      markProcessed()
      this.#feed.wake()
    }
    return { ...batch.records[index]!, acknowledge }
  }

  /**
   * Fails a stream that has made no progress for `timeoutMs`, if it has never acknowledged a record or cannot deliver
   * more. Other streams only get one warning, because a sink may collect large batches on purpose.
   */
  #watchOldest(timeoutMs: number, stalledMs: number): void {
    const watched = this.#feed.oldestInFlight
    const acknowledgements = this.#acknowledgements
    this.#overdueTimer = null
    if (watched.length === 0) return
    const intervalMs = Math.min(OVERDUE_CHECK_INTERVAL_MS, timeoutMs)
    this.#overdueTimer = this.#world.clock.schedule(intervalMs, () => {
      const oldest = new Set(this.#feed.oldestInFlight)
      const overdue = watched.find((record) => oldest.has(record))
      if (overdue === undefined) return this.#watchOldest(timeoutMs, 0)
      const { topic, partition, offset } = overdue
      const isStalled = acknowledgements === this.#acknowledgements && watched.every((record) => oldest.has(record))
      if (isStalled && stalledMs + intervalMs >= timeoutMs && (acknowledgements === 0 || this.#isFull)) {
        return this.#fail(
          `the stream has acknowledged no record for ${timeoutMs} ms, and commits are waiting for offset ${offset} of topic "${topic}" partition ${partition}. ` +
            `${ADVICE}. If your sink needs more time, raise \`maxPollIntervalMs\``,
        )
      }
      const warning = `commits are waiting for an unacknowledged record. ${ADVICE}`
      if (!this.#hasWarned) this.#world.logger.log('warn', warning, { topic, partition, offset })
      this.#hasWarned = true
      this.#watchOldest(timeoutMs, isStalled ? stalledMs + intervalMs : 0)
    })
  }
}
