/**
 * The assignor `sticky` for streams groups. It gives each task to one member, and copies of its state to other
 * processes. All members get about the same number of tasks. Tasks stay where their state already is, because copying
 * it can take hours.
 */
import { compareStrings } from '@ottla/base'
import { partitionOf, perKind, subtopologyOf, type TaskKey, type TaskKind, type Tasks, taskKey } from './tasks.ts'

export interface AssignorMember {
  readonly memberId: string
  /** Members of the same process share a directory, so they cannot have the same task. */
  readonly processId: string
  /** Its previous target assignment. */
  readonly previous: Tasks
  /** The offsets of the member's local task state, including state left from before a restart. */
  readonly offsets: ReadonlyMap<TaskKey, number>
}

/** Returns the tasks of each member. `standbys` is the wanted number of standby tasks for each task with state. */
export function assignTasks(
  members: readonly AssignorMember[],
  subtopologies: ReadonlyMap<string, { readonly taskCount: number; readonly isStateful: boolean }>,
  standbys: number,
): Map<string, Tasks> {
  const tasksOf = (includes: (isStateful: boolean) => boolean): TaskKey[] =>
    [...subtopologies].flatMap(([id, { taskCount, isStateful }]) =>
      includes(isStateful) ? Array.from({ length: taskCount }, (_, partition) => taskKey(id, partition)) : [],
    )
  const active = tasksOf(() => true)
  const stateful = standbys > 0 ? tasksOf((isStateful) => isStateful) : []
  const assignees = createAssignees(members)
  if (assignees.length > 0) {
    assignActive(active, assignees)
    assignStandby(stateful, standbys, assignees, new Quota(active.length + stateful.length * standbys, assignees))
  }
  return new Map(assignees.map(({ member, tasks }) => [member.memberId, tasks]))
}

interface Process {
  readonly assignees: Assignee[]
  readonly tasks: Set<TaskKey>
}

interface Assignee {
  readonly member: AssignorMember
  readonly owner: Process
  readonly tasks: Record<TaskKind, Set<TaskKey>>
}

function createAssignees(members: readonly AssignorMember[]): Assignee[] {
  const processes = new Map<string, Process>()
  return members.map((member) => {
    const owner = processes.get(member.processId) ?? { assignees: [], tasks: new Set() }
    processes.set(member.processId, owner)
    const assignee = { member, owner, tasks: perKind(() => new Set<TaskKey>()) }
    owner.assignees.push(assignee)
    return assignee
  })
}

function assignActive(tasks: readonly TaskKey[], assignees: readonly Assignee[]): void {
  const quota = new Quota(tasks.length, assignees)
  const tryAssign = (candidates: readonly Assignee[], task: TaskKey): boolean => {
    const assignee = leastLoaded(candidates)
    if (assignee === null || !quota.allows(assignee)) return false
    assignTask(assignee, 'active', task)
    return true
  }
  const hadActive = previousAssignees(assignees, 'active')
  const haveState = assigneesWithState(assignees)
  const moved = tasks.toSorted(compareByPartition).filter((task) => !tryAssign(hadActive.get(task) ?? [], task))
  const unassigned = moved.filter((task) => !tryAssign(haveState.get(task) ?? [], task))
  for (const task of unassigned.sort(compareBySubtopology)) assignTask(leastLoaded(assignees)!, 'active', task)
}

/** If there are fewer processes than replicas, some replicas are left out. */
function assignStandby(
  tasks: readonly TaskKey[],
  standbys: number,
  assignees: readonly Assignee[],
  quota: Quota,
): void {
  const hadActive = previousAssignees(assignees, 'active')
  const haveState = assigneesWithState(assignees)
  const unassigned: TaskKey[] = []
  for (const task of tasks.toSorted(compareByPartition).reverse()) {
    for (let copy = 0; copy < standbys; copy++) {
      const known = [hadActive, haveState].map((had) => leastLoaded(withoutTask(had.get(task) ?? [], task)))
      const assignee = known.find((candidate) => candidate !== null && quota.allows(candidate)) ?? null
      if (assignee === null) unassigned.push(task)
      else assignTask(assignee, 'standby', task)
    }
  }
  for (const task of unassigned.sort(compareBySubtopology).reverse()) {
    const assignee = leastLoaded(withoutTask(assignees, task))
    if (assignee !== null) assignTask(assignee, 'standby', task)
  }
}

/** The number of tasks that each member may keep, so that others get their share. */
class Quota {
  readonly #taskCount: number
  readonly #assignees: readonly Assignee[]

  constructor(tasks: number, assignees: readonly Assignee[]) {
    this.#taskCount = tasks
    this.#assignees = assignees
  }

  /** If the tasks do not divide evenly, some members may have one more. */
  allows(assignee: Assignee): boolean {
    const minTasks = Math.floor(this.#taskCount / this.#assignees.length)
    const count = countOf(assignee)
    if (count < minTasks) return true
    const membersAboveMin = this.#assignees.filter((assignee) => countOf(assignee) > minTasks).length
    return count === minTasks && membersAboveMin < this.#taskCount % this.#assignees.length
  }
}

function assignTask({ owner, tasks }: Assignee, kind: TaskKind, task: TaskKey): void {
  owner.tasks.add(task)
  tasks[kind].add(task)
}

function countOf({ tasks }: Assignee): number {
  return tasks.active.size + tasks.standby.size
}

/** Compares the tasks per member of each process first, then the members' own task counts. */
function leastLoaded(assignees: readonly Assignee[]): Assignee | null {
  const loadOf = ({ owner }: Assignee): number => owner.tasks.size / owner.assignees.length
  return assignees.reduce<Assignee | null>((best, assignee) => {
    if (best === null) return assignee
    const difference = loadOf(assignee) - loadOf(best) || countOf(assignee) - countOf(best)
    return difference < 0 ? assignee : best
  }, null)
}

function withoutTask(assignees: readonly Assignee[], task: TaskKey): Assignee[] {
  return assignees.filter(({ owner }) => !owner.tasks.has(task))
}

function previousAssignees(assignees: readonly Assignee[], kind: TaskKind): Map<TaskKey, Assignee[]> {
  const result = new Map<TaskKey, Assignee[]>()
  for (const assignee of assignees) {
    for (const task of assignee.member.previous[kind]) {
      const known = result.get(task) ?? []
      result.set(task, known)
      known.push(assignee)
    }
  }
  return result
}

/** For each task, the members that can start it without copying all of its state. The best ones come first. */
function assigneesWithState(assignees: readonly Assignee[]): Map<TaskKey, Assignee[]> {
  const result = previousAssignees(assignees, 'standby')
  const found = assignees.flatMap((assignee) =>
    Array.from(assignee.member.offsets, ([task, offset]) => ({ assignee, task, offset })).filter(
      ({ task }) => !assignee.member.previous.standby.has(task),
    ),
  )
  for (const { assignee, task } of found.sort((a, b) => b.offset - a.offset)) {
    const known = result.get(task) ?? []
    result.set(task, known)
    known.push(assignee)
  }
  return result
}

function compareByPartition(a: TaskKey, b: TaskKey): number {
  return partitionOf(a) - partitionOf(b) || compareStrings(subtopologyOf(a), subtopologyOf(b))
}

function compareBySubtopology(a: TaskKey, b: TaskKey): number {
  return compareStrings(subtopologyOf(a), subtopologyOf(b)) || partitionOf(a) - partitionOf(b)
}
