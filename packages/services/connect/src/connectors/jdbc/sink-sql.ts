/** The statements of the sink. */
import { ConfigError } from '../../errors.ts'
import { type Database, quoteIdentifier, type Statement } from './database.ts'
import type { Cell, SinkRow } from './sink-row.ts'

/** Well below the limits of SQLite (32,766) and the servers (65,535). */
const MAX_PARAMETERS = 10_000
/** Bounds the strings and bytes of a multi-row INSERT. */
const MAX_VALUES_LENGTH = 128 * 1024

/**
 * Consecutive inserts or upserts share a statement. Rows are never reordered or skipped, so unique constraints, foreign
 * keys and triggers see the changes in the order of the records. An upsert resets those of `ownColumns` that its row
 * lacks to their defaults, as an insert would.
 */
export function buildStatements(
  database: Database,
  mode: string,
  rows: readonly SinkRow[],
  ownColumns: readonly string[] = [],
): Statement[] {
  const statements: (Statement | MultiRowInsert)[] = []
  for (const row of rows) {
    if (row.nonKeyCells === null || mode === 'update') {
      statements.push(updateOrDelete(database, row))
      continue
    }
    // NULLs never conflict in a unique index.
    if (mode === 'upsert' && row.hasNullableKey === true && row.keys.some(({ value }) => value === null)) {
      statements.push(updateOrDelete(database, { ...row, nonKeyCells: null }))
    }
    const last = statements.at(-1)
    if (last instanceof MultiRowInsert && last.tryAdd(row)) continue
    statements.push(new MultiRowInsert(database, mode === 'upsert', row))
  }
  return statements.map((statement) => (statement instanceof MultiRowInsert ? statement.build(ownColumns) : statement))
}

class MultiRowInsert {
  readonly #database: Database
  readonly #isUpsert: boolean
  readonly #first: SinkRow
  readonly #tuples: string[] = []
  readonly #values: unknown[] = []
  readonly #keys = new Set<string>()
  #valuesLength = 0

  constructor(database: Database, isUpsert: boolean, first: SinkRow) {
    this.#database = database
    this.#isUpsert = isUpsert
    this.#first = first
    this.tryAdd(first)
  }

  /** Returns false if the row needs a new statement. */
  tryAdd({ table, keys, nonKeyCells }: SinkRow): boolean {
    const first = this.#first
    if (
      table !== first.table ||
      !haveSameColumns(keys, first.keys) ||
      !haveSameColumns(nonKeyCells!, first.nonKeyCells!)
    ) {
      return false
    }
    const values = [...keys, ...nonKeyCells!].map((cell) => parameterOf(this.#database, cell))
    const length = values.reduce((sum: number, value) => sum + lengthOf(value), this.#valuesLength)
    const isFull = this.#values.length + values.length > MAX_PARAMETERS || length > MAX_VALUES_LENGTH
    if (isFull && this.#tuples.length > 0) return false
    if (this.#isUpsert) {
      // PostgreSQL refuses to change a row twice in one statement.
      const key = values.slice(0, keys.length).map(String).join()
      if (this.#keys.has(key)) return false
      this.#keys.add(key)
    }
    this.#valuesLength = length
    this.#tuples.push(values.map((value) => `$${this.#values.push(value)}`).join(', '))
    return true
  }

  build(ownColumns: readonly string[]): Statement {
    const keys = this.#first.keys.map(({ column }) => column)
    const others = this.#first.nonKeyCells!.map(({ column }) => column)
    const reset = this.#isUpsert ? ownColumns.filter((name) => !keys.includes(name) && !others.includes(name)) : []
    // Without the keyword, MariaDB gives a required column '' or 0 instead of failing. SQLite lacks it, and needs none.
    const listed = this.#database.hasDynamicTypes === true ? [] : reset
    const columns = [...keys, ...others, ...listed].map(quoteIdentifier).join(', ')
    const tuples = this.#tuples.map((tuple) => `(${tuple}${', DEFAULT'.repeat(listed.length)})`)
    const override = this.#first.overridesIdentity === true ? ' OVERRIDING SYSTEM VALUE' : ''
    const insert = `INSERT INTO ${this.#database.table(this.#first.table)} (${columns})${override} VALUES ${tuples.join(', ')}`
    return [
      this.#isUpsert ? `${insert} ${this.#database.onConflict(keys, [...others, ...reset])}` : insert,
      this.#values,
    ]
  }
}

function haveSameColumns(left: readonly Cell[], right: readonly Cell[]): boolean {
  return left.length === right.length && left.every(({ column }, index) => column === right[index]!.column)
}

function lengthOf(value: unknown): number {
  return typeof value === 'string' || value instanceof Uint8Array ? value.length : 0
}

function parameterOf(database: Database, { schema, value, type = '' }: Cell): unknown {
  return database.parameter(schema, value, type)
}

function updateOrDelete(
  database: Database,
  { table, keys, nonKeyCells, isTruncation, hasNullableKey }: SinkRow,
): Statement {
  const name = database.table(table)
  // TRUNCATE would end the transaction in MySQL.
  if (isTruncation === true) return [`DELETE FROM ${name}`, []]
  const values: unknown[] = []
  const equal = (cell: Cell): string => `${quoteIdentifier(cell.column)} = $${values.push(parameterOf(database, cell))}`
  const matches = (cell: Cell): string =>
    cell.value === null && hasNullableKey === true ? `${quoteIdentifier(cell.column)} IS NULL` : equal(cell)
  if (nonKeyCells === null) return [`DELETE FROM ${name} WHERE ${keys.map(matches).join(' AND ')}`, values]
  // Without other columns, the statement changes nothing.
  const changes = (nonKeyCells.length === 0 ? keys : nonKeyCells).map(equal).join(', ')
  return [`UPDATE ${name} SET ${changes} WHERE ${keys.map(matches).join(' AND ')}`, values]
}

export function createTableSql(
  database: Database,
  { table, keys, nonKeyCells, hasNullableKey = false }: SinkRow,
): string {
  const columns = [...keys, ...(nonKeyCells ?? [])].map((cell) => {
    const isRequired = keys.includes(cell)
      ? !hasNullableKey
      : cell.schema?.optional !== true && cell.schema?.default === undefined
    return `${columnDefinition(database, cell, keys.includes(cell))}${isRequired ? ' NOT NULL' : ''}`
  })
  const constraint = hasNullableKey ? 'UNIQUE' : 'PRIMARY KEY'
  if (keys.length > 0) columns.push(`${constraint} (${keys.map(({ column }) => quoteIdentifier(column)).join(', ')})`)
  return `CREATE TABLE ${database.table(table)} (${columns.join(', ')})`
}

/** The column must be nullable, because existing rows have no value for it. */
export function addColumnSql(database: Database, table: string, cell: Cell): string {
  return `ALTER TABLE ${database.table(table)} ADD COLUMN ${columnDefinition(database, cell, false)}`
}

function columnDefinition(database: Database, { column, schema }: Cell, isKey: boolean): string {
  if (schema === null) {
    throw new ConfigError(`column ${column} cannot be created, because the records have no schema with its type`)
  }
  const type = database.typeOf(schema, isKey)
  if (type === null) {
    throw new ConfigError(`column ${column} cannot be created: the database has no type for ${schema.type}`)
  }
  return `${quoteIdentifier(column)} ${type}`
}
