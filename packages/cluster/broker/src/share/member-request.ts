/** The common parts of ShareFetch and ShareAcknowledge. */

import { isAllowed } from '@ottla/dispatch'
import { ErrorCode } from '@ottla/protocol'
import { liveEndpointOf, type NodeEndpoint } from '../cluster/leader-endpoint.ts'
import { ReadableTopics } from '../fetch/readable-topics.ts'
import type { Call } from '../handler.ts'
import type { Partition } from '../replication/partition.ts'
import type { SessionPartition } from './share-sessions.ts'

/** The length of a uuid with hyphens. */
const MAX_MEMBER_ID_LENGTH = 36

/** Finds a partition that this broker leads, or returns the error for the member. */
export type FindPartition = (partition: SessionPartition) => Partition | number

/** The error for the whole request, or NONE. */
export function checkMember(
  { groupId, memberId }: { readonly groupId: string | null; readonly memberId: string | null },
  call: Call,
): number {
  const shareVersion = call.broker.metadata.image.features.finalized.get('share.version') ?? 0
  if (shareVersion < 1) return ErrorCode.UNSUPPORTED_VERSION
  if (groupId === null) return ErrorCode.INVALID_REQUEST
  if (!isAllowed(call, 'READ', 'GROUP', groupId)) return ErrorCode.GROUP_AUTHORIZATION_FAILED
  const isMemberId = memberId !== null && memberId.length > 0 && memberId.length <= MAX_MEMBER_ID_LENGTH
  return isMemberId ? ErrorCode.NONE : ErrorCode.INVALID_REQUEST
}

/** The member needs READ on the topics. `topicIds` are authorized together, and any others on demand. */
export function findPartitionFor(topicIds: Iterable<string>, call: Call): FindPartition {
  const { metadata, replicas } = call.broker
  const readable = new ReadableTopics(call)
  readable.authorize(Array.from(topicIds, (id) => metadata.image.topics.topicById(id)?.name ?? null))
  return ({ topicId, partition }) => {
    const topic = metadata.image.topics.topicById(topicId)
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID
    if (!readable.has(topic.name)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED
    if (!topic.partitions.has(partition)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const found = replicas.find(topicId, partition)
    if (typeof found === 'number') return found
    const errorCode = found.checkLeader(-1)
    return errorCode === ErrorCode.NONE ? found : errorCode
  }
}

/** Collects the current leaders of moved partitions for the response. */
export class CurrentLeaders {
  readonly #call: Call
  readonly #nodes = new Map<number, NodeEndpoint>()

  constructor(call: Call) {
    this.#call = call
  }

  of({ topicId, partition }: SessionPartition, errorCode: number): { leaderId: number; leaderEpoch: number } {
    const { broker, connection } = this.#call
    const hasMoved = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH
    // Clients read the field only after these errors. Otherwise it keeps its default.
    if (!hasMoved) return { leaderId: 0, leaderEpoch: 0 }
    const registration = broker.metadata.image.topics.partition(topicId, partition)
    if (registration === undefined) return { leaderId: -1, leaderEpoch: -1 }
    const { leader: leaderId, leaderEpoch } = registration
    const node = liveEndpointOf(broker, leaderId, connection)
    if (node !== null) this.#nodes.set(leaderId, node)
    return { leaderId, leaderEpoch }
  }

  get nodes(): ({ readonly nodeId: number } & NodeEndpoint)[] {
    return Array.from(this.#nodes, ([nodeId, node]) => ({ nodeId, ...node }))
  }
}
