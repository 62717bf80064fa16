import { assert } from '@ottla/base'
import type { Database } from 'lmdb'
import { mergeRuns, RunCursor } from './encoded-changes.ts'
import { firstToCombine, MAX_RUNS, MERGE_AMPLIFICATION, type MergeLimits } from './merge-policy.ts'
import type { Checkpoint } from './state-table.ts'
import { deleteRange, type Run, type TableRuns } from './table-runs.ts'

const APPEND_OPTIONS = { append: true }
/** The cost of a merge is estimated from this many samples of consecutive rows. */
const SAMPLES = 16
const ROWS_PER_SAMPLE = 32

interface TreeStats {
  readonly entryCount: number
  readonly treeLeafPageCount: number
  readonly pageSize: number
}

/**
 * Changes a table, which consists of a B-tree, the base, and runs of newer changes. The base rewrites a page to change
 * one row, so changes wait in runs until enough of them share each page. All changes need an open transaction.
 */
export class TableWriter {
  readonly #base: Database<Buffer, Buffer>
  readonly #runs: TableRuns
  readonly #limits: MergeLimits

  constructor(base: Database<Buffer, Buffer>, runs: TableRuns, limits: MergeLimits) {
    this.#base = base
    this.#runs = runs
    this.#limits = limits
  }

  checkpoint(): Checkpoint | null {
    return this.#runs.manifest()?.checkpoint ?? null
  }

  hasUnmergedChanges(): boolean {
    return (this.#runs.manifest()?.runs.length ?? 0) > 0 || this.#runs.hasJournal()
  }

  /** Turns a journal of format version 1 into a run. The checkpoint already includes it. */
  adoptJournal(): void {
    const blocks = this.#runs.takeJournal()
    if (blocks.length > 0) this.add(blocks, this.checkpoint()!)
  }

  /** Deletes all rows. */
  clear(checkpoint: Checkpoint): void {
    // The checkpoint comes first, because LMDB also commits a transaction that throws.
    this.#runs.save({ checkpoint, runs: [] })
    this.#runs.takeJournal()
    this.#base.clearSync()
  }

  deleteBefore(key: string): void {
    deleteRange(this.#base, { end: Buffer.from(key, 'latin1') })
    const runs = this.#runs.current()
    if (runs.length > 0) this.#saveRuns(runs.map((run) => advance(run, key)))
  }

  /** Adds the encoded changes that lead to a checkpoint. With `isInPlace`, a table without runs does not get one. */
  add(blocks: readonly Buffer[], checkpoint: Checkpoint, isInPlace = false): void {
    const runs = this.#runs.current()
    if (isInPlace && runs.length === 0) {
      for (const change = new RunCursor(blocks); change.next();) this.#apply(change)
      this.#runs.save({ checkpoint, runs })
      return
    }
    const first = firstToCombine(
      runs,
      blocks.reduce((sum, { length }) => sum + length, 0),
    )
    const run = this.#runs.create(mergeRuns([...this.#cursors(runs.slice(first), ''), new RunCursor(blocks)]))
    this.#runs.save({ checkpoint, runs: runs.slice(0, first).concat(run ?? []) })
  }

  /**
   * Moves up to `limit` rows from the runs into the base, and returns their number. Unless `isForced`, runs stay until
   * their merge is cheap enough.
   */
  merge(limit: number, isForced: boolean): number {
    let count = 0
    while (count < limit) {
      let runs = this.#runs.current()
      if (runs.length === 0) break
      if (!runs[0]!.isMerging) {
        if (!isForced && !this.#isMergeDue(runs)) break
        runs = runs.map((run) => ({ ...run, isMerging: true }))
      }
      const changes = mergeRuns(
        this.#cursors(
          runs.filter(({ isMerging }) => isMerging),
          '',
        ),
      )
      let change = changes.next().value
      for (; change !== undefined && count < limit; change = changes.next().value, count++) this.#apply(change)
      const next = change?.key
      this.#saveRuns(runs.flatMap((run) => (!run.isMerging ? run : next === undefined ? [] : advance(run, next))))
    }
    return count
  }

  /** Appends about `maxBytes` of sorted rows to a cleared table. Returns true if it is then at the checkpoint. */
  load(rows: Iterator<RunCursor, undefined>, maxBytes: number, checkpoint: Checkpoint): boolean {
    for (let bytes = 0; bytes < maxBytes;) {
      const row = rows.next().value
      if (row === undefined) {
        this.#runs.save({ checkpoint, runs: [] })
        return true
      }
      const value = row.value()
      if (value === null) continue
      assert(this.#base.putSync(row.keyBytes(), value, APPEND_OPTIONS), 'the rows of a load are sorted')
      bytes += row.size
    }
    return false
  }

  #apply(change: RunCursor): void {
    const value = change.value()
    if (value === null) this.#base.removeSync(change.keyBytes())
    else this.#base.putSync(change.keyBytes(), value)
  }

  #saveRuns(runs: readonly Run[]): void {
    this.#runs.save({ checkpoint: this.checkpoint()!, runs })
  }

  #cursors(runs: readonly Run[], from: string): RunCursor[] {
    return runs.map((run) => this.#runs.cursor(run, from))
  }

  /** The sizes alone would overestimate the cost for windows and joins, whose changes are close together. */
  #isMergeDue(runs: readonly Run[]): boolean {
    const stats = this.#base.getStats() as TreeStats
    const runBytes = runs.reduce((sum, { bytes }) => sum + bytes, 0)
    const affordablePages = (runBytes * MERGE_AMPLIFICATION + this.#limits.cheapMergeBytes) / stats.pageSize
    if (runs.length >= MAX_RUNS || stats.treeLeafPageCount <= affordablePages) return true

    const rowsPerPage = stats.entryCount / stats.treeLeafPageCount
    const starts = runs.flatMap((run) => ['', ...this.#runs.lastKeys(run).slice(0, -1)]).sort()
    let [pages, bytes] = [0, 0]
    for (let sample = 0; sample < SAMPLES; sample++) {
      const from = starts[Math.floor(((sample + 0.5) * starts.length) / SAMPLES)]!
      const keys: string[] = []
      for (const row of mergeRuns(this.#cursors(runs, from)).take(ROWS_PER_SAMPLE)) {
        keys.push(row.key)
        bytes += row.size
      }
      if (keys.length === 0) continue
      // No row rewrites more than one page.
      pages += this.#countRows(keys[0]!, keys.at(-1)!, Math.ceil(keys.length * rowsPerPage)) / rowsPerPage
    }
    return pages * runBytes <= affordablePages * bytes
  }

  /** Counts the rows of the base in `[from, to)`, up to `limit`. */
  #countRows(from: string, to: string, limit: number): number {
    const range = { start: Buffer.from(from, 'latin1'), end: Buffer.from(to, 'latin1') }
    // `getKeysCount` ignores limits.
    const [excess] = this.#base.getKeys({ ...range, offset: limit, limit: 1 })
    return excess === undefined ? this.#base.getKeysCount(range) : limit
  }
}

function advance(run: Run, from: string): Run {
  return from > run.from ? { ...run, from } : run
}
