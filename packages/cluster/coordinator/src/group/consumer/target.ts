import { ASSIGNORS, type AssignorMember } from './assignors.ts'
import { type ConsumerRecord, targetEpochRecord, targetRecord } from './consumer-records.ts'
import type { PartitionKey } from './partitions.ts'
import type { Target } from './reconcile.ts'
import type { ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { type Members, type ResolvedPatterns, topicIdsOf } from './subscriptions.ts'

/** The group after the changes of a heartbeat, and the member that sent it. */
interface ChangedGroup {
  readonly groupId: string
  readonly epoch: number
  readonly members: Members
  readonly patterns: ResolvedPatterns
  readonly memberId: string
  readonly replaces: string | null
}

/**
 * Returns the target assignment of the member. If the group's epoch has changed, the assignor first computes new
 * targets for all members. It does this at most once in `group.consumer.assignment.interval.ms`, because many members
 * may join at the same time.
 */
export function computeTarget(
  scope: ConsumerScope,
  group: StoredConsumerGroup,
  changed: ChangedGroup,
  now: number,
): Target & { readonly records: readonly ConsumerRecord[] } {
  const { groupId, epoch, members, patterns, memberId, replaces } = changed
  const previousTarget = group.targetOf(replaces ?? memberId)
  const sinceAssignmentMs = now - group.assignmentTimestamp
  // The difference is negative if the clock was set back.
  const isTooEarly =
    sinceAssignmentMs >= 0 && sinceAssignmentMs < scope.config.consumer.settings(groupId).assignmentIntervalMs
  if (group.assignmentEpoch >= epoch || isTooEarly) {
    return { epoch: group.assignmentEpoch, partitions: previousTarget, records: [] }
  }
  const assignorMembers = Array.from(
    members,
    ([id, member]): AssignorMember => ({
      memberId: id,
      instanceId: member.instanceId,
      topics: topicIdsOf(member, patterns, scope.topics),
      owned: id === memberId ? previousTarget : group.targetOf(id),
    }),
  )
  const counts = new Map(
    [...new Set(assignorMembers.flatMap(({ topics }) => [...topics]))].map((id) => [id, partitionCount(scope, id)]),
  )
  const targets = assignorOf(scope, members)(assignorMembers, counts)
  const records: ConsumerRecord[] = []
  for (const [id, partitions] of targets) {
    if (!isSame(partitions, group.targets.get(id))) records.push(targetRecord(groupId, id, partitions))
  }
  records.push(targetEpochRecord(groupId, epoch, now))
  return { epoch, partitions: targets.get(memberId)!, records }
}

function partitionCount({ topics }: ConsumerScope, topicId: string): number {
  const name = topics.nameOf(topicId)
  return name === null ? 0 : (topics.partitionCountOf(name) ?? 0)
}

/**
 * Returns the assignor that most members ask for. If no member asks for one, returns the first assignor in the broker's
 * configuration.
 */
export function preferredAssignor({ config }: Pick<ConsumerScope, 'config'>, members: Members): string {
  const votes = new Map<string, number>()
  for (const { serverAssignor } of members.values()) {
    if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1)
  }
  return [...votes].sort(([, a], [, b]) => b - a)[0]?.[0] ?? config.consumer.assignors[0]!
}

function assignorOf(scope: ConsumerScope, members: Members): NonNullable<ReturnType<typeof ASSIGNORS.get>> {
  return ASSIGNORS.get(preferredAssignor(scope, members)) ?? ASSIGNORS.get(scope.config.consumer.assignors[0]!)!
}

function isSame(a: ReadonlySet<PartitionKey>, b: ReadonlySet<PartitionKey> | undefined): boolean {
  return b !== undefined && a.size === b.size && [...a].every((partition) => b.has(partition))
}
