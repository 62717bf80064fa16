/** Reads a table in key-ordered chunks while it is being modified. */
import type { SourceRecord } from '../../../connector.ts'
import type { Fields } from '../../../data/values.ts'
import { ConfigError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import type { CapturedTable, ObservedChange, TextRow } from '../envelope.ts'
import type { TableId } from '../table-filter.ts'

/** The database access for incremental snapshots and heartbeats. SQL identifiers are double-quoted. */
export interface SnapshotDatabase {
  /** The captured tables. */
  names(): Promise<readonly TableId[]>
  /** The current definition of a table from the latest `names` call. */
  table(name: TableId): Promise<SnapshotTable>
  /** The values have the same form as in the log. */
  rows(sql: string): Promise<readonly TextRow[]>
  execute(sql: string): Promise<void>
  isRetriable(error: unknown): boolean
  /** True if `(a, b) > (1, 2)` uses an index. */
  readonly comparesRows: boolean
}

export interface SnapshotTable {
  readonly captured: CapturedTable
  /** The FROM clause. */
  readonly from: string
  /** The fields of `source` that name the table. */
  readonly source: Fields
  /** For each column: its name, SELECT expression and literal formatter. */
  readonly columns: readonly {
    readonly name: string
    readonly selected: string
    readonly literal: (text: string) => string
  }[]
}

/** The values of the columns that order the rows. */
export type Key = readonly string[]

export class ChunkReader {
  readonly #database: SnapshotDatabase
  readonly #table: SnapshotTable
  /** The columns that identify a row, and the indexes of the sort columns. */
  readonly #keyColumns: readonly string[]
  readonly #sortColumns: readonly number[]
  readonly #filter: string

  /** `filter` is a condition in SQL, and `surrogateKey` is the column that orders the rows. Both may be empty. */
  constructor(database: SnapshotDatabase, table: SnapshotTable, filter: string, surrogateKey: string) {
    const { primaryKey, keys } = table.captured.layout
    const own = surrogateKey === '' ? [] : [surrogateKey]
    const identity = [primaryKey, own, keys].find((columns) => columns.length > 0)
    if (identity === undefined) {
      throw new ConfigError(
        'cannot take an incremental snapshot: the table has no key. Specify a unique column in surrogate-key',
      )
    }
    this.#database = database
    this.#table = table
    this.#keyColumns = identity
    this.#filter = filter === '' ? 'true' : `(${filter})`
    this.#sortColumns = [...new Set([...own, ...identity])].map((key) => {
      const index = table.columns.findIndex(({ name }) => name === key)
      if (index < 0) throw new ConfigError(`cannot take an incremental snapshot: the table has no column ${key}`)
      return index
    })
  }

  /** The highest key, or null if the table is empty. Rows beyond it are new, and arrive through the log. */
  async lastKey(): Promise<Key | null> {
    const { columns } = this.#table.captured.layout
    for (const at of this.#sortColumns.filter(
      (column) => columns[column]?.schema.optional ?? columns[column] === null,
    )) {
      const nulls = await this.#select(`${this.#quotedName(at)} IS NULL`, '', 1)
      if (nulls.length > 0) {
        throw new ConfigError(
          `key column ${this.#quotedName(at)} contains NULL. Specify another column in surrogate-key`,
        )
      }
    }
    const [row] = await this.#select('true', ' DESC', 1)
    return row === undefined ? null : this.#keyOf(row)
  }

  async read(after: Key | null, last: Key, size: number): Promise<Chunk> {
    const range = `${after === null ? 'true' : this.#keyCondition(after, '>', '>')} AND ${this.#keyCondition(last, '<', '<=')}`
    // One extra row reveals whether more follow, and whether the last key is unique.
    const rows = await this.#select(range, '', size + 1)
    const byIdentity = new Map(rows.map((row) => [identityOf(this.#table.captured, this.#keyColumns, row), row]))
    if (byIdentity.size < rows.length) {
      throw new ConfigError(`cannot split the table into chunks: two rows have the same ${this.#keyColumns.join(', ')}`)
    }
    const end = rows.length > size ? this.#keyOf(rows[size - 1]!) : null
    return new Chunk(this.#table, this.#keyColumns, new Map([...byIdentity].slice(0, size)), end)
  }

  /** The next rows in key order, for a table with a primary key. `end` is null after the last row. */
  async page(after: Key | null, size: number): Promise<{ rows: readonly TextRow[]; end: Key | null }> {
    const rows = await this.#select(after === null ? 'true' : this.#keyCondition(after, '>', '>'), '', size)
    return { rows, end: rows.length < size ? null : this.#keyOf(rows.at(-1)!) }
  }

  async #select(condition: string, direction: string, limit: number): Promise<readonly TextRow[]> {
    const { columns, captured, from } = this.#table
    const isNeeded = (columnIndex: number): boolean =>
      captured.layout.columns[columnIndex] !== null || this.#sortColumns.includes(columnIndex)
    const selected = columns.map((column, index) => (isNeeded(index) ? column.selected : 'NULL')).join(', ')
    const order = this.#sortColumns.map((columnIndex) => this.#quotedName(columnIndex) + direction).join(', ')
    return await this.#database.rows(
      `SELECT ${selected} FROM ${from} WHERE ${this.#filter} AND ${condition} ORDER BY ${order} LIMIT ${limit}`,
    )
  }

  /** `strict` is the operator for all columns but the last. */
  #keyCondition(key: Key, strict: string, operator: string): string {
    if (key.length !== this.#sortColumns.length) {
      throw new ConfigError("the table's key changed during the incremental snapshot")
    }
    const names = this.#sortColumns.map((columnIndex) => this.#quotedName(columnIndex))
    const values = this.#sortColumns.map((columnIndex, keyIndex) =>
      this.#table.columns[columnIndex]!.literal(key[keyIndex]!),
    )
    if (this.#database.comparesRows) return `(${names.join(', ')}) ${operator} (${values.join(', ')})`
    const from = (keyIndex: number): string =>
      keyIndex === names.length - 1
        ? `${names[keyIndex]} ${operator} ${values[keyIndex]}`
        : `(${names[keyIndex]} ${strict} ${values[keyIndex]} OR ${names[keyIndex]} = ${values[keyIndex]} AND ${from(keyIndex + 1)})`
    return from(0)
  }

  #quotedName(columnIndex: number): string {
    return quoteIdentifier(this.#table.columns[columnIndex]!.name)
  }

  #keyOf(row: TextRow): Key {
    return this.#sortColumns.map((columnIndex) => row[columnIndex]!)
  }
}

/** Rows buffered until their watermark appears in the log. Changes before the watermark may supersede them. */
export class Chunk {
  /** The key of the last row. null: this is the last chunk. */
  readonly end: Key | null
  readonly #table: SnapshotTable
  readonly #keyColumns: readonly string[]
  readonly #rows: Map<string, TextRow>

  constructor(table: SnapshotTable, identity: readonly string[], rows: Map<string, TextRow>, end: Key | null) {
    this.#table = table
    this.#keyColumns = identity
    this.#rows = rows
    this.end = end
  }

  /** Drops a buffered row if a change event has carried all its values. Otherwise merges the logged values into it. */
  apply({ table, change: { op, before, after }, isSent }: ObservedChange): void {
    const { name, names } = table.layout
    if (name.join('.') !== this.#table.captured.layout.name.join('.')) return
    if (op === 't') return this.#rows.clear()
    const known = after?.map((text, index) => (text === undefined ? (before?.[index] ?? undefined) : text)) ?? null
    const [from, to] = [before, known].map((row) => (row === null ? null : identityOf(table, this.#keyColumns, row)))
    const row = this.#rows.get(to ?? '') ?? this.#rows.get(from ?? '')
    if (from !== to) this.#rows.delete(from ?? '')
    if (row === undefined || known === null) return
    if (isSent && !known.includes(undefined)) return void this.#rows.delete(to!)
    const values = this.#table.columns.map((column) => known[names.indexOf(column.name)])
    this.#rows.set(
      to!,
      values.map((text, index) => (text === undefined ? row[index] : text)),
    )
  }

  /** The rows are current as of the watermark, so they take its log position. */
  records({ change, source, offset }: ObservedChange): SourceRecord[] {
    const origin = { ...change.source, ...this.#table.source, snapshot: 'incremental' }
    return [...this.#rows.values()].flatMap((after) =>
      this.#table.captured.records({ op: 'r', before: null, after, source: origin }, { source, offset }),
    )
  }
}

function identityOf({ layout }: CapturedTable, identity: readonly string[], row: TextRow): string {
  const values = identity.map((name) => {
    const at = layout.names.indexOf(name)
    const [column, text = null] = [layout.columns[at] ?? null, row[at]]
    // MySQL's log and its queries write integers differently. Other conversions may lose digits.
    const isInteger = column?.schema.name === undefined && column?.schema.type.startsWith('int') === true
    return text !== null && isInteger ? String(column.read(text)) : text
  })
  return JSON.stringify(values)
}
