import { realpathSync } from 'node:fs'
import { basename } from 'node:path'
import { threadId } from 'node:worker_threads'
import { heapLimitBytes } from '@ottla/io-node'
import { type Database, open, type RootDatabase } from 'lmdb'
import { isSuperseded, type TableCheckpoint } from './checkpoints.ts'
import { encodeChanges } from './encoded-changes.ts'
import { loadTable } from './load-table.ts'
import { DEFAULT_LIMITS, type MergeLimits } from './merge-policy.ts'
import { SortedRuns } from './sorted-runs.ts'
import { type Checkpoint, StateTable } from './state-table.ts'
import { TableReader } from './table-reader.ts'
import { type Databases, readManifest, TableRuns } from './table-runs.ts'
import { TableWriter } from './table-writer.ts'

/** Covers the encoding of all tables and checkpoints in a directory. Version 1 has a journal instead of runs. */
const FORMAT_VERSION = 2
/** LMDB reserves memory for each possible table. */
const MAX_TABLES = 2000
const BINARY_ENCODING = { encoding: 'binary', keyEncoding: 'binary' } as const

/** A write merges this many rows for each one that it adds, so that a merge outpaces the updates. */
const MERGE_PACE = 1.5

const MAX_BUFFER_BYTES = 64 * 1024 * 1024
/** Writing a buffer temporarily takes several times its size. */
const MAX_TOTAL_BUFFER_BYTES = heapLimitBytes() / 12

/** The directories that share this thread's heap. */
const openDirs = new Set<StateDir>()

/** The process ids in use by this thread. */
const idsInUse = new Set<string>()

/** The thread that uses an id. */
interface Owner {
  readonly pid: number
  readonly threadId: number
  /** The format that its release reads. Absent before version 2. */
  readonly formatVersion?: number
}

function isAlive({ pid, threadId: thread }: Owner): boolean {
  // A restarted container reuses its PID. Each thread then reclaims its previous id.
  if (pid === process.pid) return thread !== threadId
  try {
    return process.kill(pid, 0)
  } catch (error) {
    // Another user may own the process.
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** On a case-insensitive file system, applications whose ids differ only in case would share their tables. */
function refuseCaseCollision(path: string): void {
  let stored: string
  try {
    // Only the native variant returns the spelling on disk.
    stored = basename(realpathSync.native(path))
  } catch {
    // Some virtual drives on Windows cannot resolve paths, but can hold a database.
    return
  }
  const expected = basename(path)
  if (stored !== expected && stored.toLowerCase() === expected.toLowerCase()) {
    throw new Error(`it belongs to the application "${stored}", because the file system is case-insensitive`)
  }
}

/** Records the version in a new or older directory. Throws if the directory has a newer one. */
function checkFormatVersion(root: RootDatabase<Buffer, Buffer>): void {
  const format = root.openDB<number, string>({ name: 'format', encoding: 'json' })
  const version = root.transactionSync(() => {
    if ((format.get('version') ?? 1) === 1) format.putSync('version', FORMAT_VERSION)
    return format.get('version')
  })
  if (version !== FORMAT_VERSION) {
    throw new Error(`it has format version ${version}, but this release of Ottla reads only up to ${FORMAT_VERSION}`)
  }
}

/** The tables of one application. */
export class StateDir {
  readonly #root: RootDatabase<Buffer, Buffer>
  readonly #databases: Databases
  readonly #limits: MergeLimits
  /** The owner of each Streams process id. */
  readonly #processes: Database<Owner, string>
  readonly #claimedProcessIds: string[] = []
  readonly #stored = new WeakMap<StateTable, { readonly reader: TableReader; readonly writer: TableWriter }>()
  readonly #path: string
  /** The spilled rows of tables that are being bulk loaded. */
  readonly #runs = new Map<StateTable, SortedRuns>()
  /** null after a write. */
  #databaseBytes: number | null = null

  constructor(path: string, limits: MergeLimits = DEFAULT_LIMITS) {
    this.#limits = limits
    this.#path = path
    let root: RootDatabase<Buffer, Buffer> | undefined
    try {
      root = open({ path, maxDbs: MAX_TABLES, ...BINARY_ENCODING })
      // Checked after opening, because two applications may race to create the directory.
      refuseCaseCollision(path)
      checkFormatVersion(root)
    } catch (cause) {
      void root?.close()
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new Error(`cannot use "${path}" as the state directory: ${reason}. Choose another directory`, { cause })
    }
    this.#root = root
    this.#databases = {
      marks: root.openDB({ name: 'marks', encoding: 'json' }),
      blocks: root.openDB({ name: 'runs', ...BINARY_ENCODING }),
      journal: root.openDB({ name: 'journal', encoding: 'binary', keyEncoding: 'ordered-binary' }),
    }
    this.#processes = this.#root.openDB<Owner, string>({ name: 'threads', encoding: 'json' })
    openDirs.add(this)
  }

  /** The `changedBytes` that all tables together may reach before they should be written. */
  get maxChangedBytes(): number {
    return Math.min(MAX_BUFFER_BYTES, MAX_TOTAL_BUFFER_BYTES / openDirs.size)
  }

  /** The size of the database at this instance's last write, plus the temporary files of its bulk loads. */
  get diskBytes(): number {
    if (openDirs.has(this) && (this.#databaseBytes === null || this.#runs.size > 0)) {
      const { lastPageNumber, pageSize } = this.#root.getStats() as { lastPageNumber: number; pageSize: number }
      this.#databaseBytes = (lastPageNumber + 1) * pageSize
    }
    return [...this.#runs.values()].reduce((sum, runs) => sum + runs.fileBytes, this.#databaseBytes ?? 0)
  }

  get #isSmall(): boolean {
    return this.diskBytes <= this.#limits.smallDirBytes
  }

  /** Opens a table, or creates it. Await `recover` before reading it. */
  table(name: string): StateTable {
    const base = this.#root.openDB({ name, ...BINARY_ENCODING })
    // Readers do not see the open transaction, so they cannot share the writer's indexes.
    const reader = new TableReader(base, new TableRuns(this.#databases, name))
    const writer = new TableWriter(base, new TableRuns(this.#databases, name), this.#limits)
    const table = new StateTable(name, reader, this.checkpointOf(name))
    this.#stored.set(table, { reader, writer })
    return table
  }

  /** Makes a table readable after a crash, and indexes its runs without blocking the event loop for long. */
  async recover(table: StateTable): Promise<void> {
    const { reader, writer } = this.#stored.get(table)!
    if (writer.hasUnmergedChanges()) {
      await this.#commit(() => {
        writer.adoptJournal()
        return new Map([[writer, 0]])
      })
    }
    await reader.buildIndexes()
  }

  /** Returns the checkpoint of a table on disk, or null if nothing was written yet. */
  checkpointOf(name: string): Checkpoint | null {
    return readManifest(this.#databases, name)?.checkpoint ?? null
  }

  /**
   * Persists the tables' changes and checkpoints. Resolves to the tables for which another process had written newer
   * state, which they now hold.
   */
  async write(tables: readonly TableCheckpoint[]): Promise<StateTable[]> {
    // Snapshot the changes now, so that they match the checkpoints even if the tables change before the transaction.
    const batches = tables.flatMap(({ table, checkpoint }) =>
      table.isLoading ? [] : { table, checkpoint, batch: table.changes() },
    )
    for (const { table } of tables) {
      if (table.isLoading) await this.#spill(table)
    }
    if (batches.length === 0) return []
    const superseded: StateTable[] = []
    const rowCount = batches.reduce((sum, { batch }) => sum + batch.values.size, 0)
    const isInPlace = this.#isSmall && rowCount <= this.#limits.transactionRows
    await this.#commit(() => {
      const addedRows = new Map<TableWriter, number>()
      for (const { table, checkpoint, batch } of batches) {
        const { writer } = this.#stored.get(table)!
        writer.adoptJournal()
        addedRows.set(writer, batch.values.size)
        if (isSuperseded({ table, checkpoint }, batch.isCleared, writer.checkpoint())) {
          superseded.push(table)
          continue
        }
        if (batch.isCleared) writer.clear(checkpoint)
        else if (batch.floor !== '') writer.deleteBefore(batch.floor)
        writer.add([encodeChanges(batch.values)], checkpoint, isInPlace)
      }
      return addedRows
    })
    for (const { table, batch } of batches) table.written(batch)
    return superseded
  }

  /**
   * Runs `change` in a transaction. It returns the rows that it has added to each table, which then merges a
   * proportional share of its runs. The first rows are merged in the same transaction, and the rest in further ones.
   */
  async #commit(change: () => ReadonlyMap<TableWriter, number>): Promise<void> {
    const { transactionRows } = this.#limits
    const isSmall = this.#isSmall
    const rowsToMerge = new Map<TableWriter, number>()
    const merge = (maxRows: number, isForced: boolean): void => {
      let room = maxRows
      for (const [writer, rows] of rowsToMerge) {
        const limit = isForced ? room : Math.min(rows, room)
        const merged = writer.merge(limit, isForced)
        if (merged < limit || (!isForced && merged === rows)) rowsToMerge.delete(writer)
        else rowsToMerge.set(writer, rows - merged)
        room -= merged
        if (room === 0) return
      }
    }
    // Unlike other transactions, a child transaction is aborted if it throws.
    await this.#root.childTransaction(() => {
      for (const [writer, rows] of change()) {
        rowsToMerge.set(writer, Math.max(transactionRows, Math.ceil(rows * MERGE_PACE)))
      }
      if (this.#isSharedWithOlderRelease()) merge(Number.POSITIVE_INFINITY, true)
      else merge(transactionRows, isSmall)
    })
    while (rowsToMerge.size > 0) await this.#root.childTransaction(() => merge(transactionRows, isSmall))
    this.#databaseBytes = null
  }

  /** During a rolling upgrade, such a process has passed the version check, and would not see the rows of runs. */
  #isSharedWithOlderRelease(): boolean {
    const owners = Array.from(this.#processes.getRange(), ({ value }) => value)
    const pids = owners.flatMap(({ pid, formatVersion }) => (formatVersion || pid === process.pid ? [] : pid))
    if (pids.length === 0) return false
    // PIDs are reused, so ask LMDB who has the directory open. Each line of its list begins with a PID.
    this.#root.readerCheck()
    const readers = this.#root.readerList().split('\n')
    return readers.some((line) => pids.includes(Number.parseInt(line, 10)))
  }

  /**
   * Clears a table and starts a bulk load. It is unreadable until `endLoad`, and `write` spills its changes to a
   * temporary file. LMDB copies a page for each random insert, but appends sorted rows quickly.
   */
  beginLoad(table: StateTable): void {
    table.clear()
    table.isLoading = true
  }

  /**
   * Finishes a bulk load. If rows were spilled, they are now on disk with this checkpoint, unless another process is
   * ahead.
   */
  async endLoad({ table, checkpoint }: TableCheckpoint): Promise<void> {
    if (this.#runs.has(table)) {
      const runs = await this.#spill(table)
      await runs.written()
      await loadTable(this.#root, this.#stored.get(table)!.writer, { table, checkpoint }, runs)
      await this.recover(table)
      table.written({ isCleared: true, floor: '', values: new Map() })
    }
    table.isLoading = false
    this.dropLoad(table)
  }

  /** Deletes the temporary file of a load that has failed. */
  dropLoad(table: StateTable): void {
    this.#runs.get(table)?.close()
    this.#runs.delete(table)
    this.#databaseBytes = null
  }

  async #spill(table: StateTable): Promise<SortedRuns> {
    const runs = this.#runs.get(table) ?? (await SortedRuns.open(this.#path))
    this.#runs.set(table, runs)
    await runs.add(table.takeChanges())
    return runs
  }

  /**
   * Reuses the process id of a terminated instance, which allows aborting its open transactions. Falls back to `newId`.
   */
  processId(newId: string): string {
    return this.#root.transactionSync(() => {
      const ended = Array.from(this.#processes.getRange()).find(
        ({ key, value }) => !idsInUse.has(key) && !isAlive(value),
      )
      const id = ended?.key ?? newId
      void this.#processes.put(id, { pid: process.pid, threadId, formatVersion: FORMAT_VERSION })
      idsInUse.add(id)
      this.#claimedProcessIds.push(id)
      return id
    })
  }

  async close(): Promise<void> {
    openDirs.delete(this)
    for (const id of this.#claimedProcessIds.splice(0)) idsInUse.delete(id)
    await this.#root.close()
  }
}
