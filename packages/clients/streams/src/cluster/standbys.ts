import type { Timer } from '@ottla/base'
import type { Task } from '../runtime/task.ts'
import { follow, type RestoreOptions, restore } from './restore.ts'

/** The time between looks at the assigned replicas, in ms. */
const INTERVAL_MS = 1000

/**
 * A group takes a copy away shortly before it gives its task to the member. So the member keeps the copy for this time,
 * in ms.
 */
const KEEP_MS = 15_000

interface StandbyOptions extends RestoreOptions {
  /** Makes the task with an id. Returns null if the application has no such task. */
  readonly open: (id: string) => Task | null
  /** Tells a task which final results its owner has committed, so that it can forget their windows. */
  readonly readCommittedTimes: (task: Task) => Promise<void>
}

class StandbyTask {
  readonly task: Task
  /** The next offset of each changelog. null while the copy is not complete yet. */
  offsets: ReadonlyMap<string, number> | null = null
  hasFailed = false
  readonly #stop = new AbortController()
  readonly #following: Promise<void>
  #reading: Promise<void> | null = null

  constructor(task: Task, options: RestoreOptions) {
    this.task = task
    this.#following = this.#follow(options).catch((error: unknown) => {
      this.hasFailed = !this.#stop.signal.aborted
      if (!this.hasFailed) return
      const reason = String(error)
      options.kafka.engine.world.logger.log('warn', 'a standby replica begins again, because it cannot be read', {
        reason,
      })
    })
  }

  async #follow(options: RestoreOptions): Promise<void> {
    const offsets = await restore(this.task, options)
    this.offsets = offsets
    if (!this.#stop.signal.aborted) await follow(this.task, options, offsets, this.#stop.signal)
  }

  readCommittedTimes(options: StandbyOptions): void {
    if (this.#stop.signal.aborted) return
    this.#reading ??= options
      .readCommittedTimes(this.task)
      // After an error, the copy only keeps some old windows until the next call.
      .catch(() => {})
      .finally(() => {
        this.#reading = null
      })
  }

  async end(): Promise<void> {
    this.#stop.abort()
    await Promise.all([this.#following, this.#reading])
  }
}

/**
 * Copies of the state of other members' tasks. They follow the changelogs. If a member leaves, another one can continue
 * its tasks at once.
 */
export class Standbys {
  readonly #options: StandbyOptions
  readonly #copies = new Map<string, StandbyTask>()
  /** The tasks that this member runs itself. */
  readonly #active = new Set<string>()
  /** The copies that the group has assigned, each with the time until which it is kept. */
  readonly #assigned = new Map<string, number>()
  #timer: Timer | null = null

  constructor(options: StandbyOptions) {
    this.#options = options
  }

  /** The tasks of the complete replicas. */
  get tasks(): Task[] {
    return [...this.#copies.values()].flatMap(({ task, offsets }) => (offsets === null ? [] : task))
  }

  /** Returns the sum of the changelog offsets of each complete copy. */
  offsetSums(): [id: string, sum: number][] {
    return [...this.#copies].flatMap(([id, { offsets }]) =>
      offsets === null ? [] : [[id, [...offsets.values()].reduce((sum, offset) => sum + offset, 0)]],
    )
  }

  /** Begins and ends copies until `close`. */
  start(): void {
    this.#update()
    this.#timer = this.#options.kafka.engine.world.clock.schedule(INTERVAL_MS, () => this.start())
  }

  /** Call it when the group has assigned other replicas. */
  assign(ids: readonly string[]): void {
    const end = this.#options.kafka.engine.world.clock.monotonic() + KEEP_MS
    for (const [id, until] of this.#assigned) this.#assigned.set(id, Math.min(until, end))
    for (const id of ids) this.#assigned.set(id, Number.POSITIVE_INFINITY)
  }

  /** Call it before this member begins a task. Resolves to its copy if it is complete. */
  async activate(id: string): Promise<StandbyTask | null> {
    this.#active.add(id)
    this.#assigned.delete(id)
    const copy = await this.#end(id)
    return copy === null || copy.hasFailed || copy.offsets === null ? null : copy
  }

  /** Call it when this member has ended a task. */
  deactivate(id: string): void {
    this.#active.delete(id)
  }

  async close(): Promise<void> {
    this.#timer?.cancel()
    await Promise.all([...this.#copies.keys()].map((id) => this.#end(id)))
  }

  async #end(id: string): Promise<StandbyTask | null> {
    const copy = this.#copies.get(id)
    // Until it has ended, no other copy or task may begin to write the same tables.
    await copy?.end()
    if (this.#copies.get(id) === copy) this.#copies.delete(id)
    return copy ?? null
  }

  #update(): void {
    const now = this.#options.kafka.engine.world.clock.monotonic()
    for (const [id, until] of this.#assigned) if (until <= now) this.#assigned.delete(id)
    for (const [id, { hasFailed }] of this.#copies) if (hasFailed || !this.#assigned.has(id)) void this.#end(id)
    for (const id of this.#assigned.keys()) {
      const task = this.#copies.has(id) || this.#active.has(id) ? null : this.#options.open(id)
      if (task !== null) this.#copies.set(id, new StandbyTask(task, this.#options))
    }
    for (const copy of this.#copies.values()) copy.readCommittedTimes(this.#options)
  }
}
