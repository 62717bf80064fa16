/**
 * Over a backlog, a table can get ahead of the stream that joins it. Holding it back is no remedy, because a
 * repartition topic interleaves its upstream partitions, so an old record can follow a new one. Instead, the replaced
 * values are kept until the stream has caught up, and each record joins the value that it would have joined live.
 *
 * Memory only caches them. A joined store logs every change, with a header that names its generation and the timestamp
 * of the replaced value, and each task commits the last generation that no record needs. The next owner of the task
 * reads the later ones from the changelog, once a join asks for them. A value that compaction or the memory limit has
 * removed leaves a known gap, and a join that falls into it fails.
 */
import type { RecordHeaders } from '@ottla/client'
import type { Awaitable } from '../dsl/stream-steps.ts'
import { StreamsError } from '../errors.ts'
import type { RawRecord } from '../record.ts'
import type { Stored } from '../state/store.ts'
import type { OffsetMetadata } from './offset-metadata.ts'
import { markHandled } from './ordered-calls.ts'
import { ReplacedValues } from './replaced-values.ts'

const MAX_BYTES = 256 * 1024 * 1024
/** `GENERATION TIMESTAMP` */
const REPLACES_HEADER = 'ottla.replaces'
/** In the offset metadata: the last expired generation, the number of later deletions, and the newest one's time. */
const EXPIRED_KEY = 'history expired'
const DELETIONS_KEY = 'history deletions'
const DELETED_AT_KEY = 'history deleted at'
/** The sizes are summed only this often, in fractions of the limit. */
const CHECKS_PER_LIMIT = 16

/** The history of one partition of a store. */
export interface StoreHistory {
  /** Returns the headers for the changelog record. */
  replace(id: string, old: Stored, replacedAt: number, isDeleted: boolean): RecordHeaders
  /** Returns the value at a time, given the `current` one, which is newer or null. Fails if that value is lost. */
  find(id: string, time: number, current: Stored | null): Awaitable<Stored | null>
}

/** What the earlier owners of a task have logged for its joined stores. */
export interface Predecessors {
  /** The time of the newest restored deletion. Without transactions, it can be newer than the last commit. */
  readonly deletedAt: number
  read(each: (store: string, record: RawRecord) => void): Promise<void>
}

/** The histories of all tasks of a thread, which share one size limit. */
export class TableHistory {
  readonly applicationId: string
  readonly #maxBytes: number
  readonly #tasks = new Map<string, TaskHistory>()
  #uncheckedBytes = 0

  constructor(applicationId: string, maxBytes: number = MAX_BYTES) {
    this.applicationId = applicationId
    this.#maxBytes = maxBytes
  }

  get isEmpty(): boolean {
    return [...this.#tasks.values()].every(({ isEmpty }) => isEmpty)
  }

  /** Call once the task's metadata and stores are restored. `predecessors` is null if its changelogs are empty. */
  open(taskId: string, metadata: OffsetMetadata, predecessors: Predecessors | null): TaskHistory {
    const history = new TaskHistory(this, metadata, predecessors)
    this.#tasks.set(taskId, history)
    return history
  }

  close(taskId: string): void {
    this.#tasks.delete(taskId)
  }

  /** Discards the present values once `untilUnused` resolves. Calls must not overlap. */
  async expire(untilUnused: () => Promise<void>): Promise<void> {
    const tasks = [...this.#tasks.values()].filter(({ isEmpty }) => !isEmpty)
    for (const task of tasks) task.seal()
    await untilUnused()
    for (const task of tasks) task.expireSealed()
  }

  /** Adds a value, and keeps all histories within the limit. */
  add(values: ReplacedValues, key: string, old: Stored, replacedAt: number, isDeleted: boolean): void {
    const before = values.bytes
    values.add(key, old, replacedAt, isDeleted)
    this.#uncheckedBytes += values.bytes - before
    if (this.#uncheckedBytes < this.#maxBytes / CHECKS_PER_LIMIT) return
    this.#uncheckedBytes = 0
    const all = [...this.#tasks.values()].flatMap(({ generations }) => generations)
    while (all.reduce((sum, { bytes }) => sum + bytes, 0) > this.#maxBytes) {
      all.reduce((largest, other) => (other.bytes > largest.bytes ? other : largest)).dropOlderHalf()
    }
  }
}

class TaskHistory {
  /** The newest comes first. The values of earlier owners come last, and expire with the first sealed generation. */
  generations: [ReplacedValues, ...ReplacedValues[]] = [new ReplacedValues()]
  readonly #thread: TableHistory
  readonly #metadata: OffsetMetadata
  #generation: number
  #hasChanges = false
  /** null once the values of earlier owners are loaded or have expired. */
  #inherited: { readonly deletedAt: number; readonly load: () => Promise<void> } | null = null

  constructor(thread: TableHistory, metadata: OffsetMetadata, predecessors: Predecessors | null) {
    this.#thread = thread
    this.#metadata = metadata
    const expired = metadata.get(EXPIRED_KEY) ?? 0
    this.#generation = expired + 1
    if (predecessors === null) return
    const values = new ReplacedValues()
    values.deletions = metadata.get(DELETIONS_KEY) ?? 0
    this.generations.push(values)
    const deletedAt = Math.max(predecessors.deletedAt, metadata.get(DELETED_AT_KEY) ?? -1)
    let loading: Promise<void> | undefined
    this.#inherited = { deletedAt, load: () => (loading ??= this.#load(predecessors, expired, deletedAt, values)) }
  }

  get isEmpty(): boolean {
    return !this.#hasChanges && this.generations.length === 1
  }

  of(store: string): StoreHistory {
    return {
      replace: (id, old, replacedAt, isDeleted) => this.#replace(`${store}/${id}`, old, replacedAt, isDeleted),
      find: (id, time, current) => this.#find(store, `${store}/${id}`, time, current),
    }
  }

  seal(): void {
    this.generations.unshift(new ReplacedValues())
    this.#generation++
    this.#hasChanges = false
  }

  expireSealed(): void {
    this.generations = [this.generations[0]]
    this.#inherited = null
    this.#metadata.set(EXPIRED_KEY, this.#generation - 1)
    this.#recordDeletions()
  }

  #recordDeletions(): void {
    const count = this.generations.reduce((sum, { deletions }) => sum + deletions, 0)
    this.#metadata.set(DELETIONS_KEY, count)
  }

  #replace(key: string, old: Stored, replacedAt: number, isDeleted: boolean): RecordHeaders {
    const [current] = this.generations
    this.#hasChanges = true
    this.#thread.add(current, key, old, replacedAt, isDeleted)
    if (isDeleted) {
      current.deletions++
      this.#recordDeletions()
      this.#metadata.set(DELETED_AT_KEY, Math.max(replacedAt, this.#metadata.get(DELETED_AT_KEY) ?? -1))
    }
    return { [REPLACES_HEADER]: Buffer.from(`${this.#generation} ${old.timestamp}`) }
  }

  #find(store: string, key: string, time: number, current: Stored | null): Awaitable<Stored | null> {
    for (const values of this.generations) {
      const found = values.find(key, time)
      if (found !== undefined) return found
    }
    if (this.#inherited !== null && this.#mayBeInherited(key, time, current)) {
      const copy = current && { value: Buffer.from(current.value), timestamp: current.timestamp }
      return markHandled(this.#inherited.load().then(() => this.#find(store, key, time, copy)))
    }
    const hasRow = current !== null || this.generations.some((values) => values.has(key))
    if (!this.generations.some((values) => values.mayHaveLost(key, time, hasRow))) return current
    throw new StreamsError(
      'TABLE_HISTORY_LOST',
      `table "${store}" is ahead of the stream that joins it, and its value at the time of this record is lost, ` +
        'because its changelog was compacted or its replaced values exceed the memory limit. ' +
        `Set \`historyRetentionMs\` on the table, and run \`ottla streams rebuild ${this.#thread.applicationId}\``,
    )
  }

  #mayBeInherited(key: string, time: number, current: Stored | null): boolean {
    if (current !== null || time < this.#inherited!.deletedAt) return true
    // This task has deleted the row, and the value that it had inherited may be newer than the record too.
    return this.generations.some((values) => values.has(key))
  }

  /** The first pass finds the rows that have changed, so that the second need not hold the whole table. */
  async #load(predecessors: Predecessors, expired: number, deletedAt: number, into: ReplacedValues): Promise<void> {
    const keyOf = (store: string, { key }: RawRecord): string => `${store}/${key?.toString('latin1')}`
    const replacedTimeOf = ({ headers }: RawRecord): number | undefined => {
      const [generation = 0, timestamp] = headers[REPLACES_HEADER]?.toString().split(' ').map(Number) ?? []
      return generation > expired ? timestamp : undefined
    }
    const rows = new Map<string, Stored | null>()
    let deletions = 0
    await predecessors.read((store, record) => {
      if (replacedTimeOf(record) !== undefined) rows.set(keyOf(store, record), null)
    })
    await predecessors.read((store, record) => {
      const { value, timestamp } = record
      const key = keyOf(store, record)
      const old = rows.get(key)
      if (old === undefined) return
      rows.set(key, value && { value: Buffer.from(value), timestamp })
      const replacedTime = replacedTimeOf(record)
      if (replacedTime === undefined) return
      if (value === null) deletions++
      if (old?.timestamp === replacedTime) this.#thread.add(into, key, old, timestamp, value === null)
      else into.addGap(key, Math.max(timestamp, replacedTime))
    })
    // Compaction can remove a deleted row without a trace.
    if (deletions < into.deletions) into.addLoss(deletedAt, true)
    this.#inherited = null
  }
}
