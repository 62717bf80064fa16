// How the runs of a table and their manifest are stored in LMDB.
import { hash, randomBytes } from 'node:crypto'
import { assert, lowerBound } from '@ottla/base'
import type { Database, GetOptions } from 'lmdb'
import { BloomFilter, hashKey } from './bloom-filter.ts'
import { LOADING_TOPIC_ID } from './checkpoints.ts'
import { RunCursor } from './encoded-changes.ts'
import type { Checkpoint } from './state-table.ts'

/** Fits one page. A larger block needs consecutive free pages, for which a fragmented file has to grow. */
export const BLOCK_BYTES = 4064
/** The length of the digest that identifies a table in the keys of its blocks. */
const TABLE_ID_BYTES = 16

/** The sorted changes of one or more writes. Its blocks never change. */
export interface Run {
  /** Random, so that no process mistakes another run for one that it has indexed. */
  readonly id: string
  readonly rows: number
  readonly bytes: number
  /** The rows before this key have been merged or deleted. */
  readonly from: string
  /** True if it is being merged into the base. Such runs precede all others. */
  readonly isMerging: boolean
}

export interface Manifest {
  /** Describes the base with all runs applied. */
  readonly checkpoint: Checkpoint
  /** From the oldest to the newest. */
  readonly runs: readonly Run[]
}

/** The databases that all tables of a directory share. */
export interface Databases {
  /**
   * The checkpoint of each table's base. A table with runs looks like an incomplete load there, so that releases
   * without a version check rebuild it, instead of reading only its base.
   */
  readonly marks: Database<Checkpoint & { readonly manifest?: Manifest }, string>
  /** The key of a block consists of its table, its run and its last key. */
  readonly blocks: Database<Buffer, Buffer>
  /** In format version 1, the blocks of a write that may not have reached the base. */
  readonly journal: Database<Buffer, [table: string, sequence: number]>
}

interface CursorOptions extends GetOptions {
  /** Receives each block that fits, because allocating a buffer costs more than finding the block. */
  readonly buffer?: Buffer
}

interface RunIndex {
  /** The run's `from` when it was indexed. */
  readonly from: string
  /** The last key of each block. */
  readonly lastKeys: readonly string[]
  filter: BloomFilter | null
}

export function readManifest({ marks }: Databases, table: string): Manifest | null {
  const mark = marks.get(table)
  return mark === undefined ? null : (mark.manifest ?? { checkpoint: mark, runs: [] })
}

const bytesOf = (key: string): Buffer => Buffer.from(key, 'latin1')

/** The runs of one table. Call the methods that change them inside a transaction. */
export class TableRuns {
  readonly #databases: Databases
  readonly #table: string
  readonly #prefix: string
  /** While the table has runs, this key holds a number that changes with the manifest. */
  readonly #stampKey: Buffer
  #stamp: number | undefined
  #runs: readonly Run[] = []
  readonly #indexes = new Map<string, RunIndex>()

  constructor(databases: Databases, table: string) {
    this.#databases = databases
    this.#table = table
    this.#stampKey = hash('sha256', table, 'buffer').subarray(0, TABLE_ID_BYTES)
    this.#prefix = this.#stampKey.toString('latin1')
  }

  manifest(): Manifest | null {
    return readManifest(this.#databases, this.#table)
  }

  /** A cheap way to get the manifest's runs. Another process may change them between two turns of the event loop. */
  current(): readonly Run[] {
    const stamp = this.#databases.blocks.getBinaryFast(this.#stampKey)?.readDoubleBE()
    if (stamp !== this.#stamp) {
      this.#stamp = stamp
      this.#runs = this.manifest()?.runs ?? []
      for (const [id, { from }] of this.#indexes) {
        // `from` goes back if a transaction is aborted.
        if (!this.#runs.some((run) => run.id === id && run.from >= from)) this.#indexes.delete(id)
      }
    }
    return this.#runs
  }

  /** Replaces the manifest, and deletes the blocks that it no longer needs. */
  save(manifest: Manifest): void {
    const { marks, blocks } = this.#databases
    const { checkpoint, runs } = manifest
    if (runs.length === 0) {
      marks.putSync(this.#table, checkpoint)
      // This includes the runs of a manifest that an older release has overwritten.
      this.#deleteBlocks(this.#prefix, `${this.#prefix}\xff`)
      return
    }
    for (const old of this.current()) {
      const run = runs.find(({ id }) => id === old.id)
      if (run?.from === old.from) continue
      this.#deleteBlocks(this.#blockKey(old, ''), run ? this.#blockKey(run, run.from) : this.#endKey(old))
    }
    marks.putSync(this.#table, { topicId: LOADING_TOPIC_ID, offset: -1, savedAt: checkpoint.savedAt, manifest })
    const stamp = Buffer.allocUnsafe(8)
    stamp.writeDoubleBE(Math.random())
    blocks.putSync(this.#stampKey, stamp)
  }

  /** Stores sorted rows as a run, which a manifest must then name. Returns null if there are no rows. */
  create(rows: Iterable<RunCursor>): Run | null {
    const run = { id: randomBytes(8).toString('hex'), rows: 0, bytes: 0, from: '', isMerging: false }
    let block = Buffer.allocUnsafe(BLOCK_BYTES)
    let size = 0
    let lastKey = ''
    const flush = (): void => {
      this.#databases.blocks.putSync(bytesOf(this.#blockKey(run, lastKey)), block.subarray(0, size))
      run.bytes += size
      size = 0
    }
    for (const row of rows) {
      if (size > 0 && size + row.size > BLOCK_BYTES) flush()
      if (row.size > block.length) block = Buffer.allocUnsafe(row.size)
      size = row.copy(block, size)
      lastKey = row.key
      run.rows++
    }
    if (run.rows === 0) return null
    flush()
    return run
  }

  /** Reads a current run from a key on. A cursor that outlives this turn of the event loop needs a transaction. */
  cursor(run: Run, from: string, options: CursorOptions = {}): RunCursor {
    const start = from > run.from ? from : run.from
    return new RunCursor(this.#blocks(run, this.lastKeys(run), start, options), start)
  }

  *#blocks(run: Run, lastKeys: readonly string[], from: string, options: CursorOptions): Generator<Buffer, undefined> {
    // The declarations of lmdb omit the options.
    const blocks: { getBinaryFast(key: Buffer, options: GetOptions): Uint8Array | undefined } = this.#databases.blocks
    for (let index = lowerBound(lastKeys, from); index < lastKeys.length; index++) {
      const shared = blocks.getBinaryFast(bytesOf(this.#blockKey(run, lastKeys[index]!)), options)
      assert(shared !== undefined, 'the blocks of a run exist')
      // lmdb reuses this buffer, and only overrides its `length`.
      const { length } = shared
      const { buffer } = options
      const block = buffer && length <= buffer.length ? buffer.subarray(0, length) : Buffer.allocUnsafeSlow(length)
      block.set(shared.subarray(0, length))
      yield block
    }
  }

  /** Returns the last key of each block of a current run. */
  lastKeys(run: Run): readonly string[] {
    return this.#index(run).lastKeys
  }

  /** The first call for a run reads all of it. */
  filter(run: Run): BloomFilter {
    const index = this.#index(run)
    if (index.filter === null) {
      const filter = new BloomFilter(run.rows)
      for (const cursor = this.cursor(run, ''); cursor.next();) filter.add(hashKey(cursor.key))
      index.filter = filter
    }
    return index.filter
  }

  #index(run: Run): RunIndex {
    return this.#indexes.getOrInsertComputed(run.id, () => {
      const start = bytesOf(this.#blockKey(run, ''))
      const keys = this.#databases.blocks.getKeys({ start, end: bytesOf(this.#endKey(run)) })
      return { from: run.from, lastKeys: Array.from(keys, (key) => key.toString('latin1', start.length)), filter: null }
    })
  }

  hasJournal(): boolean {
    return this.#databases.journal.getKeysCount(this.#journalRange()) > 0
  }

  /** Removes the table's journal, and returns its blocks. */
  takeJournal(): Buffer[] {
    const { journal } = this.#databases
    const entries = Array.from(journal.getRange(this.#journalRange()))
    for (const { key } of entries) journal.removeSync(key)
    return entries.map(({ value }) => value)
  }

  #journalRange(): { start: [string, number]; end: [string, number] } {
    return { start: [this.#table, 0], end: [this.#table, Number.MAX_SAFE_INTEGER] }
  }

  #blockKey({ id }: Run, lastKey: string): string {
    return `${this.#prefix}${id}\0${lastKey}`
  }

  #endKey({ id }: Run): string {
    return `${this.#prefix}${id}\x01`
  }

  #deleteBlocks(start: string, end: string): void {
    deleteRange(this.#databases.blocks, { start: bytesOf(start), end: bytesOf(end) })
  }
}

export function deleteRange(db: Database<Buffer, Buffer>, range: { start?: Buffer; end: Buffer }): void {
  // The cursor must be closed before the rows change.
  for (const key of Array.from(db.getKeys(range))) db.removeSync(key)
}
