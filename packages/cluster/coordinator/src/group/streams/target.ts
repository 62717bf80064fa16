/** The target assignment of a streams group: the tasks that each member should have. */
import type { StreamsGroupMemberMetadataValue } from '@ottla/protocol'
import type { StreamsGroupSettings } from '../config.ts'
import { assignTasks } from './assignor.ts'
import type { Target } from './reconcile.ts'
import { type StreamsScope, softStateOf } from './scope.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import { type StreamsRecord, targetEpochRecord, targetRecord } from './streams-records.ts'
import { hasSameTasks, NO_TASKS, perKind, type TaskKey, type TaskKind } from './tasks.ts'
import type { ConfiguredTopology } from './topology.ts'

/** The group after the changes of a heartbeat, and the member that sent it. */
interface ChangedGroup {
  readonly groupId: string
  readonly epoch: number
  readonly memberId: string
  /** The id of the static member that this one replaces. */
  readonly replaces: string | null
  readonly member: StreamsGroupMemberMetadataValue
  readonly configured: ConfiguredTopology
}

export interface ComputedTarget extends Target {
  readonly records: readonly StreamsRecord[]
  /** Why the new assignment is delayed, or null. */
  readonly delay: { readonly reason: string; readonly ms: number } | null
}

/** The settings that change the assignment, in the form of the group's record. */
export function assignmentConfigs({
  standbyReplicas,
  rackAwareTags,
}: StreamsGroupSettings): ReadonlyMap<string, string> {
  const configs = new Map([['num.standby.replicas', String(standbyReplicas)]])
  if (rackAwareTags.length > 0) configs.set('rack.aware.assignment.tags', rackAwareTags.join(','))
  return configs
}

/**
 * Returns the tasks that the member should have. If the group's epoch has changed, new targets for all members are
 * computed first.
 */
export function computeTarget(
  scope: StreamsScope,
  group: StoredStreamsGroup,
  changed: ChangedGroup,
  now: number,
): ComputedTarget {
  const { groupId, epoch, memberId, replaces, member, configured } = changed
  const { assignmentEpoch } = group
  const keepTarget = (delay: ComputedTarget['delay']): ComputedTarget => {
    return { epoch: assignmentEpoch, tasks: group.targetOf(replaces ?? memberId), records: [], delay }
  }
  if (assignmentEpoch >= epoch) return keepTarget(null)
  const settings = scope.config.streams.settings(groupId)
  const { delayedUntil, taskOffsets } = softStateOf(scope, groupId)
  const remainingDelayMs = delayedUntil - now
  if (remainingDelayMs > 0 && remainingDelayMs <= settings.initialRebalanceDelayMs) {
    return keepTarget({
      reason: 'Assignment delayed due to the configured initial rebalance delay.',
      ms: remainingDelayMs,
    })
  }
  const sinceAssignmentMs = now - group.assignmentTimestamp
  // The difference is negative if the clock was set back.
  if (sinceAssignmentMs >= 0 && sinceAssignmentMs < settings.assignmentIntervalMs) {
    return keepTarget({
      reason: 'Assignment delayed due to the configured assignment interval.',
      ms: settings.assignmentIntervalMs - sinceAssignmentMs,
    })
  }

  const { subtopologies, problem } = configured
  const members = new Map(group.members).set(memberId, member)
  if (replaces !== null) members.delete(replaces)
  const assignorMembers = Array.from(members, ([id, { processId }]) => ({
    memberId: id,
    processId,
    offsets: taskOffsets.get(id) ?? new Map(),
    previous: group.targetOf(id === memberId ? (replaces ?? id) : id),
  }))
  const isReady = subtopologies !== null && problem === null
  const targets = assignTasks(assignorMembers, isReady ? subtopologies : new Map(), settings.standbyReplicas)
  const records = Array.from(targets, ([id, tasks]) => {
    const before = group.targets.get(id)
    return before !== undefined && hasSameTasks(before, tasks) ? [] : [targetRecord(groupId, id, tasks)]
  }).flat()
  records.push(targetEpochRecord(groupId, epoch, now))
  return { epoch, tasks: targets.get(memberId) ?? NO_TASKS, records, delay: null }
}

/**
 * Returns a function that is true if another member prevents this one from getting a task. Two members never have the
 * same active task. A process has each task only once, because its members share a directory.
 */
export function createTaskConflictCheck(
  group: StoredStreamsGroup,
  memberId: string,
  processId: string,
): (kind: TaskKind, task: TaskKey) => boolean {
  const active = new Set<TaskKey>()
  const inProcess = new Set<TaskKey>()
  for (const [id, { assigned, revoking }] of group.assignments) {
    if (id === memberId) continue
    const tasks = perKind((kind) => [...assigned[kind].keys(), ...revoking[kind].keys()])
    for (const task of tasks.active) active.add(task)
    if (group.members.get(id)?.processId !== processId) continue
    for (const task of [...tasks.active, ...tasks.standby, ...tasks.warmup]) inProcess.add(task)
  }
  return (kind, task) => inProcess.has(task) || (kind === 'active' && active.has(task))
}
