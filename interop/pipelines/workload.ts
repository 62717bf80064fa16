// Generates the statements that change a table. They depend only on the seed.
import type { Random } from '@ottla/base'
import { BIGINT, type ColumnType, type Dialect, UUID } from './column-types.ts'
import {
  type Column,
  columnDefinition,
  DROPPABLE_COLUMNS,
  generateColumn,
  literal,
  pick,
  quote,
  type Table,
} from './tables.ts'

export interface Migration {
  readonly kind: 'add' | 'drop' | 'widen'
  /** The new definition, or the dropped one. */
  readonly column: Column
}

export function alterTable(dialect: Dialect, table: string, { kind, column }: Migration): string {
  const alter = `ALTER TABLE ${quote(table)}`
  if (kind === 'add') return `${alter} ADD COLUMN ${columnDefinition(dialect, column)}`
  if (kind === 'drop') return `${alter} DROP COLUMN ${quote(column.name)}`
  if (dialect === 'mariadb') return `${alter} MODIFY ${columnDefinition(dialect, column)}`
  return `${alter} ALTER COLUMN ${quote(column.name)} TYPE ${column.type.postgres}`
}

/** Distinct numbers give distinct values, which often differ only in their least significant digits. */
function keyValue(type: ColumnType, number: number): string {
  const digits = String(number).padStart(6, '0')
  if (type === UUID) return `123e4567-e89b-42d3-a456-426614${digits}`
  if (type === BIGINT && number % 3 === 0) return String(2n ** 53n + BigInt(number))
  if (type.kind === 'text') return `${['k', "o'k ", '東', ''][number % 4]}${number}`
  if (type.kind.startsWith('timestamp')) return `2024-01-01 00:00:00.${digits}`
  if (type.kind === 'date') return new Date(Date.UTC(1969, 11, 20 + number)).toISOString().slice(0, 10)
  return type.kind === 'decimal' ? `${number}.25` : String(number)
}

/** The SQL literals of a row's key columns. */
type Key = readonly string[]

export class Workload {
  readonly table: Table
  readonly #random: Random
  readonly #dialect: Dialect
  /** Includes the rows of truncated partitions. Changing those has no effect. */
  readonly #liveKeys: Key[] = []
  readonly #deletedKeys: Key[] = []
  #keyCount = 0
  #addedColumnCount = 0

  constructor(random: Random, dialect: Dialect, table: Table) {
    this.table = table
    this.#random = random
    this.#dialect = dialect
  }

  insert(): string {
    const columns = this.#writableColumns().filter(() => this.#random.below(8) > 0)
    const names = [...this.table.key, ...columns.map(({ name }) => name)]
    const values = [...this.#addKey(), ...columns.map((column) => this.#value(column))]
    return `INSERT INTO ${quote(this.table.name)} (${names.map(quote).join(', ')}) VALUES (${values.join(', ')})`
  }

  /** An insert, an update of one or many rows, a key change or a delete. */
  change(): string {
    const table = quote(this.table.name)
    const choice = this.#random.below(20)
    if (choice < 7 || this.#liveKeys.length === 0) return this.insert()
    const column = pick(this.#random, this.#writableColumns())
    const update = `UPDATE ${table} SET ${quote(column.name)} = ${this.#value(column)}`
    if (choice === 7) return `${update} WHERE category = ${this.#random.below(5)}`
    const key = pick(this.#random, this.#liveKeys)
    const where = `WHERE ${this.#equalities(key).join(' AND ')}`
    if (choice < 15) return `${update} ${where}`
    const statement =
      choice < 17 ? `UPDATE ${table} SET ${this.#equalities(this.#addKey()).join(', ')}` : `DELETE FROM ${table}`
    this.#deletedKeys.push(...this.#liveKeys.splice(this.#liveKeys.indexOf(key), 1))
    return `${statement} ${where}`
  }

  truncate(): string {
    const { name, isPartitioned } = this.table
    if (isPartitioned && this.#random.below(2) === 0) {
      return this.#dialect === 'postgres'
        ? `TRUNCATE ${quote(`${name}_p0`)}`
        : `ALTER TABLE ${quote(name)} TRUNCATE PARTITION p0`
    }
    this.#deletedKeys.push(...this.#liveKeys.splice(0))
    return `TRUNCATE TABLE ${quote(name)}`
  }

  /** Chooses a migration, and applies it to `table.columns`. */
  migrate(): Migration {
    const { columns, key, isPartitioned } = this.table
    const choice = this.#random.below(6)
    const widensKey = choice === 0 && !isPartitioned
    const narrow = columns.filter(({ name, type }) => type.wider !== undefined && key.includes(name) === widensKey)
    if (choice < 3 && narrow.length > 0) {
      const old = pick(this.#random, narrow)
      const column = { ...old, type: old.type.wider! }
      this.table.columns = columns.with(columns.indexOf(old), column)
      return { kind: 'widen', column }
    }
    const droppable = this.#writableColumns().filter(({ name }) => DROPPABLE_COLUMNS.test(name))
    if (choice === 3 && droppable.length > 0) {
      const column = pick(this.#random, droppable)
      this.table.columns = columns.filter((other) => other !== column)
      return { kind: 'drop', column }
    }
    const column = generateColumn(this.#random, this.#dialect, `added${this.#addedColumnCount++}`)
    this.table.columns = [...columns, column]
    return { kind: 'add', column }
  }

  #writableColumns(): readonly Column[] {
    return this.table.columns.filter(
      ({ name, generatedAs }) => generatedAs === undefined && !this.table.key.includes(name),
    )
  }

  #value({ type, isRequired }: Column): string {
    return literal(
      this.#dialect,
      type,
      !isRequired && this.#random.below(5) === 0 ? null : pick(this.#random, type.values),
    )
  }

  /** Sometimes reuses the key of a deleted row. */
  #addKey(): Key {
    const key = (this.#random.below(3) === 0 ? this.#deletedKeys.pop() : undefined) ?? this.#newKey()
    this.#liveKeys.push(key)
    return key
  }

  /** No single column of a composite key is unique. */
  #newKey(): Key {
    const { key, columns } = this.table
    const number = this.#keyCount++
    const parts = key.length === 1 ? [number] : [number % 3, Math.floor(number / 3)]
    return parts.map((part, index) => {
      const { type } = columns.find(({ name }) => name === key[index])!
      return literal(this.#dialect, type, keyValue(type, part))
    })
  }

  #equalities(key: Key): string[] {
    return this.table.key.map((name, index) => `${quote(name)} = ${key[index]}`)
  }
}
