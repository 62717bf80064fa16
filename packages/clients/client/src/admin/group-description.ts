/**
 * Describes a group. The result has the same form for the classic protocol, KIP-848, Kafka Streams (KIP-1071) and share
 * groups (KIP-932).
 */
import {
  ConsumerGroupDescribeRequestType,
  type ConsumerGroupDescribeResponse,
  ConsumerProtocolAssignmentType,
  DescribeGroupsRequestType,
  type DescribeGroupsResponse,
  decodeMessage,
  ErrorCode,
  ShareGroupDescribeRequestType,
  StreamsGroupDescribeRequestType,
  type StreamsGroupDescribeResponse,
} from '@ottla/protocol'
import { decodeSubscription } from '../consumer/group/member-protocol.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { groupCoordinator } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { brokerError, KafkaError } from '../errors.ts'
import type { AdminCallOptions } from './partial.ts'
import { toShareGroupDescription } from './share-groups.ts'

export interface GroupMember {
  readonly memberId: string
  /** The `group.instance.id`. null for members without one. */
  readonly instanceId: string | null
  readonly clientId: string
  /** The member's address as seen by the broker, for example `/10.0.0.7`. */
  readonly host: string
  /** Empty if the group does not assign partitions, for example in Kafka Connect. */
  readonly assignment: readonly TopicPartition[]
  /**
   * The data that the member has sent to the assignor. Set with the option `userData`, for consumers with the classic
   * protocol.
   */
  readonly userData?: Buffer
  /** The `host:port` at which a streams group member serves interactive queries. */
  readonly applicationServer?: string
  /** Set in a streams group. The threads of one process have the same id. */
  readonly processId?: string
}

export interface GroupDescription {
  readonly groupId: string
  /** `consumer` means the protocol of KIP-848, `streams` the one of KIP-1071, and `share` the one of KIP-932. */
  readonly type: 'classic' | 'consumer' | 'streams' | 'share'
  /**
   * `consumer` for consumers, `streams` for Kafka Streams, `share` for share groups. Empty for a group that only stores
   * offsets.
   */
  readonly protocolType: string
  /** Stable, Empty, PreparingRebalance, CompletingRebalance, NotReady, Assigning or Reconciling. */
  readonly state: string
  /** The name of the assignor. Empty while there is none. */
  readonly assignor: string
  readonly members: readonly GroupMember[]
}

export interface DescribeGroupOptions extends AdminCallOptions {
  /** Adds the `userData` of the members. Default false. */
  readonly userData?: boolean
}

/** Throws GROUP_ID_NOT_FOUND if the group does not exist. */
export async function describeGroup(
  engine: Engine,
  groupId: string,
  { userData = false, ...options }: DescribeGroupOptions,
): Promise<GroupDescription> {
  const consumers = await describeConsumerGroup(engine, groupId, options)
  if (consumers !== null) return consumers
  try {
    return await describeClassic(engine, groupId, options, userData)
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorCode !== ErrorCode.GROUP_ID_NOT_FOUND) throw error
    const other =
      (await describeStreamsGroup(engine, groupId, options)) ?? (await describeShareGroup(engine, groupId, options))
    if (other === null) throw error
    return other
  }
}

/** Returns null if the group uses another protocol, or if the broker does not support KIP-848. */
async function describeConsumerGroup(
  engine: Engine,
  groupId: string,
  options: AdminCallOptions,
): Promise<GroupDescription | null> {
  const type = ConsumerGroupDescribeRequestType
  try {
    const response = await engine.call(type, type.create({ groupIds: [groupId] }), groupCoordinator(groupId), {
      ...options,
      errorOf: ({ groups }) => groups[0]?.errorCode ?? ErrorCode.NONE,
    })
    const group = response.groups[0]
    return group === undefined ? null : toConsumerGroupDescription(group)
  } catch (error) {
    if (error instanceof KafkaError && WRONG_GROUP_TYPE_ERRORS.has(error.errorCode)) return null
    throw error
  }
}

/** Returns null if the group uses another protocol, or if the broker does not support KIP-1071. */
async function describeStreamsGroup(
  engine: Engine,
  groupId: string,
  options: AdminCallOptions,
): Promise<GroupDescription | null> {
  const type = StreamsGroupDescribeRequestType
  try {
    const response = await engine.call(type, type.create({ groupIds: [groupId] }), groupCoordinator(groupId), {
      ...options,
      errorOf: ({ groups }) => groups[0]?.errorCode ?? ErrorCode.NONE,
    })
    const group = response.groups[0]
    return group === undefined
      ? null
      : toStreamsGroupDescription(group, await fetchPartitionCounts(engine, group, options))
  } catch (error) {
    if (error instanceof KafkaError && WRONG_GROUP_TYPE_ERRORS.has(error.errorCode)) return null
    throw error
  }
}

/** Returns null if the group uses another protocol, or if the broker does not support KIP-932. */
export async function describeShareGroup(
  engine: Engine,
  groupId: string,
  options: AdminCallOptions,
): Promise<GroupDescription | null> {
  const type = ShareGroupDescribeRequestType
  try {
    const response = await engine.call(type, type.create({ groupIds: [groupId] }), groupCoordinator(groupId), {
      ...options,
      errorOf: ({ groups }) => groups[0]?.errorCode ?? ErrorCode.NONE,
    })
    const group = response.groups[0]
    return group === undefined ? null : toShareGroupDescription(group)
  } catch (error) {
    if (error instanceof KafkaError && WRONG_GROUP_TYPE_ERRORS.has(error.errorCode)) return null
    throw error
  }
}

const WRONG_GROUP_TYPE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.INVALID_GROUP_ID,
])

function toConsumerGroupDescription(group: ConsumerGroupDescribeResponse['groups'][number]): GroupDescription {
  return {
    groupId: group.groupId,
    type: 'consumer',
    protocolType: 'consumer',
    state: group.groupState,
    assignor: group.assignorName,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: member.assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
        partitions.map((partition) => ({ topic: topicName, partition })),
      ),
    })),
  }
}

type StreamsGroup = StreamsGroupDescribeResponse['groups'][number]
type Subtopology = NonNullable<NonNullable<StreamsGroup['topology']>['subtopologies']>[number]

function sourcesOf({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)]
}

/** Returns the partition count of each existing source topic. */
async function fetchPartitionCounts(
  engine: Engine,
  { topology }: StreamsGroup,
  { signal }: AdminCallOptions,
): Promise<ReadonlyMap<string, number>> {
  const names = new Set((topology?.subtopologies ?? []).flatMap(sourcesOf))
  const counts = Array.from(names, async (name): Promise<[string, number]> => {
    try {
      const [topic] = await engine.currentTopics([name], signal === undefined ? {} : { signal })
      return [name, topic!.partitions.length]
    } catch (error) {
      if (!(error instanceof KafkaError) || error.errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error
      return [name, 0]
    }
  })
  return new Map(await Promise.all(counts))
}

/** A task reads the same partition number of all source topics. Some of these topics may have fewer partitions. */
function toStreamsGroupDescription(group: StreamsGroup, counts: ReadonlyMap<string, number>): GroupDescription {
  const sources = new Map(
    (group.topology?.subtopologies ?? []).map((subtopology) => [subtopology.subtopologyId, sourcesOf(subtopology)]),
  )
  return {
    groupId: group.groupId,
    type: 'streams',
    protocolType: 'streams',
    state: group.groupState,
    assignor: group.assignorName ?? '',
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      processId: member.processId,
      ...(member.userEndpoint && { applicationServer: `${member.userEndpoint.host}:${member.userEndpoint.port}` }),
      assignment: member.assignment.activeTasks.flatMap(({ subtopologyId, partitions }) =>
        (sources.get(subtopologyId) ?? []).flatMap((topic) =>
          partitions.filter((partition) => partition < counts.get(topic)!).map((partition) => ({ topic, partition })),
        ),
      ),
    })),
  }
}

async function describeClassic(
  engine: Engine,
  groupId: string,
  options: AdminCallOptions,
  withUserData: boolean,
): Promise<GroupDescription> {
  const type = DescribeGroupsRequestType
  const response = await engine.call(type, type.create({ groups: [groupId] }), groupCoordinator(groupId), {
    ...options,
    errorOf: ({ groups }) => groups[0]?.errorCode ?? ErrorCode.NONE,
  })
  const group = response.groups[0]
  // Brokers before 4.0 return the state Dead for a group that does not exist.
  if (group === undefined || group.groupState === 'Dead') {
    throw brokerError(ErrorCode.GROUP_ID_NOT_FOUND, `group "${groupId}" does not exist`, { request: 'DescribeGroups' })
  }
  return {
    groupId: group.groupId,
    type: 'classic',
    protocolType: group.protocolType,
    state: group.groupState,
    assignor: group.protocolData,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: group.protocolType === 'consumer' ? decodeAssignment(member) : [],
      ...(withUserData && group.protocolType === 'consumer' && userDataOf(member)),
    })),
  }
}

/** Decodes an assignment. It consists of a version and a message of this version. */
function decodeAssignment({
  memberAssignment: bytes,
}: DescribeGroupsResponse['groups'][number]['members'][number]): TopicPartition[] {
  if (bytes.length < VERSION_BYTES) return []
  const type = ConsumerProtocolAssignmentType
  const version = Math.min(bytes.readInt16BE(0), type.maxVersion)
  const { assignedPartitions } = decodeMessage(type, bytes.subarray(VERSION_BYTES), version)
  return assignedPartitions.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
}

function userDataOf({
  memberMetadata: bytes,
}: DescribeGroupsResponse['groups'][number]['members'][number]): { userData: Buffer } | null {
  const { userData } = bytes.length < VERSION_BYTES ? { userData: null } : decodeSubscription(bytes)
  return userData && { userData }
}

const VERSION_BYTES = 2
