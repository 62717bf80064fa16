/** The rules of event time that persistent and transient queries share. */

import { minOf } from '@ottla/base/arrays'
import type { Kafka } from '@ottla/client'
import type { Source } from '../catalog/source.ts'
import type { ProblemListener } from '../errors.ts'
import type { Select } from '../language/syntax.ts'
import { LossError, lossHandler, type Tolerances } from '../losses.ts'
import type { Row } from '../plan/row.ts'

const FINAL_IDLE_TIMEOUT_MS = 10_000
const IDLE_TIMEOUT_MS = 5 * 60_000

export function usesEventTime({ window, joins }: Select, sources: readonly Source[]): boolean {
  return window !== null || (joins.length > 0 && sources[0]!.kind === 'stream')
}

/** True if a topic serves only as the table of a stream-table join. */
export function isOnlyLookedUp(topic: string, { joins }: Select, sources: readonly Source[]): boolean {
  return (
    sources[0]!.kind === 'stream' &&
    sources.every((source, index) => source.topic !== topic || joins[index - 1]?.within === null)
  )
}

/** True if some results are emitted only when the watermark passes them. */
export function waitsForWatermark({ emit, joins }: Select): boolean {
  return emit === 'final' || joins.some(({ type, within }) => type !== 'inner' && typeof within?.graceMs === 'number')
}

export function hasGracePeriod({ window, joins }: Select): boolean {
  return typeof window?.graceMs === 'number' || joins.some(({ within }) => typeof within?.graceMs === 'number')
}

/** Unless results wait for the watermark, a long timeout costs only state, and protects slow producers. */
export function defaultIdleTimeoutMs(select: Select): number {
  return waitsForWatermark(select) ? FINAL_IDLE_TIMEOUT_MS : IDLE_TIMEOUT_MS
}

/** A tombstone has no timestamp column, and the time of its record may come from an unrelated clock. */
export function hasEventTime(source: Source, row: Row): boolean {
  return source.timestamp === null || row.value !== null
}

/** A grace period is the explicit choice to drop the records that come after it. */
export function lateRecordHandler(
  select: Select,
  { skipsLateRecords }: Tolerances,
  onProblem: ProblemListener,
): (record: unknown, reason: string) => void {
  const onLoss = lossHandler({ skipsLateRecords: skipsLateRecords === true || hasGracePeriod(select) }, onProblem)
  return (_record, reason) =>
    onLoss('skipsLateRecords', `the record is late, because ${reason}`, `skipped a late record, because ${reason}`)
}

/** Such rows would stay in the result, although a `select` without `emit` has none. Throws LossError. */
export function refuseProvisionalRows({ joins }: Select, { emitsProvisionalRows }: Tolerances): void {
  if (
    emitsProvisionalRows === true ||
    !joins.some(({ type, within }) => type !== 'inner' && within?.graceMs === null)
  ) {
    return
  }
  throw new LossError(
    'emitsProvisionalRows',
    'an outer join of two streams needs a grace period, as in "within 1 hour grace period 5 minutes". Without one, it emits a record with nulls even if a match follows',
  )
}

/**
 * Returns `PlanOptions.firstVersionTime`. Without a timestamp column, a table's times only say when it was loaded, so
 * reference data loaded today still matches last year's events.
 */
export function firstVersionTimes(
  kafka: Kafka,
  sources: readonly Source[],
): (sourceIndex: number) => number | Promise<number> {
  const times = new Map<number, number | Promise<number>>()
  const load = async (sourceIndex: number): Promise<number> => {
    const firstRecords = await kafka
      .admin()
      .offsets.list([sources[sourceIndex]!.topic], 0)
      .finally(() => times.delete(sourceIndex))
    const time = minOf(firstRecords.map(({ timestamp }) => timestamp ?? Infinity))
    times.set(sourceIndex, time)
    return time
  }
  return (sourceIndex) => {
    if (!times.has(sourceIndex)) {
      times.set(sourceIndex, sources[sourceIndex]!.timestamp === null ? load(sourceIndex) : -1)
    }
    return times.get(sourceIndex)!
  }
}
