/**
 * Tracks the partitions whose state a share group has in the share coordinator. That may be another broker, so each
 * change is recorded twice: as an intent before the request, and as complete after the response. An incomplete change
 * is retried.
 */
import type { Uuid } from '@ottla/base'
import { type PartitionKey, partitionKey, topicOf } from '../consumer/partitions.ts'
import type { TopicResolver } from '../context.ts'
import type { StatePartitions } from './share-records.ts'

/**
 * Where the group starts to read new partitions. -1 applies `share.auto.offset.reset`, which is meant for a new
 * subscription. In a partition that was added to a known topic, it would skip the first records (KAFKA-20742).
 */
export function startOffsets(state: StatePartitions, partitions: readonly PartitionKey[]): Map<PartitionKey, number> {
  if (partitions.length === 0) return new Map()
  const knownTopics = new Set(Array.from(state.initialized, topicOf))
  return new Map(partitions.map((partition) => [partition, knownTopics.has(topicOf(partition)) ? 0 : -1]))
}

/** Records the intent to initialize these partitions. */
export function markInitializing(state: StatePartitions, partitions: readonly PartitionKey[]): StatePartitions {
  return {
    initializing: new Set([...state.initializing, ...partitions]),
    initialized: state.initialized,
    deleting: without(state.deleting, new Set(partitions.map(topicOf))),
  }
}

export function markInitialized(state: StatePartitions, partitions: readonly PartitionKey[]): StatePartitions {
  return {
    initializing: without(state.initializing, new Set(partitions)),
    initialized: new Set([...state.initialized, ...partitions]),
    deleting: state.deleting,
  }
}

/** Records the intent to delete the state of these topics. */
export function markDeleting(state: StatePartitions, topicIds: ReadonlySet<Uuid>): StatePartitions {
  return { ...markDeleted(state, topicIds), deleting: new Set([...state.deleting, ...topicIds]) }
}

export function markDeleted(state: StatePartitions, topicIds: ReadonlySet<Uuid>): StatePartitions {
  const others = (partitions: ReadonlySet<PartitionKey>): Set<PartitionKey> =>
    new Set([...partitions].filter((partition) => !topicIds.has(topicOf(partition))))
  return {
    initializing: others(state.initializing),
    initialized: others(state.initialized),
    deleting: without(state.deleting, topicIds),
  }
}

/** The topics for which the share coordinator may have a state. */
export function topicsWithState({ initializing, initialized, deleting }: StatePartitions): Set<Uuid> {
  return new Set([...[...initializing, ...initialized].map(topicOf), ...deleting])
}

/**
 * The partitions whose state must be deleted at the share coordinator. Deleted topics are left out, because it has
 * deleted their state itself.
 */
export function partitionsWithState(
  state: StatePartitions,
  topicIds: ReadonlySet<Uuid>,
  topics: TopicResolver,
): PartitionKey[] {
  const recorded = [...state.initializing, ...state.initialized]
  // Pending deletions record only the topic, so include all its partitions.
  const pendingDeletion = [...state.deleting].flatMap((topicId) => {
    const name = topics.nameOf(topicId)
    const count = name === null ? 0 : (topics.partitionCountOf(name) ?? 0)
    return Array.from({ length: count }, (_, i) => partitionKey(topicId, i))
  })
  return [...new Set([...recorded, ...pendingDeletion])].filter((partition) => {
    const topicId = topicOf(partition)
    return topicIds.has(topicId) && topics.nameOf(topicId) !== null
  })
}

function without<T>(all: ReadonlySet<T>, some: ReadonlySet<T>): Set<T> {
  return new Set([...all].filter((partition) => !some.has(partition)))
}
