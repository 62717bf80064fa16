import {
  type ConsumerGroupMemberMetadataValue,
  createConsumerGroupMemberMetadataValue,
  createConsumerGroupMemberMetadataValueClassicMemberMetadata,
  createConsumerGroupMemberMetadataValueClassicProtocol,
  ErrorCode,
} from '@ottla/protocol'
import type { ClassicGroup } from '../classic/group.ts'
import type { ClassicMember, MemberProtocol } from '../classic/member.ts'
import type { GroupRequestContext } from '../context.ts'
import { GroupError } from '../group-error.ts'
import {
  assignmentRecord,
  type ConsumerRecord,
  epochRecord,
  memberRecord,
  targetEpochRecord,
  targetRecord,
} from './consumer-records.ts'
import { readAssignment, readSubscription } from './embedded-protocol.ts'
import type { PartitionKey } from './partitions.ts'
import { NEW_MEMBER } from './reconcile.ts'
import type { ConsumerScope } from './scope.ts'
import { metadataHash } from './subscriptions.ts'

/**
 * When a member with the new protocol joins a classic group, the group becomes a consumer group. Returns the records
 * for this change. The old members keep their partitions and their generation, and continue with the classic protocol.
 * Throws GroupError if the group cannot change.
 */
export function upgrade(scope: ConsumerScope, group: ClassicGroup): ConsumerRecord[] {
  const { groupId, generation } = group
  const { migrationPolicy, maxSize } = scope.config.consumer
  const refuse = (reason: string): never => {
    throw new GroupError(
      ErrorCode.GROUP_ID_NOT_FOUND,
      `Cannot upgrade classic group ${groupId} to consumer group because ${reason}.`,
    )
  }
  if (migrationPolicy !== 'bidirectional' && migrationPolicy !== 'upgrade') refuse('online upgrade is disabled')
  if (!group.usesConsumerProtocol) refuse('the group does not use the consumer embedded protocol')
  if (group.size > maxSize) refuse('the group size exceeds the consumer group maximum size')
  const members = new Map<string, ConsumerGroupMemberMetadataValue>()
  const assigned = new Map<string, ReadonlySet<PartitionKey>>()
  for (const member of group.members) {
    const metadata = classicMemberMetadata(member)
    if (metadata === null) return refuse('the embedded consumer protocol is malformed')
    const partitions = readAssignment(member.assignment, scope.topics)
    if (partitions === null) {
      return refuse(
        'an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before re-attempting the upgrade',
      )
    }
    members.set(member.memberId, metadata)
    assigned.set(member.memberId, partitions)
  }
  return [
    ...Array.from(members, ([memberId, member]) => memberRecord(groupId, memberId, member)),
    epochRecord(groupId, generation, metadataHash(members, new Map(), scope.topics)),
    ...Array.from(assigned, ([memberId, partitions]) => targetRecord(groupId, memberId, partitions)),
    targetEpochRecord(groupId, generation, 0),
    ...Array.from(assigned, ([memberId, partitions]) =>
      assignmentRecord(groupId, memberId, {
        ...NEW_MEMBER,
        epoch: generation,
        previousEpoch: generation,
        assigned: new Map([...partitions].map((partition) => [partition, generation])),
      }),
    ),
  ]
}

type ClassicDetails = Pick<
  ClassicMember,
  | 'groupInstanceId'
  | 'protocols'
  | 'rebalanceTimeoutMs'
  | 'sessionTimeoutMs'
  | keyof Omit<GroupRequestContext, 'apiVersion'>
>

/** Converts a classic member to consumer group member metadata. Returns null if its subscription is malformed. */
export function classicMemberMetadata(member: ClassicDetails): ConsumerGroupMemberMetadataValue | null {
  const { groupInstanceId, protocols, rebalanceTimeoutMs, sessionTimeoutMs, clientId, clientHost } = member
  // All protocols of a consumer have the same topics.
  const subscription = protocols.length === 0 ? null : readSubscription(protocols[0]!.metadata)
  if (subscription === null) return null
  return createConsumerGroupMemberMetadataValue({
    instanceId: groupInstanceId,
    rackId: subscription.rackId,
    clientId,
    clientHost,
    subscribedTopicNames: [...new Set(subscription.topics)].sort(),
    subscribedTopicRegex: null,
    rebalanceTimeoutMs,
    serverAssignor: null,
    classicMemberMetadata: createConsumerGroupMemberMetadataValueClassicMemberMetadata({
      sessionTimeoutMs,
      supportedProtocols: protocols.map(({ name, metadata }: MemberProtocol) =>
        createConsumerGroupMemberMetadataValueClassicProtocol({ name, metadata }),
      ),
    }),
  })
}
