import { type Clock, type Logger, scheduleAt } from '@ottla/base'
import { Acknowledge } from './acquired.ts'
import type { AcquiredRecord } from './share-session.ts'

const RETRY_BACKOFF_MS = 1000
const MAX_RETRY_BACKOFF_MS = 60_000
/** Clients cannot read the group's actual limit without further permissions. */
const DEFAULT_DELIVERY_LIMIT = 5
/** If this many different records fail without a success in between, the cause is probably not in the records. */
const OUTAGE_THRESHOLD = 3

/**
 * Schedules the retries of records whose handler has thrown. The broker redelivers a released record at once, and
 * discards it at the delivery limit, so the outage of a dependency would otherwise destroy a whole backlog. Records are
 * therefore released after a backoff. While all records fail, those near the limit are not released at all.
 */
export class FailedRecords {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #backoffMs: number
  readonly #requeue: (record: AcquiredRecord) => void
  /** The function that ends each record's backoff. */
  readonly #waiting = new Map<AcquiredRecord, () => void>()
  readonly #failedSinceSuccess = new Set<string>()
  /** Records that were waiting when another one succeeded. An outage does not explain their next failure. */
  readonly #suspects = new WeakSet<AcquiredRecord>()
  #isClosed = false

  constructor(
    { clock, logger }: { clock: Clock; logger: Logger },
    requeue: (record: AcquiredRecord) => void,
    backoffMs: number = RETRY_BACKOFF_MS,
  ) {
    this.#clock = clock
    this.#logger = logger
    this.#requeue = requeue
    this.#backoffMs = backoffMs
  }

  add(failed: AcquiredRecord): void {
    if (this.#isClosed || this.#backoffMs === 0) return this.#release(failed)
    const { topic, partition, offset } = failed.record
    if (this.#failedSinceSuccess.size < OUTAGE_THRESHOLD) {
      this.#failedSinceSuccess.add(`${topic}/${partition}/${offset}`)
    }
    // The decision is made after the backoff, when further failures may have revealed an outage.
    const endBackoff = (): void => {
      timer.cancel()
      this.#waiting.delete(failed)
      if (this.#retain(failed)) this.#requeue(failed)
      else this.#release(failed)
    }
    const delayMs = Math.min(
      this.#backoffMs * 4 ** (failed.deliveryCount - 1),
      Math.max(this.#backoffMs, MAX_RETRY_BACKOFF_MS),
    )
    const timer = scheduleAt(this.#clock, this.#clock.now() + delayMs, endBackoff)
    this.#waiting.set(failed, endBackoff)
    this.#retain(failed)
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

  #release({ record: { topic, partition, offset }, deliveryCount, acknowledge }: AcquiredRecord): void {
    acknowledge(Acknowledge.release)
    if (deliveryCount < DEFAULT_DELIVERY_LIMIT) return
    const message = 'releasing a failed record; with the default share.delivery.count.limit, this was its last attempt'
    this.#logger.log('error', message, { topic, partition, offset, deliveryCount })
  }

  /** Extends the lock during an outage. One attempt stays in reserve, because a restart releases the record. */
  #retain(record: AcquiredRecord): boolean {
    return (
      !this.#isClosed &&
      this.#failedSinceSuccess.size >= OUTAGE_THRESHOLD &&
      record.deliveryCount >= DEFAULT_DELIVERY_LIMIT - 1 &&
      !this.#suspects.has(record) &&
      record.lock.extend(this.#clock.monotonic())
    )
  }
}
