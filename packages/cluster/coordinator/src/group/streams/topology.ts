/** Compares the topology of a Streams application with the topics of the cluster. */
import {
  ErrorCode,
  PartitionCountError,
  type StreamsGroupTopologyValue,
  streamsPartitionCounts,
  streamsTaskCount,
  type StreamsGroupTopologyValueTopicInfo as TopicInfo,
} from '@ottla/protocol'
import type { TopicCatalog } from '../context.ts'
import { GroupError } from '../group-error.ts'
import { topicsHash } from '../topics-hash.ts'
import { TopicConfigurationError, TopologyStatus } from './status.ts'

export interface ConfiguredTopology {
  /** Changes when a topic of the application is created or deleted, or gets more partitions. */
  readonly metadataHash: bigint
  /** null if the topics cannot be used. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology> | null
  /** The number of partitions that each internal topic must have. */
  readonly partitionCounts: ReadonlyMap<string, number>
  /** Internal topics that do not exist yet, with their numbers of partitions. */
  readonly missing: readonly TopicInfo[]
  /** The reason why the application cannot run yet. null if it can. */
  readonly problem: TopicConfigurationError | null
}

export interface ConfiguredSubtopology {
  readonly taskCount: number
  /** True if its tasks have state that standby tasks can copy. */
  readonly isStateful: boolean
}

/** Throws GroupError if the topology is invalid regardless of which topics exist. */
export function configure({ subtopologies }: StreamsGroupTopologyValue, topics: TopicCatalog): ConfiguredTopology {
  const changelogs = subtopologies.flatMap(({ stateChangelogTopics }) => stateChangelogTopics)
  const internal = new Map(
    [...subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics), ...changelogs].map(
      (topic) => [topic.name, topic] as const,
    ),
  )
  const sources = subtopologies.flatMap(({ sourceTopics }) => sourceTopics)
  const metadataHash = topicsHash([...sources, ...internal.keys()], topics)
  const existing = (topic: string): number | null => topics.partitionCountOf(topic)
  try {
    const missingSources = [...new Set(sources)].filter((topic) => existing(topic) === null).sort()
    if (missingSources.length > 0) {
      throw new TopicConfigurationError(
        TopologyStatus.MISSING_SOURCE_TOPICS,
        `Source topics ${summarizeTopics(missingSources)} are missing.`,
      )
    }
    const counts = streamsPartitionCounts(subtopologies, existing)
    const missing = [...internal.values()]
      .filter(({ name }) => existing(name) === null)
      .map((topic) => ({ ...topic, partitions: counts.get(topic.name)! }))
    for (const name of internal.keys()) checkCount(name, existing(name), counts.get(name)!)
    const countOf = (topic: string): number | null => existing(topic) ?? counts.get(topic) ?? null
    const configured = subtopologies
      .toSorted((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1))
      .map((subtopology) => {
        const isStateful = subtopology.stateChangelogTopics.length > 0
        return [subtopology.subtopologyId, { taskCount: streamsTaskCount(subtopology, countOf), isStateful }] as const
      })
    const problem =
      missing.length === 0
        ? null
        : new TopicConfigurationError(
            TopologyStatus.MISSING_INTERNAL_TOPICS,
            `Internal topics are missing: ${summarizeTopics(missing.map(({ name }) => name))}`,
          )
    return { metadataHash, subtopologies: new Map(configured), partitionCounts: counts, missing, problem }
  } catch (cause) {
    const error = cause instanceof PartitionCountError ? toGroupProblem(cause) : cause
    if (!(error instanceof TopicConfigurationError)) throw error
    return { metadataHash, subtopologies: null, partitionCounts: new Map(), missing: [], problem: error }
  }
}

function toGroupProblem({ message, counts }: PartitionCountError): Error {
  return counts.size === 0
    ? new GroupError(ErrorCode.STREAMS_INVALID_TOPOLOGY, message)
    : new TopicConfigurationError(TopologyStatus.INCORRECTLY_PARTITIONED_TOPICS, message)
}

function checkCount(topic: string, existing: number | null, expected: number): void {
  if (existing === null || existing === expected) return
  throw new TopicConfigurationError(
    TopologyStatus.INCORRECTLY_PARTITIONED_TOPICS,
    `Existing topic ${topic} has different number of partitions: expected ${expected}, found ${existing}`,
  )
}

function summarizeTopics(topics: readonly string[]): string {
  const shown = topics.slice(0, 3).join(', ')
  return topics.length > 3 ? `${shown} and ${topics.length - 3} additional topics` : shown
}
