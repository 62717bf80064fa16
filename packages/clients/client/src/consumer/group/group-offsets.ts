import { type Uuid, ZERO_UUID } from '@ottla/base'
import {
  ErrorCode,
  OffsetCommitRequestType,
  OffsetFetchRequestType,
  type OffsetFetchResponse,
  type OffsetFetchResponseGroup,
} from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { groupCoordinator } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { brokerError, KafkaError } from '../../errors.ts'
import { byTopic } from './member-protocol.ts'
import type { ConsumerGroupMetadata } from './membership.ts'

/** An offset to commit. It is the offset of the next record to process. */
export interface OffsetAndMetadata extends TopicPartition {
  readonly offset: number
  /** The leader epoch of the last processed record. -1 or undefined if it is unknown. */
  readonly leaderEpoch?: number
  /** Any text, up to 4096 bytes. */
  readonly metadata?: string
}

/** From version 10 on, requests contain topic ids instead of names. */
const TOPIC_NAME_VERSIONS = { maxVersion: 9 }
const FIRST_VERSION_WITH_GROUPS = 8
const FIRST_VERSION_WITH_STABLE = 7

/**
 * Returns the committed offsets of these partitions. null if there is none. Waits for open transactions that commit
 * offsets.
 */
export async function fetchCommitted(
  engine: Engine,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<(OffsetAndMetadata | null)[]> {
  if (partitions.length === 0) return []
  const topics = byTopic(partitions).map(({ topic, partitions: list }) => ({
    name: topic,
    topicId: ZERO_UUID,
    partitionIndexes: list,
    unknownTags: null,
  }))
  const groups = [{ groupId, memberId: null, memberEpoch: -1, topics, unknownTags: null }]
  const response = await engine.call(
    OffsetFetchRequestType,
    (version) => {
      const requireStable = version >= FIRST_VERSION_WITH_STABLE
      if (version >= FIRST_VERSION_WITH_GROUPS) return OffsetFetchRequestType.create({ groups, requireStable })
      return OffsetFetchRequestType.create({ groupId, topics, requireStable })
    },
    groupCoordinator(groupId),
    { ...TOPIC_NAME_VERSIONS, errorOf: fetchError },
  )
  const found = new Map<string, OffsetAndMetadata>()
  for (const { name: topic, partitions: list } of groupOf(response).topics) {
    for (const { partitionIndex, committedOffset, committedLeaderEpoch, metadata } of list) {
      const offset = Number(committedOffset)
      const value = {
        topic,
        partition: partitionIndex,
        offset,
        leaderEpoch: committedLeaderEpoch,
        metadata: metadata ?? '',
      }
      if (offset >= 0) found.set(`${topic}/${partitionIndex}`, value)
    }
  }
  return partitions.map(({ topic, partition }) => found.get(`${topic}/${partition}`) ?? null)
}

function groupOf(response: OffsetFetchResponse): Pick<OffsetFetchResponseGroup, 'errorCode'> & {
  readonly topics: OffsetFetchResponse['topics'] | OffsetFetchResponseGroup['topics']
} {
  return response.groups[0] ?? response
}

function fetchError(response: OffsetFetchResponse): number {
  const { errorCode, topics } = groupOf(response)
  if (errorCode !== ErrorCode.NONE) return errorCode
  for (const { partitions } of topics) {
    for (const entry of partitions) {
      if (entry.errorCode !== ErrorCode.NONE) return entry.errorCode
    }
  }
  return ErrorCode.NONE
}

/**
 * Commits offsets for a member, or for a group without members. Throws the first error. Other partitions may be
 * committed then. With the topic ids of `idOf`, brokers from 4.2 on reject offsets of a topic that was recreated.
 */
export async function commitOffsets(
  engine: Engine,
  identity: ConsumerGroupMetadata,
  offsets: readonly OffsetAndMetadata[],
  totalTimeoutMs?: number,
  idOf: (topic: string) => Uuid = () => ZERO_UUID,
): Promise<void> {
  if (offsets.length === 0) return
  const { groupId, memberId, generationId, groupInstanceId } = identity
  const topics = Map.groupBy(offsets, ({ topic }) => topic)
  const body = OffsetCommitRequestType.create({
    groupId,
    memberId,
    generationIdOrMemberEpoch: generationId,
    groupInstanceId,
    topics: Array.from(topics, ([name, list]) => ({
      name,
      topicId: idOf(name),
      partitions: list.map(({ partition, offset, leaderEpoch = -1, metadata = '' }) => ({
        partitionIndex: partition,
        committedOffset: BigInt(offset),
        committedLeaderEpoch: leaderEpoch,
        committedMetadata: metadata,
        unknownTags: null,
      })),
      unknownTags: null,
    })),
  })
  const response = await engine.call(OffsetCommitRequestType, body, groupCoordinator(groupId), {
    ...(body.topics.some(({ topicId }) => topicId === ZERO_UUID) ? TOPIC_NAME_VERSIONS : {}),
    ...(totalTimeoutMs === undefined ? {} : { totalTimeoutMs }),
    errorOf: ({ topics: results }) => {
      const first = results
        .flatMap(({ partitions }) => partitions)
        .find(({ errorCode }) => REQUEST_LEVEL_ERRORS.has(errorCode))
      return first?.errorCode ?? ErrorCode.NONE
    },
  })
  for (const { name, topicId, partitions } of response.topics) {
    for (const { partitionIndex: partition, errorCode } of partitions) {
      if (errorCode === ErrorCode.NONE) continue
      const topic = name || (body.topics.find((candidate) => candidate.topicId === topicId)?.name ?? topicId)
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_ID) engine.refresh([topic]).catch(() => {})
      throw brokerError(errorCode, null, { request: 'OffsetCommit', topic, partition })
    }
  }
}

/** Retriable request-level errors, which OffsetCommit reports per partition. */
const REQUEST_LEVEL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.REQUEST_TIMED_OUT,
])

/**
 * True if this member no longer belongs to the current generation of the group. Other members read its partitions then.
 */
export function isNotMember(error: unknown): boolean {
  return error instanceof KafkaError && STALE_MEMBER_ERRORS.has(error.errorCode)
}

const STALE_MEMBER_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.FENCED_INSTANCE_ID,
])
