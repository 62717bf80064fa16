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
const MIN_FAILURE_THRESHOLD = 2

export class DeliveryPlan {
  readonly #request: AcquireRequest
  readonly #maxDeliveryCount: number
  /** How many times records must have failed before they are delivered in smaller groups. */
  readonly #failureThreshold: number
  /** The number of records that the member may still acquire. */
  #remaining: number
  /** The number of records that can be locked for the first time. */
  #availableLocks: number
  #isEmpty = true
  #isSmallGroup = false

  constructor(request: AcquireRequest, { maxDeliveryCount }: ShareLimits, availableLocks: number) {
    this.#request = request
    this.#maxDeliveryCount = maxDeliveryCount
    this.#failureThreshold = Math.max(MIN_FAILURE_THRESHOLD, Math.ceil(maxDeliveryCount / 2))
    this.#remaining = request.maxRecords
    this.#availableLocks = availableLocks
  }

  /**
   * Returns the last offset of the next range, between `offset` and `limit`, or null if the response is full.
   * `inFlight` is null for records that have never been delivered.
   */
  next(inFlight: InFlightRange | null, offset: number, limit: number): number | null {
    if (inFlight !== null && inFlight.deliveryCount >= this.#failureThreshold && !this.#beginSmallGroup(inFlight)) {
      return null
    }
    const requested = inFlight === null ? Math.min(this.#remaining, this.#availableLocks) : this.#remaining
    if (requested <= 0 || (inFlight === null && this.#isSmallGroup)) return null
    const isExact = this.#request.isExact || this.#isSmallGroup
    const end = Math.min(limit, isExact ? offset + requested - 1 : this.#alignToBatchEnd(offset, requested))
    const length = end - offset + 1
    this.#remaining -= length
    if (inFlight === null) this.#availableLocks -= length
    this.#isEmpty = false
    return end
  }

  /** Returns false if these records must wait for a response of their own. */
  #beginSmallGroup({ deliveryCount, firstDeliverySize }: InFlightRange): boolean {
    const isLastAttempt = this.#maxDeliveryCount > MIN_FAILURE_THRESHOLD && deliveryCount >= this.#maxDeliveryCount - 1
    if (this.#isSmallGroup && !isLastAttempt) return true
    if (!this.#isEmpty) return false
    this.#isSmallGroup = true
    const size = isLastAttempt ? 1 : Math.max(1, firstDeliverySize >> (deliveryCount - this.#failureThreshold + 1))
    this.#remaining = Math.min(this.#remaining, size)
    return true
  }

  /** Rounds up to a batch boundary, but ends a range early once it has `batchSize` records. */
  #alignToBatchEnd(offset: number, requested: number): number {
    const { batches, batchSize } = this.#request
    const lastRequested = offset + requested - 1
    const end =
      batches.find(({ first, last }) => first <= lastRequested && last >= lastRequested)?.last ?? lastRequested
    const next = batches.find(({ first }) => first - offset >= Math.max(1, batchSize))
    return next === undefined ? end : Math.min(end, next.first - 1)
  }
}
