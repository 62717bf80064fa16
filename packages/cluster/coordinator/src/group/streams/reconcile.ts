/**
 * Moves one member towards its target assignment (KIP-1071). First the member revokes tasks and confirms that. Then it
 * gets tasks that are free. Two members never process the same task, and a process never has two replicas of a task's
 * state, because both would use the same directory.
 */
import {
  hasSameTasks,
  NO_TASK_EPOCHS,
  perKind,
  TASK_KINDS,
  type TaskEpochs,
  type TaskKey,
  type TaskKind,
  type Tasks,
} from './tasks.ts'

/** Records store these numbers, so they must not change. */
export const MemberState = {
  STABLE: 1,
  /** The member must revoke tasks first. */
  UNREVOKED_TASKS: 2,
  /** The member waits for tasks that other members still have. */
  UNRELEASED_TASKS: 3,
} as const

export interface MemberAssignment {
  readonly epoch: number
  /** The member may repeat a heartbeat with this epoch, because the response may have been lost. */
  readonly previousEpoch: number
  readonly state: number
  readonly assigned: TaskEpochs
  /** Tasks that the member must revoke. */
  readonly revoking: TaskEpochs
}

export const NEW_MEMBER: MemberAssignment = {
  epoch: 0,
  previousEpoch: 0,
  state: MemberState.STABLE,
  assigned: NO_TASK_EPOCHS,
  revoking: NO_TASK_EPOCHS,
}

export interface Target {
  readonly epoch: number
  readonly tasks: Tasks
}

/**
 * Returns the next assignment, or `member` itself if nothing changes. `owned` holds the tasks that the member reports,
 * or null if unchanged. `isTaken` tests whether another member must release a task first.
 */
export function reconcile(
  member: MemberAssignment,
  target: Target,
  owned: Tasks | null,
  isTaken: (kind: TaskKind, task: TaskKey) => boolean,
): MemberAssignment {
  if (member.state === MemberState.STABLE && member.epoch === target.epoch) return member
  const stillOwnsAny = (tasks: TaskEpochs): boolean =>
    TASK_KINDS.some((kind) => [...tasks[kind].keys()].some((task) => owned === null || owned[kind].has(task)))
  if (member.state === MemberState.UNREVOKED_TASKS && stillOwnsAny(member.revoking)) return member

  const filterAssigned = (isInTarget: boolean): Record<TaskKind, Map<TaskKey, number>> =>
    perKind(
      (kind) => new Map([...member.assigned[kind]].filter(([task]) => target.tasks[kind].has(task) === isInTarget)),
    )
  const nextAssigned = filterAssigned(true)
  const toRevoke = filterAssigned(false)
  if (stillOwnsAny(toRevoke)) {
    return withEpoch(member, member.epoch, {
      state: MemberState.UNREVOKED_TASKS,
      assigned: nextAssigned,
      revoking: toRevoke,
    })
  }

  let state: number = MemberState.STABLE
  for (const kind of TASK_KINDS) {
    for (const task of target.tasks[kind]) {
      if (nextAssigned[kind].has(task)) continue
      if (isTaken(kind, task)) state = MemberState.UNRELEASED_TASKS
      else nextAssigned[kind].set(task, target.epoch)
    }
  }
  return withEpoch(member, target.epoch, { state, assigned: nextAssigned, revoking: NO_TASK_EPOCHS })
}

function withEpoch(
  member: MemberAssignment,
  epoch: number,
  next: Pick<MemberAssignment, 'state' | 'assigned' | 'revoking'>,
): MemberAssignment {
  const isSame =
    member.epoch === epoch &&
    member.state === next.state &&
    hasSameTasks(member.assigned, next.assigned) &&
    hasSameTasks(member.revoking, next.revoking)
  if (isSame) return member
  return { epoch, previousEpoch: member.epoch === epoch ? member.previousEpoch : member.epoch, ...next }
}
