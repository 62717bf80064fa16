/** The topics that the members of a consumer group read. */
import type { Uuid } from '@ottla/base'
import type { ConsumerGroupMemberMetadataValue } from '@ottla/protocol'
import type { TopicResolver } from '../context.ts'
import { topicsHash } from '../topics-hash.ts'

export interface Members extends Iterable<[string, ConsumerGroupMemberMetadataValue]> {
  values(): Iterable<ConsumerGroupMemberMetadataValue>
}
/** The names of the topics that match each pattern. */
export type ResolvedPatterns = ReadonlyMap<string, readonly string[]>

/** True if the member uses the classic protocol: JoinGroup, SyncGroup and Heartbeat. */
export function isClassic(member: ConsumerGroupMemberMetadataValue | undefined): boolean {
  return member !== undefined && member.classicMemberMetadata !== null
}

export function topicsOf(
  { subscribedTopicNames, subscribedTopicRegex }: ConsumerGroupMemberMetadataValue,
  patterns: ResolvedPatterns,
): string[] {
  const matching = subscribedTopicRegex === null ? [] : (patterns.get(subscribedTopicRegex) ?? [])
  return [...subscribedTopicNames, ...matching]
}

/** Returns the ids of the member's topics. Topics that do not exist yet are left out. */
export function topicIdsOf(
  member: ConsumerGroupMemberMetadataValue,
  patterns: ResolvedPatterns,
  topics: TopicResolver,
): Set<Uuid> {
  return new Set(topicsOf(member, patterns).flatMap((name) => topics.idOf(name) ?? []))
}

/** Returns a number that changes when a topic of the group is created or deleted, or gets more partitions. */
export function metadataHash(members: Members, patterns: ResolvedPatterns, topics: TopicResolver): bigint {
  return topicsHash(
    [...members.values()].flatMap((member) => topicsOf(member, patterns)),
    topics,
  )
}
