import { realpathSync } from 'node:fs'
import { basename } from 'node:path'
import { threadId } from 'node:worker_threads'
import { type Database, open, type RootDatabase } from 'lmdb'
import { isOvertaken, type TableCheckpoint } from './checkpoints.ts'
import { loadTable } from './load-table.ts'
import { SortedRuns } from './sorted-runs.ts'
import { type Checkpoint, StateTable } from './state-table.ts'

/** The database reserves some memory for each of them. */
const MAX_TABLES = 2000
const BYTES = { encoding: 'binary', keyEncoding: 'binary' } as const

/** The ids of the applications inside this thread. */
const taken = new Set<string>()

/** The thread that uses an id. */
interface Owner {
  readonly pid: number
  readonly threadId: number
}

function isAlive({ pid, threadId: thread }: Owner): boolean {
  // After a restart in a container, a process has the same number as the one before it. Each thread then gets the id
  // that it had.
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
  const wanted = basename(path)
  if (stored !== wanted && stored.toLowerCase() === wanted.toLowerCase()) {
    throw new Error(`it belongs to the application "${stored}", because the file system is case-insensitive`)
  }
}

/** The tables of one application. */
export class StateDir {
  readonly #root: RootDatabase<Buffer, Buffer>
  readonly #marks: Database<Checkpoint, string>
  /** The ids of programs, with their threads. */
  readonly #processes: Database<Owner, string>
  readonly #ids: string[] = []
  readonly #path: string
  /** The rows of the tables that are loaded. */
  readonly #runs = new Map<StateTable, SortedRuns>()

  constructor(path: string) {
    this.#path = path
    let root: RootDatabase<Buffer, Buffer> | undefined
    try {
      root = open({ path, maxDbs: MAX_TABLES, ...BYTES })
      // Checked after opening, because two applications may race to create the directory.
      refuseCaseCollision(path)
    } catch (cause) {
      void root?.close()
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new Error(`the directory "${path}" cannot keep the state: ${reason}. Choose another directory`, { cause })
    }
    this.#root = root
    this.#marks = this.#root.openDB<Checkpoint, string>({ name: 'marks', encoding: 'json' })
    this.#processes = this.#root.openDB<Owner, string>({ name: 'threads', encoding: 'json' })
  }

  /** Opens a table, or creates it. */
  table(name: string): StateTable {
    return new StateTable(name, this.#root.openDB({ name, ...BYTES }), this.markOf(name))
  }

  /** Returns the mark of a table on disk, or null if nothing was written yet. */
  markOf(name: string): Checkpoint | null {
    return this.#marks.get(name) ?? null
  }

  /**
   * Stores the changes of these tables with their new marks. Resolves when they are on disk. The result has the tables
   * of which another process has written a later state. They have that state now.
   */
  async write(tables: readonly TableCheckpoint[]): Promise<StateTable[]> {
    // The tables may change before the transaction begins, but the marks belong to their state now.
    const batches = tables.flatMap(({ table, mark }) =>
      table.isLoading ? [] : { table, mark, batch: table.changes() },
    )
    for (const { table } of tables) if (table.isLoading) await this.#putAside(table)
    if (batches.length === 0) return []
    const refused: StateTable[] = []
    await this.#root.transaction(() => {
      for (const { table, mark, batch } of batches) {
        if (isOvertaken({ table, mark }, batch.isCleared, this.markOf(table.name))) refused.push(table)
        else {
          table.write(batch)
          void this.#marks.put(table.name, mark)
        }
      }
    })
    for (const { table, batch } of batches) table.written(batch)
    return refused
  }

  /**
   * Clears a table, and prepares it for many rows in any order. Nobody may read it until `endLoad`. Meanwhile, `write`
   * only moves its changes to a temporary file. LMDB would copy a whole page for each such row, but it is fast if all
   * rows come sorted.
   */
  beginLoad(table: StateTable): void {
    table.clear()
    table.isLoading = true
  }

  /**
   * Resolves when the table can be read. If its rows were not all in memory, they are on disk now, with this mark. Then
   * other processes may be further.
   */
  async endLoad({ table, mark }: TableCheckpoint): Promise<void> {
    if (this.#runs.has(table)) {
      const runs = await this.#putAside(table)
      await runs.written()
      const db = this.#root.openDB({ name: table.name, ...BYTES })
      await loadTable({ root: this.#root, marks: this.#marks, db }, { table, mark }, runs)
      table.written({ isCleared: true, floor: '', values: new Map() })
    }
    table.isLoading = false
    this.dropLoad(table)
  }

  /** Deletes the temporary file of a load that has failed. */
  dropLoad(table: StateTable): void {
    this.#runs.get(table)?.close()
    this.#runs.delete(table)
  }

  async #putAside(table: StateTable): Promise<SortedRuns> {
    const runs = this.#runs.get(table) ?? (await SortedRuns.open(this.#path))
    this.#runs.set(table, runs)
    await runs.add(table.takeChanges())
    return runs
  }

  /**
   * Returns the id of an application that has used this directory and has ended. If there is none, `newId` becomes the
   * id. With the id of the application before it, an application can end the transactions that were left open.
   */
  processId(newId: string): string {
    return this.#root.transactionSync(() => {
      const ended = Array.from(this.#processes.getRange()).find(({ key, value }) => !taken.has(key) && !isAlive(value))
      const id = ended?.key ?? newId
      void this.#processes.put(id, { pid: process.pid, threadId })
      taken.add(id)
      this.#ids.push(id)
      return id
    })
  }

  async close(): Promise<void> {
    for (const id of this.#ids) taken.delete(id)
    await this.#root.close()
  }
}
