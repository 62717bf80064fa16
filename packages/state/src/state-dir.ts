import { threadId } from 'node:worker_threads'
import { type Database, open, type RootDatabase } from 'lmdb'
import { type Mark, StateTable, type TableChanges } from './state-table.ts'

/** The database reserves some memory for each of them. */
const MAX_TABLES = 2000
const BYTES = { encoding: 'binary', keyEncoding: 'binary' } as const

export interface TableMark {
  readonly table: StateTable
  readonly mark: Mark
}

/** The ids of the programs inside this thread. */
const taken = new Set<string>()

/** The thread that uses an id. */
interface Owner {
  readonly pid: number
  readonly threadId: number
}

function isAlive({ pid, threadId: thread }: Owner): boolean {
  // After a restart in a container, a process has the same number as the one before it. Each thread then gets the id that it had.
  if (pid === process.pid) return thread !== threadId
  try {
    return process.kill(pid, 0)
  } catch (error) {
    // Another user may own the process.
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** True if the table was cleared because this stored state did not fit its changelog. */
function replaces({ mark }: StateTable, { isCleared }: TableChanges, stored: Mark): boolean {
  return isCleared && mark?.offset === stored.offset && mark.savedAt === stored.savedAt
}

/** The tables of one program. */
export class StateDir {
  readonly #root: RootDatabase<Buffer, Buffer>
  readonly #marks: Database<Mark, string>
  /** The ids of programs, with their threads. */
  readonly #processes: Database<Owner, string>
  readonly #ids: string[] = []

  constructor(path: string) {
    try {
      this.#root = open({ path, maxDbs: MAX_TABLES, ...BYTES })
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new Error(`the directory "${path}" cannot keep the state: ${reason}. Choose another directory`, { cause })
    }
    this.#marks = this.#root.openDB<Mark, string>({ name: 'marks', encoding: 'json' })
    this.#processes = this.#root.openDB<Owner, string>({ name: 'threads', encoding: 'json' })
  }

  /** Opens a table, or creates it. */
  table(name: string): StateTable {
    return new StateTable(name, this.#root.openDB({ name, ...BYTES }), this.markOf(name))
  }

  /** Returns the mark of a table on disk, or null if nothing was written yet. */
  markOf(name: string): Mark | null {
    return this.#marks.get(name) ?? null
  }

  /**
   * Stores the changes of these tables with their new marks. Resolves when they are on disk. The result has the tables of which another process has written a
   * later state. They have that state now.
   */
  async write(tables: readonly TableMark[]): Promise<StateTable[]> {
    // The tables may change before the transaction begins, but the marks belong to their state now.
    const batches = tables.map(({ table, mark }) => ({ table, mark, batch: table.changes() }))
    const refused: StateTable[] = []
    await this.#root.transaction(() => {
      for (const { table, mark, batch } of batches) {
        const stored = this.#marks.get(table.name)
        if (stored?.topicId === mark.topicId && stored.offset > mark.offset && !replaces(table, batch, stored)) {
          refused.push(table)
        } else {
          table.write(batch)
          void this.#marks.put(table.name, mark)
        }
      }
    })
    for (const { table, batch } of batches) table.written(batch)
    return refused
  }

  /**
   * Returns the id of a program that has used this directory and has ended. If there is none, `newId` becomes the id. With the id of the program before it, a
   * program can end the transactions that were left open.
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
