// Decides the partition counts of internal topics. A repartition topic keeps its count for as long as it can, because
// the state behind it is spread accordingly.
import { PartitionCountError, streamsPartitionCounts } from '@ottla/protocol'
import { subtopologiesOf } from '../cluster/streams-group.ts'
import { StreamsError } from '../errors.ts'
import { changelogTopic, topicName } from '../runtime/topic-names.ts'
import { copartitionedTopics } from '../topology/copartition.ts'
import type { Topology } from '../topology/topology.ts'

type Counts = ReadonlyMap<string, number>

export interface PartitionPlan {
  /** For inputs and repartition topics, by their names in the topology. */
  readonly topics: Counts
  /** The number of tasks that open each store. */
  readonly tasks: (store: string) => number
  /** True if a broker would derive other counts from the inputs, and must therefore be told these. */
  readonly isPinned: boolean
}

/** `existing` has the counts of the repartition topics that exist. Throws StreamsError if a join cannot work. */
export function planPartitions(
  applicationId: string,
  topology: Topology,
  inputs: Counts,
  existing: Counts,
): PartitionPlan {
  const internal = [...topology.internalTopics]
  const plan = (pinned: Counts | null): Omit<PartitionPlan, 'isPinned'> => {
    const counts = countPartitions(subtopologiesOf(applicationId, topology, pinned), inputs)
    const own = internal.map((topic) => [topic, counts.get(topicName(applicationId, topology, topic))!] as const)
    return {
      topics: new Map([...inputs, ...own]),
      tasks: (store) => counts.get(changelogTopic(applicationId, topology, store))!,
    }
  }
  const derived = plan(null)
  const isDerived = (counts: Counts): boolean =>
    [...counts].every(([topic, count]) => derived.topics.get(topic) === count)
  if (isDerived(existing)) return { ...derived, isPinned: false }
  const isGiven = (topic: string): boolean => inputs.has(topic) || topology.partitionCounts.has(topic)
  const bound = copartitionedTopics(topology, 'required').filter((topics) => topics.some(isGiven))
  const kept = plan(new Map([...existing].filter(([topic]) => !isGiven(topic) && !bound.flat().includes(topic))))
  return { ...kept, isPinned: !isDerived(kept.topics) }
}

function countPartitions(subtopologies: ReturnType<typeof subtopologiesOf>, inputs: Counts): Map<string, number> {
  try {
    return streamsPartitionCounts(subtopologies, (topic) => inputs.get(topic) ?? null)
  } catch (cause) {
    if (!(cause instanceof PartitionCountError)) throw cause
    if (cause.counts.size === 0) throw new StreamsError('INVALID_TOPOLOGY', cause.message, { cause })
    const counts = Array.from(cause.counts, ([topic, count]) => `"${topic}" has ${count}`).join(', and ')
    throw new StreamsError(
      'PARTITION_COUNT_MISMATCH',
      `joined topics must have the same number of partitions, but ${counts}. Add \`repartition()\` before the join, without a \`numberOfPartitions\``,
      { cause },
    )
  }
}
