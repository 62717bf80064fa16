/** Counts a share group's in-flight records for the console. */
import type { InFlightRange } from './in-flight-records.ts'
import { RecordState } from './record-state.ts'

/** In-flight records with the same delivery count. */
export interface Deliveries {
  readonly deliveryCount: number
  /** Currently locked by a member. */
  readonly acquired: number
  /** Available for redelivery. */
  readonly waiting: number
}

export function countDeliveries(ranges: readonly InFlightRange[]): Deliveries[] {
  const found = new Map<number, { deliveryCount: number; acquired: number; waiting: number }>()
  for (const { first, last, state, deliveryCount } of ranges) {
    if (deliveryCount === 0 || (state !== RecordState.ACQUIRED && state !== RecordState.AVAILABLE)) continue
    const counts = found.get(deliveryCount) ?? { deliveryCount, acquired: 0, waiting: 0 }
    counts[state === RecordState.ACQUIRED ? 'acquired' : 'waiting'] += last - first + 1
    found.set(deliveryCount, counts)
  }
  return [...found.values()]
}
