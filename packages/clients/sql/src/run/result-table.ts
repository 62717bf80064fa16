import { compareValues } from '../functions/comparisons.ts'
import type { Order, Select } from '../language/syntax.ts'
import type { JsonObject, Result } from '../plan/row.ts'
import { sizeOf } from './size.ts'

/** Long-running queries evict their oldest windows beyond this limit. */
const MAX_WINDOWS = 100_000

/** The current results of all groups. */
export class ResultTable {
  readonly #select: Select
  readonly #results = new Map<string, Result>()
  readonly #isMeasured: boolean
  #appended = 0
  #hasEvicted = false
  /** The estimated memory use. Stays 0 unless `isMeasured` is set. */
  bytes = 0

  constructor(select: Select, isMeasured = false) {
    this.#isMeasured = isMeasured
    this.#select = select
  }

  get size(): number {
    return this.#results.size
  }

  /** Returns the row to show for this change. null if nothing has changed. */
  change(key: string, result: Result): JsonObject | null {
    const old = this.#results.get(key)
    if (result.row === null) {
      this.#set(key, null)
      return old === undefined ? null : { ...old.row, _deleted: true }
    }
    this.#set(key, result)
    return result.row
  }

  /** Appends ungrouped rows and returns them. With a limit, only the top rows are retained. */
  append(results: readonly Result[]): JsonObject[] {
    for (const result of results) this.#set(String(this.#appended++), result)
    const { orderBy, limit } = this.#select
    if (limit !== null && this.#results.size > 2 * limit) {
      const sorted = [...this.#results].sort(([, result], [, other]) => compare(orderBy, result, other))
      for (const [key] of sorted.slice(limit)) this.#set(key, null)
    }
    return results.map(({ row }) => row!)
  }

  /** Reports the first eviction, for callers that show the whole table. */
  evictOldWindows(onProblem: ((message: string) => void) | null): void {
    if (this.#select.window === null) return
    for (const key of this.#results.keys()) {
      if (this.#results.size <= MAX_WINDOWS) return
      if (!this.#hasEvicted) onProblem?.(`the live table shows only the newest ${MAX_WINDOWS} windows`)
      this.#hasEvicted = true
      this.#set(key, null)
    }
  }

  #set(key: string, result: Result | null): void {
    if (this.#isMeasured) {
      const old = this.#results.get(key)
      this.bytes += (result === null ? 0 : sizeOf([key, result])) - (old === undefined ? 0 : sizeOf([key, old]))
    }
    if (result === null) this.#results.delete(key)
    else this.#results.set(key, result)
  }

  /** All rows in their order, up to the limit of the query. */
  rows(): JsonObject[] {
    const { orderBy, limit } = this.#select
    const results = [...this.#results.values()]
    if (orderBy.length > 0) results.sort((left, right) => compare(orderBy, left, right))
    return results.slice(0, limit ?? undefined).map(({ row }) => row!)
  }

  /** All rows, by the end of their window, because an active session may have started long ago. */
  rowsByWindow(): JsonObject[] {
    const endOf = ({ window }: Result): number => window?.end ?? 0
    return [...this.#results.values()].sort((left, right) => endOf(left) - endOf(right)).map(({ row }) => row!)
  }
}

/** Nulls come last. */
function compare(orderBy: readonly Order[], first: Result, second: Result): number {
  for (const [index, { isDescending }] of orderBy.entries()) {
    const left = first.order[index]!
    const right = second.order[index]!
    if (left === null || right === null) {
      if (left !== right) return left === null ? 1 : -1
      continue
    }
    const found = compareValues(left, right)
    if (found !== 0) return isDescending ? -found : found
  }
  return 0
}
