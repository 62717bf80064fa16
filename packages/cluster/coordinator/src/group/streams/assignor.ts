/**
 * The assignor `sticky` for streams groups. It gives each task to one member, and copies of its state to other
 * processes. All members get about the same number of tasks. Tasks stay where their state already is, because copying
 * it can take hours.
 */
import { partitionOf, perKind, subtopologyOf, type TaskKey, type TaskKind, type Tasks, taskKey } from './tasks.ts'

export interface AssignorMember {
  readonly memberId: string
  /** Members of the same process share a directory, so they cannot have the same task. */
  readonly processId: string
  /** Its previous target assignment. */
  readonly previous: Tasks
  /** How much of a task's state the member has on its disk, also from before its last start. */
  readonly offsets: ReadonlyMap<TaskKey, number>
}

/** Returns the tasks of each member. `standbys` is the wanted number of standby tasks for each task with state. */
export function assignTasks(
  members: readonly AssignorMember[],
  subtopologies: ReadonlyMap<string, { readonly taskCount: number; readonly isStateful: boolean }>,
  standbys: number,
): Map<string, Tasks> {
  const tasksOf = (isWanted: (isStateful: boolean) => boolean): TaskKey[] =>
    [...subtopologies].flatMap(([id, { taskCount, isStateful }]) =>
      isWanted(isStateful) ? Array.from({ length: taskCount }, (_, partition) => taskKey(id, partition)) : [],
    )
  const active = tasksOf(() => true)
  const stateful = standbys > 0 ? tasksOf((isStateful) => isStateful) : []
  const takers = takersOf(members)
  if (takers.length > 0) {
    assignActive(active, takers)
    assignStandby(stateful, standbys, takers, new Quota(active.length + stateful.length * standbys, takers))
  }
  return new Map(takers.map(({ member, tasks }) => [member.memberId, tasks]))
}

interface Process {
  readonly takers: Taker[]
  readonly tasks: Set<TaskKey>
}

interface Taker {
  readonly member: AssignorMember
  readonly owner: Process
  readonly tasks: Record<TaskKind, Set<TaskKey>>
}

function takersOf(members: readonly AssignorMember[]): Taker[] {
  const processes = new Map<string, Process>()
  return members.map((member) => {
    const owner = processes.get(member.processId) ?? { takers: [], tasks: new Set() }
    processes.set(member.processId, owner)
    const taker = { member, owner, tasks: perKind(() => new Set<TaskKey>()) }
    owner.takers.push(taker)
    return taker
  })
}

function assignActive(tasks: readonly TaskKey[], takers: readonly Taker[]): void {
  const quota = new Quota(tasks.length, takers)
  const takeFirst = (candidates: readonly Taker[], task: TaskKey): boolean => {
    const taker = leastLoaded(candidates)
    if (taker === null || !quota.allows(taker)) return false
    give(taker, 'active', task)
    return true
  }
  const hadActive = previousTakers(takers, 'active')
  const haveState = takersWithState(takers)
  const moved = tasks.toSorted(byPartition).filter((task) => !takeFirst(hadActive.get(task) ?? [], task))
  const free = moved.filter((task) => !takeFirst(haveState.get(task) ?? [], task))
  for (const task of free.sort(bySubtopology)) give(leastLoaded(takers)!, 'active', task)
}

/** If there are fewer processes than replicas, some replicas are left out. */
function assignStandby(tasks: readonly TaskKey[], standbys: number, takers: readonly Taker[], quota: Quota): void {
  const hadActive = previousTakers(takers, 'active')
  const haveState = takersWithState(takers)
  const free: TaskKey[] = []
  for (const task of tasks.toSorted(byPartition).reverse()) {
    for (let copy = 0; copy < standbys; copy++) {
      const known = [hadActive, haveState].map((had) => leastLoaded(withoutTask(had.get(task) ?? [], task)))
      const taker = known.find((one) => one !== null && quota.allows(one)) ?? null
      if (taker === null) free.push(task)
      else give(taker, 'standby', task)
    }
  }
  for (const task of free.sort(bySubtopology).reverse()) {
    const taker = leastLoaded(withoutTask(takers, task))
    if (taker !== null) give(taker, 'standby', task)
  }
}

/** The number of tasks that each member may keep, so that others get their share. */
class Quota {
  readonly #tasks: number
  readonly #takers: readonly Taker[]

  constructor(tasks: number, takers: readonly Taker[]) {
    this.#tasks = tasks
    this.#takers = takers
  }

  /** If the tasks do not divide evenly, some members may have one more. */
  allows(taker: Taker): boolean {
    const least = Math.floor(this.#tasks / this.#takers.length)
    const count = countOf(taker)
    if (count < least) return true
    const larger = this.#takers.filter((one) => countOf(one) > least).length
    return count === least && larger < this.#tasks % this.#takers.length
  }
}

function give({ owner, tasks }: Taker, kind: TaskKind, task: TaskKey): void {
  owner.tasks.add(task)
  tasks[kind].add(task)
}

function countOf({ tasks }: Taker): number {
  return tasks.active.size + tasks.standby.size
}

/** A process with more members may have more tasks. */
function leastLoaded(takers: readonly Taker[]): Taker | null {
  const loadOf = ({ owner }: Taker): number => owner.tasks.size / owner.takers.length
  return takers.reduce<Taker | null>((best, taker) => {
    if (best === null) return taker
    const difference = loadOf(taker) - loadOf(best) || countOf(taker) - countOf(best)
    return difference < 0 ? taker : best
  }, null)
}

function withoutTask(takers: readonly Taker[], task: TaskKey): Taker[] {
  return takers.filter(({ owner }) => !owner.tasks.has(task))
}

function previousTakers(takers: readonly Taker[], kind: TaskKind): Map<TaskKey, Taker[]> {
  const result = new Map<TaskKey, Taker[]>()
  for (const taker of takers) {
    for (const task of taker.member.previous[kind]) {
      const known = result.get(task) ?? []
      result.set(task, known)
      known.push(taker)
    }
  }
  return result
}

/** For each task, the members that can start it without copying all of its state. The best ones come first. */
function takersWithState(takers: readonly Taker[]): Map<TaskKey, Taker[]> {
  const result = previousTakers(takers, 'standby')
  const found = takers.flatMap((taker) =>
    Array.from(taker.member.offsets, ([task, offset]) => ({ taker, task, offset })).filter(
      ({ task }) => !taker.member.previous.standby.has(task),
    ),
  )
  for (const { taker, task } of found.sort((a, b) => b.offset - a.offset)) {
    const known = result.get(task) ?? []
    result.set(task, known)
    known.push(taker)
  }
  return result
}

function byPartition(a: TaskKey, b: TaskKey): number {
  return partitionOf(a) - partitionOf(b) || compare(subtopologyOf(a), subtopologyOf(b))
}

function bySubtopology(a: TaskKey, b: TaskKey): number {
  return compare(subtopologyOf(a), subtopologyOf(b)) || partitionOf(a) - partitionOf(b)
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
