/** Tasks are encoded as `subtopologyId/partition` strings, so that they can be used in maps and sets. */

export type TaskKey = string

/**
 * An active task processes records. A standby task only copies the state of an active one. A warm-up task does this
 * before it becomes active.
 */
export type TaskKind = 'active' | 'standby' | 'warmup'
export const TASK_KINDS: readonly TaskKind[] = ['active', 'standby', 'warmup']

export type Tasks = Readonly<Record<TaskKind, ReadonlySet<TaskKey>>>

/** The tasks of a member. The value is the member epoch in which it got the task. */
export type TaskEpochs = Readonly<Record<TaskKind, ReadonlyMap<TaskKey, number>>>

export const NO_TASKS: Tasks = { active: new Set(), standby: new Set(), warmup: new Set() }
export const NO_TASK_EPOCHS: TaskEpochs = { active: new Map(), standby: new Map(), warmup: new Map() }

/** Tasks as they appear in protocol messages. */
export interface TaskIds {
  readonly subtopologyId: string
  readonly partitions: readonly number[]
  readonly assignmentEpochs?: readonly number[] | null
}

export function taskKey(subtopologyId: string, partition: number): TaskKey {
  return `${subtopologyId}/${partition}`
}

export function subtopologyOf(task: TaskKey): string {
  return task.slice(0, task.lastIndexOf('/'))
}

export function partitionOf(task: TaskKey): number {
  return Number(task.slice(task.lastIndexOf('/') + 1))
}

export function taskSet(ids: readonly TaskIds[]): Set<TaskKey> {
  return new Set(
    ids.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => taskKey(subtopologyId, partition))),
  )
}

export function taskOffsets(
  offsets: readonly { readonly subtopologyId: string; readonly partition: number; readonly offset: number }[],
): Map<TaskKey, number> {
  return new Map(offsets.map(({ subtopologyId, partition, offset }) => [taskKey(subtopologyId, partition), offset]))
}

/** Apache Kafka before 4.3 writes no epochs. Then all tasks get `epoch`. */
export function taskEpochs(ids: readonly TaskIds[], epoch: number): Map<TaskKey, number> {
  const result = new Map<TaskKey, number>()
  for (const { subtopologyId, partitions, assignmentEpochs } of ids) {
    for (const [i, partition] of partitions.entries()) {
      result.set(taskKey(subtopologyId, partition), assignmentEpochs?.[i] ?? epoch)
    }
  }
  return result
}

/** Groups the tasks by subtopology, as protocol messages do. Both levels are sorted. */
export function groupBySubtopology(
  tasks: Iterable<TaskKey>,
): { subtopologyId: string; partitions: number[]; unknownTags: null }[] {
  const groups = new Map<string, number[]>()
  for (const task of tasks) {
    const id = subtopologyOf(task)
    const partitions = groups.get(id) ?? []
    groups.set(id, partitions)
    partitions.push(partitionOf(task))
  }
  return [...groups]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([subtopologyId, partitions]) => ({
      subtopologyId,
      partitions: partitions.sort((a, b) => a - b),
      unknownTags: null,
    }))
}

export function perKind<T>(make: (kind: TaskKind) => T): Record<TaskKind, T> {
  return { active: make('active'), standby: make('standby'), warmup: make('warmup') }
}

interface Keys {
  readonly size: number
  has(task: TaskKey): boolean
  keys(): Iterable<TaskKey>
}

/** True if both have the same tasks. The epochs may differ. */
export function hasSameTasks(a: Readonly<Record<TaskKind, Keys>>, b: Readonly<Record<TaskKind, Keys>>): boolean {
  return TASK_KINDS.every((kind) => a[kind].size === b[kind].size && [...a[kind].keys()].every((it) => b[kind].has(it)))
}
