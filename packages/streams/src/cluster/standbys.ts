import type { Timer } from '@ottla/base'
import type { GroupMember, Kafka } from '@ottla/client'
import type { Task } from '../runtime/task.ts'
import { taskName } from './member-data.ts'
import { follow, type RestoreOptions, restore } from './restore.ts'

/** The time between looks at the group, in ms. */
const INTERVAL_MS = 1000

/** A broker takes a copy away shortly before it gives its task to the member. So the member keeps the copy for this time, in ms. */
const KEEP_MS = 15_000

/** The tasks of one part of the topology. */
export interface TaskGroup {
  /** The input topics. */
  readonly topics: readonly string[]
  readonly open: (partition: number) => Task
}

class Copy {
  readonly task: Task
  /** The next offset of each changelog. null while the copy is not complete yet. */
  offsets: ReadonlyMap<string, number> | null = null
  hasFailed = false
  readonly #stop = new AbortController()
  readonly #following: Promise<void>

  constructor(task: Task, options: RestoreOptions) {
    this.task = task
    this.#following = this.#follow(options).catch((error: unknown) => {
      this.hasFailed = !this.#stop.signal.aborted
      if (!this.hasFailed) return
      const reason = String(error)
      options.kafka.engine.world.logger.log('warn', 'a standby copy begins again, because it cannot be read', {
        reason,
      })
    })
  }

  async #follow(options: RestoreOptions): Promise<void> {
    const offsets = await restore(this.task, options)
    this.offsets = offsets
    if (!this.#stop.signal.aborted) await follow(this.task, options, offsets, this.#stop.signal)
  }

  async end(): Promise<void> {
    this.#stop.abort()
    await this.#following
  }
}

/**
 * Copies of the state of other members' tasks. They follow the changelogs. If a member leaves, another one can continue its tasks at once. In a streams group, the
 * broker assigns the copies. In a classic group, each member decides for itself. All see the same group, so their choices fit together.
 */
export class Standbys {
  readonly #options: RestoreOptions
  readonly #replicas: number
  readonly #groups: readonly TaskGroup[]
  readonly #copies = new Map<string, Copy>()
  /** The tasks that this member runs itself. */
  readonly #active = new Set<string>()
  /** The copies that the broker has assigned, each with the time until which it is kept. */
  readonly #assigned = new Map<string, number>()
  #timer: Timer | null = null
  #isClosed = false

  constructor(replicas: number, groups: readonly TaskGroup[], options: RestoreOptions) {
    this.#options = options
    this.#replicas = replicas
    this.#groups = groups
  }

  get names(): string[] {
    return [...this.#copies.keys()]
  }

  get tasks(): Task[] {
    return Array.from(this.#copies.values(), ({ task }) => task)
  }

  /** Looks at the group again and again. `memberId` returns the id of this member. */
  start(memberId: () => string): void {
    if (this.#isClosed) return
    const { clock, logger } = this.#options.kafka.engine.world
    this.#timer = clock.schedule(INTERVAL_MS, () => {
      this.#update(memberId())
        .catch((error: unknown) =>
          logger.log('warn', 'the group cannot be read; trying again', { reason: String(error) }),
        )
        .finally(() => this.start(memberId))
    })
  }

  /** Call it when the broker has assigned other copies. */
  assign(names: readonly string[]): void {
    const end = this.#options.kafka.engine.world.clock.monotonic() + KEEP_MS
    for (const [name, until] of this.#assigned) this.#assigned.set(name, Math.min(until, end))
    for (const name of names) this.#assigned.set(name, Number.POSITIVE_INFINITY)
  }

  /** Call it before this member begins a task. Resolves to its copy if it is complete. */
  async activate(name: string): Promise<Copy | null> {
    this.#active.add(name)
    this.#assigned.delete(name)
    const copy = await this.#end(name)
    return copy === null || copy.hasFailed || copy.offsets === null ? null : copy
  }

  /** Call it when this member has ended a task. */
  deactivate(name: string): void {
    this.#active.delete(name)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await Promise.all(this.names.map((name) => this.#end(name)))
  }

  async #end(name: string): Promise<Copy | null> {
    const copy = this.#copies.get(name)
    this.#copies.delete(name)
    await copy?.end()
    return copy ?? null
  }

  async #update(memberId: string): Promise<void> {
    const { kafka, applicationId } = this.#options
    const [group] = this.#replicas === 0 ? [] : await kafka.admin().groups.describe(applicationId)
    if ((group !== undefined && group.state !== 'Stable') || this.#isClosed) return
    const now = kafka.engine.world.clock.monotonic()
    const wanted = new Map<string, () => Task>()
    for (const { topics, open } of this.#groups) {
      for (const partition of partitionsOf(kafka, topics)) {
        const name = taskName(topics, partition)
        const isWanted =
          group === undefined
            ? (this.#assigned.get(name) ?? -1) > now
            : standbyMembers(group.members, topics, partition, this.#replicas).includes(memberId)
        if (isWanted && !this.#active.has(name)) wanted.set(name, () => open(partition))
      }
    }
    for (const [name, { hasFailed }] of this.#copies) if (hasFailed || !wanted.has(name)) void this.#end(name)
    for (const [name, open] of wanted)
      if (!this.#copies.has(name)) this.#copies.set(name, new Copy(open(), this.#options))
  }
}

function partitionsOf({ engine }: Kafka, topics: readonly string[]): number[] {
  const counts = topics.map((topic) => engine.metadata.topic(topic)?.partitions.length ?? 0)
  return [...Array(Math.max(0, ...counts)).keys()]
}

/** The members after the owner of the task, beginning at a place that depends on the partition. So each member gets about the same number of copies. */
function standbyMembers(
  members: readonly GroupMember[],
  topics: readonly string[],
  partition: number,
  replicas: number,
): string[] {
  const isOwner = ({ assignment }: GroupMember): boolean =>
    assignment.some((one) => one.partition === partition && topics.includes(one.topic))
  const others = members.filter((member) => !isOwner(member)).map(({ memberId }) => memberId)
  if (others.length === members.length) return []
  others.sort()
  return Array.from({ length: Math.min(replicas, others.length) }, (_, n) => others[(partition + n) % others.length]!)
}
