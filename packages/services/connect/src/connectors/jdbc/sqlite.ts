import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite'
import { backoffMs, Decimal } from '@ottla/base'
import { exactNumber, textOf } from '../../converters/simple.ts'
import { LogicalType, type Schema, type SchemaType } from '../../data/schema.ts'
import { ConfigError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import { errorClassifier, type FailureKind } from '../reconnect.ts'
import {
  type Column,
  type Database,
  type DeclaredColumn,
  type ListedTable,
  onConflictClause,
  type Page,
  quoteIdentifier,
  replaceParameters,
  SqlType,
  type Statement,
} from './database.ts'

const BUSY = '5'
/** About five seconds in all. After that, a connector shows the lock in its status, and tries again. */
const MAX_BUSY_RETRIES = 100
const MAX_BUSY_BACKOFF_MS = 50

const SQL_TYPES: Readonly<Record<string, string>> = {
  int8: 'INTEGER',
  int16: 'INTEGER',
  int32: 'INTEGER',
  int64: 'INTEGER',
  float: 'REAL',
  double: 'REAL',
  boolean: 'INTEGER',
  string: 'TEXT',
  bytes: 'BLOB',
  [LogicalType.decimal]: 'NUMERIC',
  [LogicalType.date]: 'NUMERIC',
  [LogicalType.time]: 'NUMERIC',
  [LogicalType.timestamp]: 'NUMERIC',
}

function codeOf(error: unknown): string | null {
  const { errcode } = error as { errcode?: number }
  // The low byte is the primary result code.
  return errcode === undefined ? null : String(errcode & 0xff)
}

const classifyError = errorClassifier({
  codeOf,
  // TOOBIG, CONSTRAINT and MISMATCH.
  record: /^(?:18|19|20)$/,
  // ERROR, PERM, READONLY, CORRUPT, CANTOPEN, MISUSE, AUTH, RANGE and NOTADB.
  permanent: /^(?:1|3|8|11|14|21|23|25|26)$/,
})

export async function openSqlite(file: string): Promise<Database> {
  const sqlite = await import('node:sqlite')
  return new Sqlite(() => new sqlite.DatabaseSync(file, { readBigInts: true }))
}

class Sqlite implements Database {
  readonly rowLock = ''
  readonly hasDynamicTypes = true
  readonly hasGlobalLock = true
  readonly ignoresCase = true
  readonly #openDatabase: () => DatabaseSync
  #database: DatabaseSync | null = null

  constructor(open: () => DatabaseSync) {
    this.#openDatabase = open
  }

  async query(sql: string, values: readonly unknown[] = []): Promise<readonly Record<string, unknown>[]> {
    // SQLite takes quadratic time to parse numbered parameters.
    const bound: SQLInputValue[] = []
    const text = replaceParameters(sql, (index) => {
      bound.push(values[index] as SQLInputValue)
      return '?'
    })
    return await this.#run(text, (statement) => statement.all(...bound))
  }

  async *pages(sql: string, size: number): AsyncIterable<Page> {
    const { columns, rows } = await this.#run(sql, (statement) => {
      statement.setReturnArrays(true)
      // An open result would lock the file for other programs.
      return { columns: columnsOf(statement), rows: statement.all() as unknown as unknown[][] }
    })
    for (let at = 0; at < rows.length; at += size) yield { columns, rows: rows.slice(at, at + size) }
  }

  async write(statements: readonly Statement[]): Promise<void> {
    for (const [sql, values] of statements) await this.query(sql, values)
  }

  table(name: string): string {
    return quoteIdentifier(name)
  }

  describe(sql: string): Promise<readonly Column[]> {
    return this.#run(sql, columnsOf)
  }

  async tables(): Promise<readonly ListedTable[]> {
    const rows = await this.query(
      `SELECT name, upper(type) AS type FROM sqlite_master WHERE type IN ('table', 'view') AND name NOT GLOB 'sqlite_*' ORDER BY 1`,
    )
    const scope = { catalog: '', schema: '', isVisible: true, isInScope: true }
    return rows.map(({ name, type }) => ({ ...scope, name: String(name), type: String(type) }))
  }

  /** A single INTEGER primary key auto-increments. Times are numbers, so they need no time zone. */
  async columns(table: string): Promise<readonly DeclaredColumn[]> {
    const rows = await this.query('SELECT * FROM pragma_table_info($1)', [table])
    return rows.map(({ name, type, notnull, pk }) => {
      const isCounter = pk === 1n && /^integer$/i.test(String(type)) && !rows.some((row) => row['pk'] === 2n)
      return {
        name: String(name),
        type: String(type),
        isRequired: notnull === 1n || isCounter,
        fullType: String(type),
        isGenerated: false,
        isCounter,
        hasZone: true,
      }
    })
  }

  typeOf(schema: Schema): string | null {
    return SQL_TYPES[schema.name ?? ''] ?? SQL_TYPES[schema.type] ?? null
  }

  /** A numeric column converts decimal text to an integer or a double. */
  widerType({ type }: DeclaredColumn, { name }: Schema, value: unknown): string | null {
    if ((name !== LogicalType.decimal && name !== SqlType.decimal) || /^$|CHAR|CLOB|TEXT|BLOB/i.test(type)) return null
    const isExact =
      Number.isFinite(Number(value)) && Decimal.of(Number(value)).compare(Decimal.of(value as string)) === 0
    return isExact ? null : 'TEXT'
  }

  async changeType(table: string, { name }: DeclaredColumn, type: string): Promise<void> {
    throw new ConfigError(
      `column ${name} would round a value, and SQLite cannot alter it. Recreate table ${table} with the type ${type}`,
    )
  }

  onConflict(keys: readonly string[], others: readonly string[]): string {
    return onConflictClause(keys, others)
  }

  hashOf(column: string): string {
    return `quote(${column})`
  }

  /** Times are in epoch milliseconds, as Java's driver writes them. */
  parameter(schema: Schema | null, value: unknown): unknown {
    if (value instanceof Date) return BigInt(value.getTime())
    if (typeof value === 'boolean') return value ? 1n : 0n
    // A number would become `1.0` in a column for strings.
    if (Number.isSafeInteger(value)) return BigInt(value as number)
    return typeof value === 'object' && value !== null && !(value instanceof Uint8Array) ? textOf(schema, value) : value
  }

  failure(error: unknown): FailureKind {
    return classifyError(error)
  }

  async close(): Promise<void> {
    this.#database?.close()
    this.#database = null
  }

  /** SQLite's own busy timeout would block the whole worker, including another task that holds the lock. */
  async #run<T>(sql: string, execute: (statement: StatementSync) => T): Promise<T> {
    const database = (this.#database ??= this.#openDatabase())
    for (let retries = 0; ; retries++) {
      try {
        return execute(database.prepare(sql))
      } catch (error) {
        if (codeOf(error) !== BUSY || retries === MAX_BUSY_RETRIES) throw error
      }
      await pause(backoffMs(retries, 1, MAX_BUSY_BACKOFF_MS))
    }
  }
}

function columnsOf(statement: StatementSync): Column[] {
  return statement.columns().map(({ name, type }) => columnOf(name, type ?? ''))
}

/** Follows SQLite's type affinity rules. A value of a different type fails its record. */
function columnOf(name: string, type: string): Column {
  const column = (of: SchemaType, read: (raw: unknown) => unknown): Column => ({
    name,
    schema: { type: of, optional: true },
    read,
  })
  if (/INT/i.test(type)) return column('int64', (raw) => (typeof raw === 'bigint' ? exactNumber(raw) : raw))
  if (/BLOB/i.test(type)) return column('bytes', (raw) => raw)
  if (/REAL|FLOA|DOUB|NUM|DEC/i.test(type)) {
    return column('double', (raw) => (typeof raw === 'bigint' ? Number(raw) : raw))
  }
  return column('string', String)
}
