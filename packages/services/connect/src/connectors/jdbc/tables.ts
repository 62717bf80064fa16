import { LogicalType, optional } from '../../data/schema.ts'
import { ConfigError, DataError } from '../../errors.ts'
import { type Database, type DeclaredColumn, SqlType } from './database.ts'
import { mergesKeys } from './key-forms.ts'
import { changesValue, roundsValue } from './lossy-columns.ts'
import type { Cell, SinkRow } from './sink-row.ts'
import { addColumnSql, createTableSql } from './sink-sql.ts'
import { type DatabaseZone, sqlTime, timeOfDay } from './times.ts'
import { compareKinds } from './type-kinds.ts'

const JSON_SCHEMA = { type: 'string', name: SqlType.json } as const
/** PostgreSQL's, MySQL's and SQLite's codes for a required column without a value. */
const NULL_VIOLATIONS: ReadonlySet<unknown> = new Set(['23502', 'ER_NO_DEFAULT_FOR_FIELD', 'ER_BAD_NULL_ERROR', 1299])
const REMEDY = "Change the column's type or drop the table, and run `ottla connect resync` to copy all rows again"

export interface TableRules {
  /** See the setting `ottla.table.copy`. */
  readonly isCopy?: boolean
  readonly mayCreate: boolean
  readonly mayEvolve: boolean
  /** See the setting `ottla.replica`. */
  readonly isReplica: boolean
  /** See the setting `ottla.allow.rounding`. */
  readonly mayRound: boolean
  /** The settings that allow these changes. */
  readonly remedies: { readonly create: string; readonly evolve: string }
  /** If false, names are treated as unquoted SQL identifiers. */
  readonly isQuoted: boolean
  /** The time zone of columns that store local times. */
  readonly zone: DatabaseZone
}

interface TableHooks {
  /** Writes the rows that have been prepared, which may not fit a column after its conversion. */
  readonly flush: () => Promise<void>
  /** Rejects if a missing table must not be created. */
  readonly beforeCreate: (table: string) => Promise<void>
}

/** A column whose kind differs from that of a value. */
interface Mismatch {
  readonly column: DeclaredColumn
  /** The type of a new column for the value. */
  readonly type: string
  readonly isAssignable: boolean
}

/** Caches table columns, and creates missing tables and columns where allowed. */
export class Tables {
  readonly #database: Database
  readonly #rules: TableRules
  readonly #columns = new Map<string, ReadonlyMap<string, DeclaredColumn>>()
  readonly #comparisons = new WeakMap<DeclaredColumn, { readonly type: string; readonly mismatch: Mismatch | null }>()
  readonly #hooks: TableHooks

  constructor(database: Database, rules: TableRules, hooks: TableHooks) {
    this.#hooks = hooks
    this.#database = database
    this.#rules = rules
  }

  /** Adapts a row's names and times to its table. Returns null for a delete from a table that does not exist yet. */
  async prepare(given: SinkRow): Promise<SinkRow | null> {
    const named = (name: string): string => foldName(this.#database, this.#rules, name)
    const row = mapCells({ ...given, table: named(given.table) }, (cell) => ({ ...cell, column: named(cell.column) }))
    if (!this.#isReady(row)) await this.#loadColumns(row.table)
    if (!this.#isReady(row)) {
      if (row.nonKeyCells === null && this.#rules.mayCreate && this.#columns.get(row.table)!.size === 0) return null
      try {
        await this.#createOrAlter(this.#rules.isReplica ? mapCells(row, (cell) => this.#replicaColumn(cell)) : row)
      } catch (error) {
        // Another task may have made the same change a moment ago.
        await this.#loadColumns(row.table)
        if (!this.#isReady(row)) throw error
      }
      await this.#loadColumns(row.table)
    }
    for (const mismatch of this.#mismatches(row)) await this.#resolve(row.table, mismatch)
    const adapted = mapCells(row, (cell) => this.#adaptCell(cell, this.#columnOf(row, cell)!))
    return this.#rules.isReplica ? await this.#prepareReplica(adapted) : adapted
  }

  /** The columns for which a table's rows were prepared. */
  columnsOf(table: string): DeclaredColumn[] {
    return [...this.#columns.get(table)!.values()]
  }

  /** The error for a prepared row with a value that its column would round, or null. */
  findRounding(row: SinkRow): DataError | null {
    if (this.#rules.mayRound) return null
    for (const cell of row.keys) {
      const column = this.#columnOf(row, cell)!
      if (!mergesKeys(column, cell, this.#database.hasDynamicTypes === true)) continue
      return new DataError(
        `key column ${column.name} (${column.fullType}) of table ${row.table} would normalize a key, such as 042 or 42.0 to 42, and confuse it with another one. Change its type, or set ottla.allow.rounding=true`,
      )
    }
    if (this.#database.hasDynamicTypes === true) return null
    for (const cell of [...row.keys, ...(row.nonKeyCells ?? [])]) {
      const column = this.#columnOf(row, cell)!
      // A replica has widened the columns of all values that have a schema.
      if ((this.#rules.isReplica && cell.schema !== null) || !roundsValue(column, cell.schema, cell.value)) continue
      return new DataError(
        `column ${column.name} (${column.fullType}) of table ${row.table} would round a value. Change its type, or set ottla.allow.rounding=true`,
      )
    }
    return null
  }

  /** Adds the likely columns, which a database may not name, and the remedy to the error for a prepared row. */
  explain(row: SinkRow, refusal: Error): Error {
    const mismatches = this.#mismatches(row)
    if (mismatches.length === 0) return this.#explainUnfilled(row, refusal)
    return new Error(`${refusal.message}. Possible cause: ${describe(row.table, mismatches)}. ${REMEDY}`, {
      cause: refusal,
    })
  }

  #explainUnfilled(row: SinkRow, refusal: Error): Error {
    const { code, errcode } = refusal as { code?: unknown; errcode?: unknown }
    if (this.#rules.isCopy !== true || row.nonKeyCells === null || !NULL_VIOLATIONS.has(errcode ?? code)) return refusal
    const filled = new Set([...row.keys, ...row.nonKeyCells].map(({ column }) => column))
    if (!this.columnsOf(row.table).some(({ name, isRequired }) => isRequired && !filled.has(name))) return refusal
    return new Error(
      `${refusal.message}. If the source has dropped that column, drop it from table ${row.table} too, or make it nullable, and restart the sink`,
      { cause: refusal },
    )
  }

  get #checksTypes(): boolean {
    return this.#rules.isReplica && this.#rules.isCopy === true && this.#database.hasDynamicTypes !== true
  }

  /** Empty unless the sink copies a table. */
  #mismatches(row: SinkRow): readonly Mismatch[] {
    if (!this.#checksTypes) return []
    return row.nonKeyCells?.flatMap((cell) => this.#compare(this.#columnOf(row, cell)!, cell) ?? []) ?? []
  }

  #compare(column: DeclaredColumn, { schema, value }: Cell): Mismatch | null {
    if (schema === null || value === null || column.isGenerated) return null
    const type = this.#database.typeOf(schema, false) ?? this.#database.typeOf(JSON_SCHEMA, false)!
    const known = this.#comparisons.get(column)
    if (known?.type === type) return known.mismatch
    const relation = compareKinds(column.type, type)
    const mismatch = relation === 'same' ? null : { column, type, isAssignable: relation === 'assignable' }
    this.#comparisons.set(column, { type, mismatch })
    return mismatch
  }

  /** In a table that the sink creates, a mismatch is the result of a migration. In others, it may be deliberate. */
  async #resolve(table: string, mismatch: Mismatch): Promise<void> {
    if (!this.#rules.mayCreate || !this.#rules.mayEvolve || this.#database.convertColumn === undefined) {
      if (mismatch.isAssignable) return
      throw new ConfigError(`${describe(table, [mismatch])}. ${REMEDY}`)
    }
    await this.#hooks.flush()
    const reason = await this.#database.convertColumn(table, mismatch.column, mismatch.type)
    if (reason !== null) {
      throw new ConfigError(`${describe(table, [mismatch])}. The sink cannot convert it: ${reason}. ${REMEDY}`)
    }
    await this.#loadColumns(table)
  }

  async #prepareReplica(row: SinkRow): Promise<SinkRow> {
    const nonKeyCells = row.nonKeyCells?.filter((cell) => !this.#columnOf(row, cell)!.isGenerated) ?? null
    const nullKey = row.keys.find((cell) => cell.value === null && this.#columnOf(row, cell)!.isRequired)
    if (nullKey !== undefined && nonKeyCells !== null) {
      throw new ConfigError(
        `key column ${nullKey.column} of table ${row.table} cannot store NULL. Make it nullable with a unique constraint, or use coalesce in the query`,
      )
    }
    let overridesIdentity = false
    for (const cell of [...row.keys, ...(nonKeyCells ?? [])]) {
      const column = this.#columnOf(row, cell)!
      overridesIdentity ||= column.isAlwaysIdentity === true
      const type =
        cell.schema === null || cell.value === null ? null : this.#database.widerType(column, cell.schema, cell.value)
      if (type === null) continue
      if (!this.#rules.mayEvolve) {
        throw new ConfigError(
          `a value does not fit column ${column.name} (${column.fullType}) of table ${row.table}. Change its type to ${type}, or set ${this.#rules.remedies.evolve}`,
        )
      }
      await this.#database.changeType(row.table, column, type)
      await this.#loadColumns(row.table)
    }
    const prepared = { ...row, nonKeyCells, overridesIdentity }
    if (this.#checksTypes) this.#refuseChangedValues(prepared)
    return prepared
  }

  #refuseChangedValues(row: SinkRow): void {
    for (const cell of [...row.keys, ...(row.nonKeyCells ?? [])]) {
      const column = this.#columnOf(row, cell)!
      if (cell.schema === null || !changesValue(column, cell.schema, cell.value)) continue
      throw new ConfigError(
        `column ${column.name} of table ${row.table} would change a value, because it has the type ${column.fullType}. ${REMEDY}`,
      )
    }
  }

  /** A replica's columns are nullable, because the source may drop them. Nested values are stored as JSON. */
  #replicaColumn(cell: Cell): Cell {
    if (cell.schema === null) return cell
    const hasType = this.#database.typeOf(cell.schema, false) !== null
    return { ...cell, schema: optional(hasType ? cell.schema : JSON_SCHEMA) }
  }

  #keyOf(column: string): string {
    return this.#database.ignoresCase ? column.toLowerCase() : column
  }

  #columnOf(row: SinkRow, { column }: Cell): DeclaredColumn | undefined {
    const columns = this.#columns.get(row.table)
    const exact = columns?.get(this.#keyOf(column))
    if (exact !== undefined || !this.#rules.isReplica) return exact
    const similar =
      columns?.get(column.toLowerCase()) ??
      [...(columns?.values() ?? [])].find(({ name }) => name.toLowerCase() === column.toLowerCase())
    const isTaken = row.nonKeyCells?.some((cell) => cell.column === similar?.name) === true
    return isTaken ? undefined : similar
  }

  #missing(row: SinkRow): readonly Cell[] {
    return [...row.keys, ...(row.nonKeyCells ?? [])].filter((cell) => this.#columnOf(row, cell) === undefined)
  }

  #isReady(row: SinkRow): boolean {
    return (this.#columns.get(row.table)?.size ?? 0) > 0 && this.#missing(row).length === 0
  }

  /** Sessions are in UTC, so only a column without a time zone needs the local time. */
  #adaptCell(cell: Cell, column: DeclaredColumn): Cell {
    const { value, instant, schema } = cell
    const local = (us: bigint): bigint => (column.hasZone ? us : this.#rules.zone.local(us))
    const typed = { ...cell, column: column.name, type: column.type }
    if (instant !== undefined) return { ...typed, value: sqlTime(local(instant)) }
    if (!(value instanceof Date) || Number.isNaN(value.getTime()) || schema?.name === LogicalType.date) return typed
    const us = local(BigInt(value.getTime()) * 1000n)
    return { ...typed, value: new Date(Number((schema?.name === LogicalType.time ? timeOfDay(us) : us) / 1000n)) }
  }

  async #loadColumns(table: string): Promise<void> {
    const columns = await this.#database.columns(table)
    this.#columns.set(table, new Map(columns.map((column) => [this.#keyOf(column.name), column])))
  }

  async #createOrAlter(row: SinkRow): Promise<void> {
    const { mayCreate, mayEvolve, remedies } = this.#rules
    if (this.#columns.get(row.table)!.size === 0) {
      await this.#hooks.beforeCreate(row.table)
      if (!mayCreate) throw new ConfigError(`table ${row.table} does not exist. Create it, or set ${remedies.create}`)
      await this.#database.query(createTableSql(this.#database, row))
      return
    }
    for (const cell of this.#missing(row)) {
      if (!mayEvolve) {
        throw new ConfigError(`table ${row.table} has no column ${cell.column}. Add it, or set ${remedies.evolve}`)
      }
      await this.#database.query(addColumnSql(this.#database, row.table, cell))
    }
  }
}

/** The name under which the database knows a table or column. */
export function foldName({ ignoresCase }: Database, { isQuoted }: TableRules, name: string): string {
  return isQuoted || ignoresCase ? name : name.toLowerCase()
}

function describe(table: string, mismatches: readonly Mismatch[]): string {
  return mismatches
    .map(
      ({ column, type }) =>
        `column ${column.name} of table ${table} has the type ${column.fullType}, but the topic has ${type.toLowerCase()}`,
    )
    .join('; ')
}

function mapCells(row: SinkRow, change: (cell: Cell) => Cell): SinkRow {
  return { ...row, keys: row.keys.map(change), nonKeyCells: row.nonKeyCells?.map(change) ?? null }
}
