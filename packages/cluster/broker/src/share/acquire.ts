/** Selects the records that a share group member acquires from the fetched batches. */
import { DeliveryPlan } from './delivery-plan.ts'
import type { InFlightRange, InFlightRecords, OffsetRange } from './in-flight-records.ts'
import { RecordState } from './record-state.ts'
import type { ShareLimits } from './share-partition-state.ts'

export interface LogBatch extends OffsetRange {
  /** True for aborted records, which are not delivered. */
  readonly isHidden: boolean
}

export interface AcquireRequest {
  readonly memberId: string
  /** The offset from which the log was read. */
  readonly fetchOffset: number
  /** The batches that were read, in ascending order. */
  readonly batches: readonly LogBatch[]
  readonly maxRecords: number
  /** The member's preferred number of records per acquired range. */
  readonly batchSize: number
  /** True if the member must not get more than `maxRecords`. Otherwise it gets whole batches. */
  readonly isExact: boolean
}

/** Returns the acquired ranges, in ascending order. */
export function acquire(
  records: InFlightRecords,
  request: AcquireRequest,
  limits: ShareLimits,
  now: number,
): InFlightRange[] {
  const { memberId, fetchOffset, batches } = request
  const acquired: InFlightRange[] = []
  if (batches.length === 0) return acquired
  const firstRead = batches[0]!.first
  const lastRead = batches.at(-1)!.last
  // Compaction has removed the records between the fetch offset and the first batch.
  const hidden = [{ first: fetchOffset, last: firstRead - 1 }, ...batches.filter(({ isHidden }) => isHidden)]
  const plan = new DeliveryPlan(request, limits, limits.maxRecordLocks - (records.end - records.start))
  let offset = Math.max(records.start, Math.min(fetchOffset, firstRead))
  while (offset <= lastRead) {
    const inFlight = offset < records.end ? records.at(offset) : null
    if (inFlight !== null && inFlight.state !== RecordState.AVAILABLE) {
      offset = inFlight.last + 1
      continue
    }
    const limit = Math.min(inFlight?.last ?? lastRead, lastRead)
    const nextHidden = hidden.find(({ first, last }) => first <= last && last >= offset)
    const isSkipped = nextHidden !== undefined && nextHidden.first <= offset
    const end = isSkipped
      ? Math.min(limit, nextHidden.last)
      : plan.next(inFlight, offset, Math.min(limit, (nextHidden?.first ?? Infinity) - 1))
    if (end === null) break
    if (inFlight === null) records.extend(end, RecordState.AVAILABLE, 0)
    const range = records.isolate(offset, end)
    if (isSkipped) {
      range.state = RecordState.ARCHIVED
    } else {
      range.state = RecordState.ACQUIRED
      range.deliveryCount++
      range.memberId = memberId
      range.lockedUntil = now + limits.lockDurationMs
      acquired.push(range)
    }
    offset = end + 1
  }
  return acquired
}
