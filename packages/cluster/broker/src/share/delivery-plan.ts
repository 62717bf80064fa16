/**
 * Decides how many records a member acquires in one response.
 *
 * A poison record would also exhaust the delivery attempts of the records delivered with it. Records that fail
 * repeatedly are therefore delivered in shrinking groups, and alone on their last attempt.
 */
import type { AcquireRequest } from './acquire.ts'
import type { InFlightRange } from './in-flight-records.ts'
import type { ShareLimits } from './share-partition-state.ts'

/** Groups never shrink before this many failed deliveries. */
const MIN_FAILURES = 2

export class DeliveryPlan {
  readonly #request: AcquireRequest
  readonly #maxDeliveryCount: number
  /** How many times records must have failed before they are delivered in smaller groups. */
  readonly #failures: number
  /** The number of records that the member may still acquire. */
  #remaining: number
  /** The number of records that can be locked for the first time. */
  #availableLocks: number
  #isEmpty = true
  #isSmallGroup = false

  constructor(request: AcquireRequest, { maxDeliveryCount }: ShareLimits, availableLocks: number) {
    this.#request = request
    this.#maxDeliveryCount = maxDeliveryCount
    this.#failures = Math.max(MIN_FAILURES, Math.ceil(maxDeliveryCount / 2))
    this.#remaining = request.maxRecords
    this.#availableLocks = availableLocks
  }

  /**
   * Returns the last offset of the next range, between `offset` and `limit`, or null if the response is full. `known`
   * is null for records that have never been delivered.
   */
  next(known: InFlightRange | null, offset: number, limit: number): number | null {
    if (known !== null && known.deliveryCount >= this.#failures && !this.#beginSmallGroup(known)) return null
    const requested = known === null ? Math.min(this.#remaining, this.#availableLocks) : this.#remaining
    if (requested <= 0 || (known === null && this.#isSmallGroup)) return null
    const isExact = this.#request.isExact || this.#isSmallGroup
    const end = Math.min(limit, isExact ? offset + requested - 1 : this.#wholeBatches(offset, requested))
    const length = end - offset + 1
    this.#remaining -= length
    if (known === null) this.#availableLocks -= length
    this.#isEmpty = false
    return end
  }

  /** Returns false if these records must wait for a response of their own. */
  #beginSmallGroup({ deliveryCount, deliveredWith }: InFlightRange): boolean {
    const isLastAttempt = this.#maxDeliveryCount > MIN_FAILURES && deliveryCount >= this.#maxDeliveryCount - 1
    if (this.#isSmallGroup && !isLastAttempt) return true
    if (!this.#isEmpty) return false
    this.#isSmallGroup = true
    const size = isLastAttempt ? 1 : Math.max(1, deliveredWith >> (deliveryCount - this.#failures + 1))
    this.#remaining = Math.min(this.#remaining, size)
    return true
  }

  /** Rounds up to a batch boundary, but ends a range early once it has `batchSize` records. */
  #wholeBatches(offset: number, requested: number): number {
    const { batches, batchSize } = this.#request
    const lastWanted = offset + requested - 1
    const end = batches.find(({ first, last }) => first <= lastWanted && last >= lastWanted)?.last ?? lastWanted
    const next = batches.find(({ first }) => first - offset >= Math.max(1, batchSize))
    return next === undefined ? end : Math.min(end, next.first - 1)
  }
}
