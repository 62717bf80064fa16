import type { Database, RootDatabase } from 'lmdb'
import { type Change, decodeChanges, encodedSize, writeChange } from './encoded-changes.ts'
import type { Database as Rows } from './stored-rows.ts'

/** The most rows that one transaction should change in place. */
export const MAX_TRANSACTION_ROWS = 5000
/** A larger entry needs consecutive free pages, for which a fragmented file has to grow. */
const ENTRY_BYTES = 4000

/**
 * A redo log for large writes. An LMDB transaction takes time quadratic in the pages that it reuses, and blocks the
 * event loop meanwhile. So a large write commits its changes here, together with its checkpoint, and small transactions
 * then move them into the table. A checkpoint describes its table with the journal applied.
 */
export class Journal {
  readonly #root: RootDatabase<Buffer, Buffer>
  readonly #entries: Database<Buffer, [table: string, sequence: number]>

  constructor(root: RootDatabase<Buffer, Buffer>) {
    this.#root = root
    this.#entries = root.openDB({ name: 'journal', encoding: 'binary', keyEncoding: 'ordered-binary' })
  }

  /** Call inside a transaction, when the table has no entries. */
  append(table: string, changes: readonly Change[]): void {
    for (let start = 0, end = 0; start < changes.length; start = end) {
      let size = encodedSize(changes[end++]!)
      while (end < changes.length && size + encodedSize(changes[end]!) <= ENTRY_BYTES) {
        size += encodedSize(changes[end++]!)
      }
      const entry = Buffer.allocUnsafe(size)
      for (let index = start, at = 0; index < end; index++) at = writeChange(entry, at, changes[index]!)
      this.#entries.putSync([table, start], entry)
    }
  }

  /** Moves a table's changes into its rows, and stops after about `limit`. Call inside a transaction. */
  apply(table: string, rows: Rows, limit: number = Infinity): void {
    for (let count = 0; count < limit;) {
      const first = this.#firstKey(table)
      if (first === undefined) return
      for (const [key, value] of decodeChanges(this.#entries.get(first)!)) {
        if (value === null) rows.removeSync(key)
        else rows.putSync(key, value)
        count++
      }
      this.#entries.removeSync(first)
    }
  }

  /** Applies all of a table's changes in small transactions. Several processes may do so at once. */
  async drain(table: string, rows: Rows): Promise<void> {
    while (this.#firstKey(table) !== undefined) {
      await this.#root.transaction(() => this.apply(table, rows, MAX_TRANSACTION_ROWS))
    }
  }

  #firstKey(table: string): [string, number] | undefined {
    const [key] = this.#entries.getKeys({ start: [table, 0], end: [table, Number.MAX_SAFE_INTEGER], limit: 1 })
    return key
  }
}
