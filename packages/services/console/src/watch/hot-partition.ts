import { maxOf } from '@ottla/base/arrays'
import { type CheckProblem, type CheckResult, OK, problem, unknownFor } from './checks.ts'
import type { PartitionWrites } from './partition-writes.ts'
import { type ClusterSnapshot, lacksOffsets, type TopicState } from './snapshot.ts'

/** Skew deserves an alert only if it is strong, lasting, and in a busy topic. */
export const HOT_PARTITION_FACTOR = 5
export const HOT_PARTITION_MIN_RATE = 500
const MIN_OBSERVED_SECONDS = 60

export function checkHotPartitions({ topics, time }: ClusterSnapshot, writes: PartitionWrites): CheckResult[] {
  const all = [...topics.values()]
  const unmeasured = all.filter(lacksOffsets).map(({ info }) => info.name)
  return [
    ...all.map((topic) => hotPartitionProblem(topic, writes, time) ?? OK),
    unknownFor(['hot-partition'], unmeasured, 'the load of % (no response from a leader)'),
  ]
}

export function hotPartitionProblem(topic: TopicState, writes: PartitionWrites, now: number): CheckProblem | null {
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
  return problem({ kind: 'hot-partition', isBad: false, subject: name, text })
}
