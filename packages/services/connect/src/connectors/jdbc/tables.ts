import { ConfigError } from '../../errors.ts'
import type { Database } from './database.ts'
import type { SinkRow } from './sink-row.ts'
import { addColumn, createTable } from './sink-sql.ts'

/** Knows the columns of the tables, and adds what is missing if the settings allow it. */
export class Tables {
  readonly #database: Database
  readonly #mayCreate: boolean
  readonly #mayEvolve: boolean
  readonly #columns = new Map<string, ReadonlySet<string>>()

  constructor(database: Database, mayCreate: boolean, mayEvolve: boolean) {
    this.#database = database
    this.#mayCreate = mayCreate
    this.#mayEvolve = mayEvolve
  }

  /** Returns false if there is nothing to do, because the row to delete has no table yet. */
  async prepare(table: string, row: SinkRow): Promise<boolean> {
    const cells = [...row.keys, ...(row.others ?? [])]
    const isReady = (): boolean => {
      const known = this.#columns.get(table)
      return known !== undefined && known.size > 0 && cells.every(({ column }) => known.has(column))
    }
    if (isReady()) return true
    await this.#look(table)
    if (isReady()) return true
    if (row.others === null && this.#mayCreate && this.#columns.get(table)!.size === 0) return false
    try {
      await this.#change(table, row)
    } catch (error) {
      // Another task may have made the same change a moment ago.
      await this.#look(table)
      if (!isReady()) throw error
    }
    await this.#look(table)
    return true
  }

  async #look(table: string): Promise<void> {
    this.#columns.set(table, new Set(await this.#database.columns(table)))
  }

  async #change(table: string, row: SinkRow): Promise<void> {
    const known = this.#columns.get(table)!
    if (known.size === 0) {
      if (!this.#mayCreate) throw new ConfigError(`there is no table ${table}. Create it, or set auto.create=true`)
      await this.#database.query(createTable(this.#database, table, row))
      return
    }
    for (const cell of [...row.keys, ...(row.others ?? [])].filter(({ column }) => !known.has(column))) {
      if (!this.#mayEvolve) {
        throw new ConfigError(`the table ${table} has no column ${cell.column}. Add it, or set auto.evolve=true`)
      }
      await this.#database.query(addColumn(this.#database, table, cell))
    }
  }
}
