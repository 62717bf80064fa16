import { type Clock, type Logger, scheduleAt } from '@ottla/base'
import type { ConsumerRecord } from '../consumer/record.ts'
import { Acknowledge } from './acquired.ts'
import type { AcquiredRecord } from './share-session.ts'

const RETRY_BACKOFF_MS = 1000
const MAX_RETRY_BACKOFF_MS = 60_000
/** Clients cannot read the group's actual limit without further permissions. */
const DEFAULT_DELIVERY_LIMIT = 5
/** If this many different records fail without a success in between, the cause is probably not in the records. */
const OUTAGE_THRESHOLD = 3
/** The lowest `share.partition.max.record.locks`. A partition delivers only so many records from a locked one on. */
const MIN_RECORD_LOCKS = 100

interface FailedRecordsHost {
  readonly clock: Clock
  readonly logger: Logger
  readonly backoffMs: number | undefined
  readonly deliveryLimit: number | undefined
  requeue(record: AcquiredRecord): void
  endOffsetOf(record: ConsumerRecord): Promise<number>
  onDeliveryLimit(record: ConsumerRecord): void
}

/**
 * Schedules the retries of records whose handler has thrown. The broker redelivers a released record at once, and
 * discards it at the delivery limit, so the outage of a dependency would otherwise destroy a whole backlog. Records are
 * therefore released after a backoff. While all records fail, those near the limit are not released at all.
 *
 * One or two failing records may just as well be poison, so they are kept only while they cannot block other members.
 */
export class FailedRecords {
  readonly #clock: Clock
  readonly #host: FailedRecordsHost
  readonly #backoffMs: number
  readonly #deliveryLimit: number
  /** The function that ends each record's backoff. */
  readonly #waiting = new Map<AcquiredRecord, () => void>()
  readonly #failedSinceSuccess = new Set<string>()
  /** Records that were waiting when another one succeeded. An outage does not explain their next failure. */
  readonly #suspects = new WeakSet<AcquiredRecord>()
  /** Records with so many successors that their lock may stall the partition. */
  readonly #blocking = new WeakSet<AcquiredRecord>()
  #isClosed = false

  constructor(host: FailedRecordsHost) {
    this.#host = host
    this.#clock = host.clock
    this.#backoffMs = host.backoffMs ?? RETRY_BACKOFF_MS
    this.#deliveryLimit = host.deliveryLimit ?? DEFAULT_DELIVERY_LIMIT
  }

  add(failed: AcquiredRecord): void {
    if (this.#isClosed || this.#backoffMs === 0) return this.release(failed)
    const { topic, partition, offset } = failed.record
    if (this.#failedSinceSuccess.size < OUTAGE_THRESHOLD) {
      this.#failedSinceSuccess.add(`${topic}/${partition}/${offset}`)
    }
    // The decision is made after the backoff, when further failures may have revealed an outage.
    const endBackoff = (): void => {
      timer.cancel()
      this.#waiting.delete(failed)
      if (this.#retain(failed)) this.#host.requeue(failed)
      else this.release(failed)
    }
    const delayMs = Math.min(
      this.#backoffMs * 4 ** (failed.deliveryCount - 1),
      Math.max(this.#backoffMs, MAX_RETRY_BACKOFF_MS),
    )
    const timer = scheduleAt(this.#clock, this.#clock.now() + delayMs, endBackoff)
    this.#waiting.set(failed, endBackoff)
    if (this.#retain(failed) && !this.#isOutage) void this.#checkBacklog(failed)
  }

  /** Call when any record has succeeded. Ends all backoffs. */
  recordSuccess(): void {
    if (this.#failedSinceSuccess.size === 0) return
    for (const [record, endBackoff] of this.#waiting) {
      endBackoff()
      this.#suspects.add(record)
    }
    this.#failedSinceSuccess.clear()
  }

  /** Releases all records. */
  close(): void {
    this.#isClosed = true
    for (const endBackoff of this.#waiting.values()) endBackoff()
  }

  /** Releases a record at once, and reports it if the broker will not deliver it again. */
  release({ record, deliveryCount, acknowledge }: AcquiredRecord): void {
    acknowledge(Acknowledge.release)
    if (deliveryCount < this.#deliveryLimit) return
    const { topic, partition, offset } = record
    const message = `releasing an unprocessed record; with share.delivery.count.limit=${this.#deliveryLimit}, this was its last attempt`
    this.#host.logger.log('error', message, { topic, partition, offset, deliveryCount })
    this.#host.onDeliveryLimit(record)
  }

  get #isOutage(): boolean {
    return this.#failedSinceSuccess.size >= OUTAGE_THRESHOLD
  }

  async #checkBacklog(failed: AcquiredRecord): Promise<void> {
    // A failed lookup is repeated after the record's next attempt.
    const endOffset = await this.#host.endOffsetOf(failed.record).catch(() => 0)
    if (endOffset - failed.record.offset > MIN_RECORD_LOCKS) this.#blocking.add(failed)
  }

  /** Extends the lock in a possible outage. One attempt stays in reserve, because a restart releases the record. */
  #retain(record: AcquiredRecord): boolean {
    return (
      !this.#isClosed &&
      (this.#isOutage || !this.#blocking.has(record)) &&
      record.deliveryCount >= this.#deliveryLimit - 1 &&
      !this.#suspects.has(record) &&
      record.lock.extend(this.#clock.monotonic())
    )
  }
}
