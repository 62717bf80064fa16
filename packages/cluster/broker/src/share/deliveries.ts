/** Counts the records that a share group has begun and not finished, for the console. */
import type { InFlightRange } from './in-flight-records.ts'
import { RecordState } from './record-state.ts'

/** Records that members have got equally often. */
export interface Deliveries {
  readonly deliveryCount: number
  /** A member has them now. */
  readonly acquired: number
  /** They wait for the next delivery. */
  readonly waiting: number
}

export function deliveriesOf(ranges: readonly InFlightRange[]): Deliveries[] {
  const found = new Map<number, { deliveryCount: number; acquired: number; waiting: number }>()
  for (const { first, last, state, deliveryCount } of ranges) {
    if (deliveryCount === 0 || (state !== RecordState.ACQUIRED && state !== RecordState.AVAILABLE)) continue
    const counts = found.get(deliveryCount) ?? { deliveryCount, acquired: 0, waiting: 0 }
    counts[state === RecordState.ACQUIRED ? 'acquired' : 'waiting'] += last - first + 1
    found.set(deliveryCount, counts)
  }
  return [...found.values()]
}
