import { MAX_IDLE_BACKOFF_MS } from '@ottla/base'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { AssignedPartition } from './assigned-partition.ts'
import type { FetchSession } from './fetch-session.ts'
import type { FetchSettings } from './options.ts'

/** How far a consumer is behind in one partition. */
export interface ConsumerLag extends TopicPartition {
  /** The number of records that are not processed yet. null before the first response of a broker. */
  readonly records: number | null
  /** The age of the last processed record, in ms. 0 if all records are processed. null before the first record. */
  readonly ageMs: number | null
  /**
   * True if the real lag may be higher, because the last fetch failed or no broker has recently confirmed the end of
   * the partition (within `fetchMaxWaitMs` plus 5 s). A partition that is paused, or whose buffer is full, is not
   * fetched and becomes stale too.
   */
  readonly isStale: boolean
}

/** How much longer than `fetchMaxWaitMs` a fetch may take. */
const RESPONSE_MARGIN_MS = 5000

export function lagOf(
  assigned: AssignedPartition,
  settings: FetchSettings,
  now: number,
  isStale: boolean,
): ConsumerLag {
  const { topic, partition, lastStableOffset, highWatermark } = assigned
  const { processed, processedTimestamp } = assigned.progress
  const end = settings.isolationLevel === 'read_committed' ? lastStableOffset : highWatermark
  if (end < 0 || processed < 0) return { topic, partition, records: null, ageMs: null, isStale: true }
  const records = Math.max(0, end - processed)
  if (records === 0) return { topic, partition, records, ageMs: 0, isStale }
  const ageMs = processedTimestamp < 0 ? null : Math.max(0, now - processedTimestamp)
  return { topic, partition, records, ageMs, isStale }
}

/** A stale lag is a lower bound, so it must not be reported as 0. */
export function maxLagOf(lags: readonly ConsumerLag[]): number {
  const max = lags.reduce((highest, { records }) => Math.max(highest, records ?? 0), 0)
  return max === 0 && lags.some(({ isStale }) => isStale) ? NaN : max
}

/** A fetch that was sent before the returned monotonic time should have completed. */
export function fetchCutoff(settings: FetchSettings, monotonicMs: number): number {
  const maxWaitMs = Math.max(settings.fetchMaxWaitMs, settings.backsOffWhenIdle ? MAX_IDLE_BACKOFF_MS : 0)
  return monotonicMs - maxWaitMs - RESPONSE_MARGIN_MS
}

export function hasStaleOffsets(
  partition: AssignedPartition,
  session: FetchSession | undefined,
  cutoff: number,
): boolean {
  if (partition.failures > 0) return true
  if (partition.offsetsUpdatedAt >= cutoff) return false
  return session === undefined || session.respondedAt < cutoff || !session.hasConfirmed(partition)
}

/** True if the consumer wants records of the partition, but its fetches fail or get no response. */
export function isFetchStalled(
  partition: AssignedPartition,
  session: FetchSession | undefined,
  cutoff: number,
): boolean {
  if (partition.paused) return false
  if (partition.failures > 0) return true
  return (
    session?.covers(partition) === true && session.respondedAt < session.requestedAt && session.requestedAt < cutoff
  )
}
