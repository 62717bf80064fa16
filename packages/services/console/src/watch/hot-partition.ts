import { maxOf } from '@ottla/base/arrays'
import type { PartitionWrites } from './partition-writes.ts'
import type { ClusterProblem } from './problems.ts'
import type { TopicState } from './snapshot.ts'

/** Skew deserves an alert only if it is strong, lasting, and in a busy topic. */
export const HOT_PARTITION_FACTOR = 5
export const HOT_PARTITION_MIN_RATE = 500
const MIN_OBSERVED_SECONDS = 60

export function hotPartitionProblem(topic: TopicState, writes: PartitionWrites, now: number): ClusterProblem | null {
  const { name, partitions, isInternal } = topic.info
  if (isInternal || partitions.length < 2) return null
  const { since, byPartition } = writes.of(topic)
  const seconds = (now - since) / 1000
  const counts = byPartition.filter((count) => count !== null)
  if (seconds < MIN_OBSERVED_SECONDS || counts.length < partitions.length) return null
  const most = maxOf(counts)
  const total = counts.reduce((sum, count) => sum + count, 0)
  const averageOfOthers = (total - most) / (counts.length - 1)
  if (most / seconds < HOT_PARTITION_MIN_RATE || most < HOT_PARTITION_FACTOR * averageOfOthers) return null
  const { index, leader } = partitions[counts.indexOf(most)]!
  const share = Math.round((100 * most) / total)
  const text = `receives ${share} % of its records in partition ${index}, on broker ${leader}. Check the producers' keys.`
  return { kind: 'hot-partition', isBad: false, subject: name, text, since: null }
}
