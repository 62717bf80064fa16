import { assert, retainable, SortedMap } from '@ottla/base'
import { type Database, lastIdBefore, type Row, readRow, readRows, TIME_SIZE, type Value } from './stored-rows.ts'

/** The changelog position up to which a table is complete. */
export interface Checkpoint {
  readonly topicId: string
  /** The next record of the changelog. */
  readonly offset: number
  /** The epoch of the changelog's leader when `offset` was reached. It reveals a later truncation. */
  readonly leaderEpoch?: number
  /** In ms since the epoch. */
  readonly savedAt: number
  /** Identifies the store's key encoding. */
  readonly layout?: string | undefined
}

export interface TableChanges {
  /** True if all keys were deleted first. */
  readonly isCleared: boolean
  /** The keys before this one are deleted. */
  readonly floor: string
  /** null: the key is deleted. */
  readonly values: ReadonlyMap<string, Value | null>
}

/** The estimated memory overhead of a change, excluding its key and value. */
const CHANGE_OVERHEAD_BYTES = 200
/** Stores keep their counters under this prefix, after all rows that are ordered by time. */
const METADATA_PREFIX = '\xff'

/** A sorted key-value table with latin1 keys. Changes are buffered in memory until `StateDir.write`. */
export class StateTable {
  readonly name: string
  /** The checkpoint when the table was opened. null: nothing was written yet. */
  readonly checkpoint: Checkpoint | null
  /** The estimated memory of the changes since the last write began. */
  changedBytes = 0
  /** The size of all updates, including repeated ones of a key, since the owner last reset it. */
  updatedBytes = 0
  /** True from `StateDir.beginLoad` until `endLoad`. */
  isLoading = false
  readonly #db: Database
  /** null: the key is deleted. */
  #changes = new SortedMap<Value | null>()
  #isCleared = false
  /** The rows on disk before this key are deleted with the next write. */
  #floor = ''
  /** No row on disk lies between this key and the metadata. null until the first read after a write. */
  #lastStoredId: string | null = null

  constructor(name: string, db: Database, checkpoint: Checkpoint | null) {
    this.name = name
    this.#db = db
    this.checkpoint = checkpoint
  }

  get hasChanges(): boolean {
    return this.#isCleared || this.#changes.size > 0
  }

  get(id: string): Value | null {
    assert(!this.isLoading, 'a table cannot be read while it is loaded')
    const changed = this.#changes.get(id)
    if (changed !== undefined) return changed
    return this.#isCleared || id < this.#floor || this.#isPastStored(id, id) ? null : readRow(this.#db, id)
  }

  /** `value` null deletes the key. */
  set(id: string, value: Buffer | null, timestamp: number): void {
    const previous = this.#changes.get(id)
    const length = value?.length ?? 0
    this.#changes.set(id, value === null ? null : { value: retainable(value), timestamp })
    this.updatedBytes += id.length + TIME_SIZE + length
    if (previous === undefined) this.changedBytes += CHANGE_OVERHEAD_BYTES + id.length + length
    else this.changedBytes += length - (previous?.value.length ?? 0)
  }

  clear(): void {
    this.#changes = new SortedMap()
    this.#isCleared = true
    this.#floor = ''
  }

  /** Deletes all keys before `id`, which must be short enough to be stored unhashed. */
  deleteBefore(id: string): void {
    this.#changes.deleteBefore(id)
    if (id > this.#floor) this.#floor = id
  }

  /** Returns the rows in `[from, to)`, in the order of their keys. The table may change meanwhile. */
  *range(from: string, to: string): Generator<Row, undefined> {
    assert(!this.isLoading, 'a table cannot be read while it is loaded')
    const changes = this.#changes
    const changed = changes.keys(from, to)
    let id = changed.next().value
    const start = from < this.#floor ? this.#floor : from
    for (const row of this.#isCleared || start >= to || this.#isPastStored(start, to)
      ? []
      : readRows(this.#db, start, to)) {
      for (; id !== undefined && id < row.id; id = changed.next().value) {
        const value = changes.get(id)
        if (value) yield { id, value: value.value, timestamp: value.timestamp }
      }
      if (id !== row.id && changes.get(row.id) !== null) yield row
    }
    for (; id !== undefined; id = changed.next().value) {
      const value = changes.get(id)
      if (value) yield { id, value: value.value, timestamp: value.timestamp }
    }
  }

  /** Windows and joins mostly read their newest segment, which needs no disk access until it has been written. */
  #isPastStored(from: string, to: string): boolean {
    this.#lastStoredId ??= lastIdBefore(this.#db, METADATA_PREFIX)
    return from > this.#lastStoredId && to < METADATA_PREFIX
  }

  /** Returns the changes that are not written yet. */
  changes(): TableChanges {
    this.changedBytes = 0
    return { isCleared: this.#isCleared, floor: this.#floor, values: new Map(this.#changes.entries()) }
  }

  /** Returns the changes that are not written yet, and forgets them. */
  takeChanges(): Iterable<[string, Value | null]> {
    const changes = this.#changes
    this.#changes = new SortedMap()
    this.changedBytes = 0
    return changes.entries()
  }

  /** Drops buffered changes that are now persisted or superseded. */
  written({ isCleared, floor, values }: TableChanges): void {
    const later = new SortedMap<Value | null>()
    for (const [id, value] of this.#changes.entries()) {
      if (values.get(id) !== value) later.set(id, value)
    }
    this.#changes = later
    this.#lastStoredId = null
    if (isCleared) this.#isCleared = false
    if (floor === this.#floor) this.#floor = ''
  }
}
