import type { TopicPartition } from '../engine/call-leaders.ts'
import type { AssignedPartition } from './assigned-partition.ts'
import type { FetchSettings } from './options.ts'

/** How far a consumer is behind in one partition. */
export interface ConsumerLag extends TopicPartition {
  /** The number of records that are not processed yet. null before the first response of a broker. */
  readonly records: number | null
  /** The age of the last processed record, in ms. 0 if all records are processed. null before the first record. */
  readonly ageMs: number | null
}

export function lagOf(assigned: AssignedPartition, settings: FetchSettings, now: number): ConsumerLag {
  const { topic, partition, processed, processedTimestamp, lastStableOffset, highWatermark } = assigned
  const end = settings.isolationLevel === 'read_committed' ? lastStableOffset : highWatermark
  if (end < 0 || processed < 0) return { topic, partition, records: null, ageMs: null }
  const records = Math.max(0, end - processed)
  if (records === 0) return { topic, partition, records, ageMs: 0 }
  return { topic, partition, records, ageMs: processedTimestamp < 0 ? null : Math.max(0, now - processedTimestamp) }
}
