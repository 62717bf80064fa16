import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Database as Lmdb } from 'lmdb'
import { hashKey } from './bloom-filter.ts'
import { mergeRuns, type RunCursor } from './encoded-changes.ts'
import type { Database, StoredRow } from './stored-rows.ts'
import { BLOCK_BYTES, type TableRuns } from './table-runs.ts'

/** `get` is synchronous, so all tables can share one buffer. */
const getOptions = { buffer: Buffer.allocUnsafeSlow(BLOCK_BYTES) }
/** The block buffers of ranges that have ended. */
const spareBuffers: Buffer[] = []

/** Reads a table's base with its runs applied. */
export class TableReader implements Database {
  readonly #base: Lmdb<Buffer, Buffer>
  readonly #runs: TableRuns

  constructor(base: Lmdb<Buffer, Buffer>, runs: TableRuns) {
    this.#base = base
    this.#runs = runs
  }

  /** Otherwise the first read would build all indexes at once. */
  async buildIndexes(): Promise<void> {
    for (let index = 0; index < this.#runs.current().length; index++) {
      this.#runs.filter(this.#runs.current()[index]!)
      await nextTurn()
    }
  }

  get(keyBytes: Buffer): Buffer | undefined {
    const runs = this.#runs.current()
    if (runs.length > 0) {
      const key = keyBytes.toString('latin1')
      const hash = hashKey(key)
      for (let index = runs.length - 1; index >= 0; index--) {
        const run = runs[index]!
        if (key < run.from || !this.#runs.filter(run).mayHave(hash)) continue
        const cursor = this.#runs.cursor(run, key, getOptions)
        if (cursor.next() && cursor.key === key) return copyValue(cursor)
      }
    }
    return this.#base.get(keyBytes)
  }

  getRange(range: { start: Buffer; end: Buffer }): Iterable<StoredRow> {
    return this.#runs.current().length === 0 ? this.#base.getRange(range) : this.#mergedRange(range)
  }

  *#mergedRange(range: { start: Buffer; end: Buffer }): Generator<StoredRow, undefined> {
    const runs = this.#runs.current()
    const buffers = runs.map(() => spareBuffers.pop() ?? Buffer.allocUnsafeSlow(BLOCK_BYTES))
    // The caller may pause while a merge deletes blocks. The base's cursor holds the same snapshot.
    const transaction = this.#base.useReadTransaction()
    try {
      const [start, end] = [range.start.toString('latin1'), range.end.toString('latin1')]
      const changes = mergeRuns(
        runs.map((run, index) => this.#runs.cursor(run, start, { transaction, buffer: buffers[index]! })),
      )
      let change = changes.next().value
      for (const row of this.#base.getRange(range)) {
        const key = row.key.toString('latin1')
        for (; change !== undefined && change.key < key; change = changes.next().value) yield* rowsOf(change)
        if (change?.key !== key) yield row
      }
      for (; change !== undefined && change.key < end; change = changes.next().value) yield* rowsOf(change)
    } finally {
      transaction.done()
      for (const buffer of buffers) spareBuffers.push(buffer)
    }
  }

  lastKey(limit: Buffer): Buffer | undefined {
    if (this.#runs.current().length > 0) return limit
    // A reverse scan ends at the key 0x00, which lmdb excludes by default.
    const [key] = this.#base.getKeys({ start: limit, inclusiveEnd: true, reverse: true, limit: 1 })
    return key
  }
}

/** Returns undefined if the key is deleted. A view, or a copy in Node's pool, would keep far more in memory. */
function copyValue(change: RunCursor): Buffer | undefined {
  const value = change.value()
  if (value === null) return undefined
  const copy = Buffer.allocUnsafeSlow(value.length)
  copy.set(value)
  return copy
}

function rowsOf(change: RunCursor): StoredRow[] {
  const value = copyValue(change)
  return value === undefined ? [] : [{ key: Buffer.from(change.key, 'latin1'), value }]
}
