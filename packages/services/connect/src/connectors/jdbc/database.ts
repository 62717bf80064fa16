/** The database abstraction of the JDBC connectors, which use the Java connectors' settings but need no JVM. */

import { int, password, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import type { TaskContext } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import { ConfigError } from '../../errors.ts'
import { allowedPath } from '../../worker/allowlist.ts'
import { type FailureKind, Retries } from '../reconnect.ts'
import { readPrivateKey, readTlsFile } from '../tls-files.ts'
import { validateUrlParameters } from './url-parameters.ts'

export interface Column {
  readonly name: string
  readonly schema: Schema
  /** Converts a non-null value of a page. */
  readonly read: (raw: unknown) => unknown
  /** `instant` is a timestamp in UTC, `local` one without a time zone, and `clock` a time of day. */
  readonly time?: 'instant' | 'local' | 'clock'
  /** Set for NUMERIC columns. Both values are Infinity if the column is unconstrained. */
  readonly numeric?: { readonly precision: number; readonly scale: number }
}

export interface DeclaredColumn {
  readonly name: string
  /** The native type name, such as `text[]`. */
  readonly type: string
  /** The type with its modifiers, such as `numeric(7,2)`. */
  readonly fullType: string
  readonly isRequired: boolean
  readonly isGenerated: boolean
  /** Whether an INSERT needs OVERRIDING SYSTEM VALUE to set the column. */
  readonly isAlwaysIdentity?: boolean
  /** Whether the column is auto-incremented. */
  readonly isCounter: boolean
  /** Whether the column stores instants rather than local times. */
  readonly hasZone: boolean
}

export interface ListedTable {
  /** The database of PostgreSQL. Otherwise empty. */
  readonly catalog: string
  /** The schema of PostgreSQL, or the database of MySQL. Empty for SQLite. */
  readonly schema: string
  readonly name: string
  /** As in JDBC, such as `TABLE` or `VIEW`. */
  readonly type: string
  /** Whether the unqualified name resolves to this table. */
  readonly isVisible: boolean
  /** False if the URL chooses another schema or database. */
  readonly isInScope: boolean
}

/** Logical type names for strings that map to a dedicated SQL type. Times have microsecond precision. */
export const SqlType = {
  date: 'sql.Date',
  time: 'sql.Time',
  zonedTime: 'sql.ZonedTime',
  timestamp: 'sql.Timestamp',
  zonedTimestamp: 'sql.ZonedTimestamp',
  interval: 'sql.Interval',
  decimal: 'sql.Decimal',
  json: 'sql.Json',
  uuid: 'sql.Uuid',
  /** The digits 0 and 1. */
  bits: 'sql.Bits',
} as const

/** A page of raw result rows. */
export interface Page {
  readonly columns: readonly Column[]
  readonly rows: readonly (readonly unknown[])[]
}

/** Parameters are `$1`, `$2` and so on. */
export type Statement = readonly [sql: string, values: readonly unknown[]]

/** Only a connection for `write` may send several statements at once. */
export type Access = 'read' | 'write'

/** A lazy connection: the next statement opens it, even after `close`. */
export interface Database {
  /** Whether column names are case-insensitive. If not, unquoted names are folded to lower case. */
  readonly ignoresCase: boolean
  /** Whether a column stores values of any type, as in SQLite. */
  readonly hasDynamicTypes?: boolean
  /** Whether a transaction that reads can block all other writers, and cannot wait for them, as in SQLite. */
  readonly hasGlobalLock?: boolean
  /** The suffix that makes a SELECT lock its rows, and read their latest version rather than a snapshot. */
  readonly rowLock: string
  /** Parameters are `$1`, `$2` and so on. */
  query(sql: string, values?: readonly unknown[]): Promise<readonly Readonly<Record<string, unknown>>[]>
  /** Reads a large result in parts of `size` rows. */
  pages(sql: string, size: number): AsyncIterable<Page>
  /**
   * Identifies the transactions of other sessions that may still commit a row with an earlier id, or with `hasTimes`,
   * an earlier time. Missing if writers never overlap.
   */
  openTransactions?(hasTimes: boolean): Promise<readonly string[]>
  /** Executes statements in order, with few round trips. Requires a transaction. Rejects with the first error. */
  write(statements: readonly Statement[]): Promise<void>
  /** The name of a table for SQL, in quotes. */
  table(name: string): string
  /** Returns the result columns of a query that yields no rows. */
  describe(sql: string): Promise<readonly Column[]>
  /** Lists user tables and views. */
  tables(): Promise<readonly ListedTable[]>
  /** The columns of a table. Empty if there is no such table. */
  columns(table: string): Promise<readonly DeclaredColumn[]>
  /** The type of a column for values of this schema. null if there is none. */
  typeOf(schema: Schema, isKey: boolean): string | null
  /** The type that a column needs to store the value without overflow or rounding. null if it fits already. */
  widerType(column: DeclaredColumn, schema: Schema, value: unknown): string | null
  /** Preserves the column's other attributes. */
  changeType(table: string, column: DeclaredColumn, type: string): Promise<void>
  /** Changes a column to another kind of type, if all its values survive. Otherwise resolves to the reason. */
  convertColumn?(table: string, column: DeclaredColumn, type: string): Promise<string | null>
  /** The clause that turns an INSERT into an upsert. */
  onConflict(keys: readonly string[], others: readonly string[]): string
  /** An expression whose result changes with the value of a column, whatever its type. */
  hashOf(column: string): string
  /** Converts a value to a statement parameter. `type` is the column type. */
  parameter(schema: Schema | null, value: unknown, type: string): unknown
  failure(error: unknown): FailureKind
  close(): Promise<void>
}

export interface ConnectionConfig {
  readonly 'connection.url': string
  readonly 'connection.user': string | null
  readonly 'connection.password': string | null
  readonly 'max.retries': number
  readonly 'retry.backoff.ms': number
}

export const connectionConfig: ConfigDefOf<ConnectionConfig> = {
  'connection.url': string(
    'The JDBC URL: `jdbc:postgresql://HOST:PORT/DATABASE`, `jdbc:mysql://…`, `jdbc:mariadb://…` or `jdbc:sqlite:FILE`.',
  ),
  'connection.user': string('The user name.', { default: null }),
  'connection.password': password("The user's password.", { default: null }),
  'max.retries': int('The number of retries while the database is unavailable. -1: no limit.', { default: -1 }),
  'retry.backoff.ms': int('The backoff before a retry.', { default: 3000 }),
}

export function retriesFor(
  database: Database,
  config: ConnectionConfig,
  context: Pick<TaskContext<never>, 'signal' | 'reportRetry'>,
): Retries {
  return new Retries(context, {
    problem: 'database error',
    isRetriable: (error) => database.failure(error) === 'transient',
    disconnect: () => database.close(),
    maxRetries: config['max.retries'],
    backoffMs: config['retry.backoff.ms'],
  })
}

/** The URL may contain a password, so no error shows it. */
const INVALID_URL_MESSAGE =
  'Invalid URL. Expected jdbc:postgresql://HOST:PORT/DATABASE, jdbc:mysql://HOST:PORT/DATABASE or jdbc:sqlite:FILE, with special characters percent-encoded'

export async function openDatabase(config: ConnectionConfig, access: Access = 'read'): Promise<Database> {
  const problem = validateUrl(config['connection.url'])
  if (problem !== null) throw new ConfigError(`connection.url: ${problem}`)
  const url = config['connection.url'].replace(/^jdbc:/, '')
  if (url.startsWith('sqlite:')) {
    return (await import('./sqlite.ts')).openSqlite(allowedPath(url.slice('sqlite:'.length)))
  }
  if (!url.startsWith('postgres')) {
    const { MySql } = await import('./mysql.ts')
    return new MySql(new URL(url), config['connection.user'], config['connection.password'], [], access)
  }
  // The driver reads the files that these parameters name, so they are checked first.
  let privateKey: string | null = null
  for (const [name, file] of new URL(url).searchParams) {
    if (file === '') continue
    if (name === 'sslkey') privateKey = await readPrivateKey(file)
    else if (name === 'sslcert' || name === 'sslrootcert') await readTlsFile(file)
  }
  const { Postgres } = await import('./postgres.ts')
  return new Postgres(new URL(url), config['connection.user'], config['connection.password'], privateKey, access)
}

/** Returns an error message, or null if the URL is valid. */
export function validateUrl(text: string): string | null {
  const url = text.replace(/^jdbc:/, '')
  // SQLite itself reads the parameters of a `file:` URI.
  if (url.startsWith('sqlite:file:')) return null
  if (/^sqlite:./.test(url)) return url.includes('?') ? 'Ottla does not support parameters in a URL for SQLite' : null
  const parsed = parseServerUrl(url)
  return parsed === null ? INVALID_URL_MESSAGE : validateUrlParameters(parsed)
}

/** Returns null unless the text is a well-formed URL of a PostgreSQL or MySQL server. */
export function parseServerUrl(url: string): URL | null {
  if (!/^(postgres|postgresql|mysql|mariadb):\/\//.test(url) || !URL.canParse(url)) return null
  // A password with one of these characters would end up in the name of the host or of the database.
  const parsed = new URL(url)
  return parsed.hash === '' && !parsed.pathname.includes('@') ? parsed : null
}

export function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

/** For databases that support `ON CONFLICT`. */
export function onConflictClause(keys: readonly string[], others: readonly string[]): string {
  const target = `ON CONFLICT (${keys.map(quoteIdentifier).join(', ')})`
  if (others.length === 0) return `${target} DO NOTHING`
  return `${target} DO UPDATE SET ${others.map((name) => `${quoteIdentifier(name)} = EXCLUDED.${quoteIdentifier(name)}`).join(', ')}`
}

/** Replaces each parameter outside quoted identifiers. `index` starts at 0. */
export function replaceParameters(sql: string, replace: (index: number) => string): string {
  return sql.replaceAll(/"[^"]*"|`[^`]*`|\$(\d+)/g, (match, number?: string) =>
    number === undefined ? match : replace(Number(number) - 1),
  )
}
