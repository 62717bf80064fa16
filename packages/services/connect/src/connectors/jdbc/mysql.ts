/** MySQL and MariaDB. */
import { type Connection, createConnection, type ExecuteValues, type FieldPacket, type QueryOptions } from 'mysql2'
import { textOf } from '../../converters/simple.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { ConfigError, RetriableError } from '../../errors.ts'
import { errorClassifier, type FailureKind, messageOf } from '../reconnect.ts'
import {
  type Access,
  type Column,
  type Database,
  type DeclaredColumn,
  type ListedTable,
  type Page,
  quoteIdentifier,
  replaceParameters,
  SqlType,
  type Statement,
} from './database.ts'
import { columnOf } from './mysql-columns.ts'
import { listWritingTransactions } from './mysql-transactions.ts'
import { mySqlTlsMode } from './url-parameters.ts'
import { widerType } from './widening.ts'

const CONNECT_TIMEOUT_MS = 10_000
const MAX_SCRIPT_BYTES = 2 * 1024 * 1024
/** Covers the header of a packet, and the types and lengths of the parameters. */
const PACKET_OVERHEAD_BYTES = 4096

const SQL_TYPES: Readonly<Record<string, string>> = {
  int8: 'TINYINT',
  int16: 'SMALLINT',
  int32: 'INT',
  int64: 'BIGINT',
  float: 'FLOAT',
  double: 'DOUBLE',
  boolean: 'BOOLEAN',
  string: 'LONGTEXT',
  bytes: 'LONGBLOB',
  [LogicalType.date]: 'DATE',
  [LogicalType.time]: 'TIME(3)',
  [LogicalType.timestamp]: 'DATETIME(3)',
  [SqlType.date]: 'DATE',
  [SqlType.time]: 'TIME(6)',
  [SqlType.zonedTime]: 'TIME(6)',
  [SqlType.timestamp]: 'DATETIME(6)',
  [SqlType.zonedTimestamp]: 'DATETIME(6)',
  [SqlType.json]: 'JSON',
  [SqlType.bits]: 'BIT(64)',
}

const TABLES_QUERY = `
SELECT table_schema AS "schema", table_name AS name, table_type AS type, table_schema = database() AS "isVisible"
FROM information_schema.tables WHERE table_schema NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys')
ORDER BY 1, 2`

const COLUMNS_QUERY = `
SELECT column_name AS name, data_type AS type, is_nullable AS nullable, extra AS extra, column_type AS "fullType"
FROM information_schema.columns
WHERE table_schema = coalesce($1, database()) AND table_name = $2 ORDER BY ordinal_position`

/** Keys need a limited length, and a collation that tells `a`, `A` and `a ` apart. Each server reads one comment. */
const KEY_TYPES: Readonly<Record<string, string>> = {
  string: 'VARCHAR(255) /*M! COLLATE utf8mb4_nopad_bin */ /*!80017 COLLATE utf8mb4_0900_bin */',
  bytes: 'VARBINARY(255)',
}

const classifyError = errorClassifier({
  codeOf: (error) => {
    const { errno, sqlState } = error as { errno?: number; sqlState?: string }
    return sqlState === undefined ? null : `${sqlState} ${errno}`
  },
  // Data exceptions and constraint violations. Truncation, a missing default, an incorrect value and a failed CHECK
  // have no such SQLSTATE.
  record: /^2[23]| (?:1265|1364|1366|3819)$/,
  // Unsupported features, logins, unknown objects, privileges and triggers, except for limits on connections. Without
  // such an SQLSTATE: refused hosts and accounts, unknown variables, oversized packets, unreadable binary logs,
  // collations, views that cannot be written, and generated columns.
  permanent:
    /^(?:0A|2[18]|3D|4[245])(?!.* (?:1203|1226)$)| (?:1130|1820|1862|3118|3159|4151|1193|1153|1236|1381|1267|1288|1356|1471|1906|3105)$/,
})

/** ANSI_QUOTES allows double-quoted identifiers, as in the other databases. */
const SESSION_SETUP_SQL = `SET time_zone = '+00:00', sql_mode = CONCAT(@@sql_mode, ',ANSI_QUOTES')`
/** Otherwise, the server truncates values, and a multi-row INSERT turns a forbidden NULL into zero. */
const STRICT_MODE_SQL = `SET sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES')`
/** With a snapshot, MariaDB refuses to lock a row that another task has just changed. */
const READ_COMMITTED_SQL = 'SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED'

export class MySql implements Database {
  readonly rowLock = ' FOR UPDATE'
  readonly ignoresCase = true
  readonly #url: URL
  readonly #user: string | null
  readonly #password: string | null
  #connection: Connection | null = null
  #maxPacketBytes = 0
  readonly #access: Access
  readonly #firstStatements: readonly string[]

  /** `firstStatements` run on each new connection. */
  constructor(
    url: URL,
    user: string | null,
    password: string | null,
    firstStatements: readonly string[] = [],
    access: Access = 'read',
  ) {
    this.#access = access
    this.#firstStatements = access === 'write' ? [...firstStatements, STRICT_MODE_SQL] : firstStatements
    this.#url = url
    this.#user = user
    this.#password = password
  }

  async query(sql: string, values: readonly unknown[] = []): Promise<readonly Record<string, unknown>[]> {
    // The driver would take a question mark in the name of a column for a parameter.
    const isInlined = this.#access === 'write' && values.length > 0
    const statement = isInlined ? { sql: withLiterals(sql, values), values: [] } : bindParameters(sql, values)
    return (await this.#run(statement, 'query')) as Record<string, unknown>[]
  }

  async openTransactions(): Promise<readonly string[]> {
    return await listWritingTransactions(this)
  }

  async *pages(sql: string, size: number): AsyncIterable<Page> {
    // The driver reports a lost connection only to commands with a callback, which a stream lacks.
    await this.query('DO 0')
    const connection = await this.connected()
    const query = connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.buffer() } as QueryOptions)
    let columns: Page['columns'] = []
    query.on('fields', (fields: unknown) => (columns = (fields as FieldPacket[]).map(columnOf)))
    const stream = query.stream({ highWaterMark: size })
    const onLost = (error: Error): void => void stream.destroy(error)
    connection.on('error', onLost)
    let rows: unknown[][] = []
    try {
      for await (const row of stream as AsyncIterable<unknown[]>) {
        if (rows.push(row) < size) continue
        yield { columns, rows }
        rows = []
      }
    } catch (error) {
      throw wrapError(error)
    } finally {
      connection.off('error', onLost)
    }
    if (rows.length > 0) yield { columns, rows }
  }

  /** The driver cannot pipeline, so statements are sent as scripts, like Connector/J's `rewriteBatchedStatements`. */
  async write(statements: readonly Statement[]): Promise<void> {
    const maxBytes = this.#maxPacketBytes - PACKET_OVERHEAD_BYTES
    // A character takes up to three bytes.
    const maxLength = Math.min(MAX_SCRIPT_BYTES, maxBytes) / 3
    let script = ''
    const flush = async (): Promise<void> => {
      if (script !== '') await this.query(script)
      script = ''
    }
    for (const [sql, values] of statements) {
      const text = withLiterals(sql, values)
      if (script.length + text.length > maxLength) await flush()
      if (text.length <= maxLength) {
        script += `${text};`
        continue
      }
      // The server would close the connection, which looks like an outage.
      if (sizeOf(values) > maxBytes) {
        const message = `the row exceeds the server's max_allowed_packet of ${this.#maxPacketBytes} bytes`
        throw Object.assign(new Error(message), { sqlState: '22001' })
      }
      // A large value might not fit a packet in hexadecimal.
      await this.#run(bindParameters(sql, values), 'execute')
    }
    await flush()
  }

  /** `shop.orders` is the table `orders` in the database `shop`. */
  table(name: string): string {
    return name.split('.').map(quoteIdentifier).join('.')
  }

  async describe(sql: string): Promise<readonly Column[]> {
    const connection = await this.connected()
    return await new Promise((resolve, reject) => {
      connection.query(sql, (error, _rows, fields) =>
        error === null ? resolve(fields.map(columnOf)) : reject(wrapError(error)),
      )
    })
  }

  async tables(): Promise<readonly ListedTable[]> {
    return (await this.query(TABLES_QUERY)).map(({ schema, name, type, isVisible }) => ({
      catalog: '',
      schema: String(schema),
      name: String(name),
      type: type === 'BASE TABLE' || type === 'SYSTEM VERSIONED' ? 'TABLE' : String(type),
      isVisible: Number(isVisible) === 1,
      isInScope: isVisible === null || Number(isVisible) === 1,
    }))
  }

  async columns(table: string): Promise<readonly DeclaredColumn[]> {
    const [name, schema = null] = table.split('.').reverse()
    return (await this.query(COLUMNS_QUERY, [schema, name])).map((row) => ({
      name: String(row['name']),
      type: String(row['type']),
      isRequired: row['nullable'] === 'NO',
      fullType: String(row['fullType']),
      isGenerated: /(?:STORED|VIRTUAL) GENERATED/.test(String(row['extra'])),
      isCounter: String(row['extra']).includes('auto_increment'),
      hasZone: String(row['type']) === 'timestamp',
    }))
  }

  typeOf(schema: Schema, isKey: boolean): string | null {
    if (schema.name === LogicalType.decimal) return `DECIMAL(65, ${schema.parameters?.['scale'] ?? 0})`
    return (
      SQL_TYPES[schema.name ?? ''] ?? (isKey ? KEY_TYPES[schema.type] : undefined) ?? SQL_TYPES[schema.type] ?? null
    )
  }

  widerType(column: DeclaredColumn, schema: Schema, value: unknown): string | null {
    return widerType('mysql', column, schema, value)
  }

  async changeType(table: string, { name }: DeclaredColumn, type: string): Promise<void> {
    // MODIFY replaces the whole definition, which only SHOW CREATE TABLE reveals.
    const [row] = await this.query(`SHOW CREATE TABLE ${this.table(table)}`)
    const prefix = `  ${quoteIdentifier(name)} `
    const line = String(row?.['Create Table'])
      .split('\n')
      .find((candidate) => candidate.startsWith(prefix))
    if (line === undefined) throw new ConfigError(`cannot widen column ${name} of ${table}. Change its type to ${type}`)
    const attributes = line.slice(prefix.length).replace(/^\S+/, '').replace(/,$/, '')
    await this.query(`ALTER TABLE ${this.table(table)} MODIFY${prefix}${type}${attributes}`)
  }

  /** DDL cannot be rolled back, so this performs only the conversions that no value can fail. */
  async convertColumn(table: string, column: DeclaredColumn, type: string): Promise<string | null> {
    const isLossless =
      type === 'LONGTEXT' ? !/bit|blob|binary/.test(column.type) : column.type === 'date' && type.startsWith('DATETIME')
    if (!isLossless) return 'stored values might change'
    await this.changeType(table, column, type)
    return null
  }

  onConflict(keys: readonly string[], others: readonly string[]): string {
    const changed = (others.length === 0 ? keys : others).map(quoteIdentifier)
    return `ON DUPLICATE KEY UPDATE ${changed.map((name) => `${name} = VALUES(${name})`).join(', ')}`
  }

  hashOf(column: string): string {
    return `crc32(${column})`
  }

  parameter(schema: Schema | null, value: unknown): unknown {
    if (value instanceof Date) {
      const text = value.toISOString().replace('T', ' ').slice(0, -1)
      if (schema?.name === LogicalType.date) return text.slice(0, 10)
      return schema?.name === LogicalType.time ? text.slice(11) : text
    }
    if (schema?.name === SqlType.bits && typeof value === 'string') {
      return Buffer.from(
        BigInt(`0b${value}`)
          .toString(16)
          .padStart(Math.ceil(value.length / 8) * 2, '0'),
        'hex',
      )
    }
    if (typeof value === 'boolean') return value ? 1 : 0
    if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length)
    return typeof value === 'object' && value !== null ? textOf(schema, value) : value
  }

  failure(error: unknown): FailureKind {
    return classifyError(error)
  }

  async close(): Promise<void> {
    const connection = this.#connection
    this.#connection = null
    if (connection !== null) await new Promise<void>((resolve) => connection.end(() => resolve()))
  }

  async #run({ sql, values }: { sql: string; values: unknown[] }, method: 'query' | 'execute'): Promise<unknown> {
    const connection = await this.connected()
    return await new Promise((resolve, reject) => {
      const done = (error: Error | null, rows: unknown): void =>
        error === null ? resolve(rows) : reject(wrapError(error))
      if (method === 'query') connection.query(sql, values, done)
      else connection.execute(sql, values as ExecuteValues, done)
    })
  }

  /** Returns the driver's connection, opening it if necessary. */
  async connected(): Promise<Connection> {
    if (this.#connection !== null) return this.#connection
    const mode = mySqlTlsMode(this.#url.searchParams)
    try {
      return await this.#open(mode)
    } catch (error) {
      const { code = '' } = ((error as Error).cause ?? error) as { code?: string }
      if (mode === 'preferred' && code.startsWith('HANDSHAKE_')) return await this.#open('disabled')
      // The first login with this method needs TLS.
      const needsTls = mode === 'disabled' && (error as Error).message.includes('caching_sha2_password')
      if (needsTls) return await this.#open('required')
      throw code.startsWith('HANDSHAKE_')
        ? new ConfigError(`the TLS handshake failed: ${(error as Error).message}`)
        : error
    }
  }

  async #open(mode: string): Promise<Connection> {
    const { hostname, port, username, password, pathname, searchParams } = this.#url
    const connection = createConnection({
      host: hostname,
      port: port === '' ? 3306 : Number(port),
      user: this.#user ?? searchParams.get('user') ?? decodeURIComponent(username),
      password: this.#password ?? searchParams.get('password') ?? decodeURIComponent(password),
      database: decodeURIComponent(pathname.slice(1)),
      connectTimeout: CONNECT_TIMEOUT_MS,
      // A reader of the binary log never writes, so only keepalive reveals a server that has vanished in a failover.
      keepAliveInitialDelay: KEEPALIVE_DELAY_MS,
      charset: 'utf8mb4',
      supportBigNumbers: true,
      multipleStatements: this.#access === 'write',
      // MySQL generates a self-signed certificate. As in Connector/J, only the verify modes check it.
      ...(mode === 'disabled'
        ? {}
        : { ssl: { rejectUnauthorized: mode.startsWith('verify'), verifyIdentity: mode === 'verify_identity' } }),
    })
    // Without a listener, a lost connection would crash the worker. The next statement fails, and its caller opens a
    // new connection.
    connection.on('error', () => {})
    this.#connection = connection
    try {
      for (const sql of [...this.#firstStatements, SESSION_SETUP_SQL]) await this.query(sql)
      const [server] = await this.query('SELECT @@max_allowed_packet AS bytes, @@binlog_format AS format')
      this.#maxPacketBytes = Number(server!['bytes'])
      if (this.#access === 'write' && server!['format'] !== 'STATEMENT') await this.query(READ_COMMITTED_SQL)
    } catch (error) {
      this.#connection = null
      connection.destroy()
      throw error
    }
    return connection
  }
}

const KEEPALIVE_DELAY_MS = 30_000

function sizeOf(values: readonly unknown[]): number {
  return values.reduce<number>(
    (sum, value) => sum + Buffer.byteLength(Buffer.isBuffer(value) ? value : String(value)),
    0,
  )
}

function withLiterals(sql: string, values: readonly unknown[]): string {
  return replaceParameters(sql, (index) => literalOf(values[index]))
}

/** Contains no backslash, whose meaning depends on NO_BACKSLASH_ESCAPES. The driver's escaping ignores that mode. */
function literalOf(value: unknown): string {
  if (value === null || value === undefined) return 'NULL'
  if (Buffer.isBuffer(value)) return `_binary X'${value.toString('hex')}'`
  const text = String(value as string | number | bigint)
  if (Number.isFinite(value) || typeof value === 'bigint') return text
  return text.includes('\\') ? `_utf8mb4 X'${Buffer.from(text).toString('hex')}'` : `'${text.replaceAll("'", "''")}'`
}

/** MySQL supports only `?` placeholders. */
function bindParameters(sql: string, values: readonly unknown[]): { sql: string; values: unknown[] } {
  if (values.length === 0) return { sql, values: [] }
  const used: unknown[] = []
  const text = replaceParameters(sql, (index) => {
    used.push(values[index])
    return '?'
  })
  return { sql: text, values: used }
}

/** Any error that the server did not send is treated as a network error. */
function wrapError(error: unknown): Error {
  const { sqlState } = error as { sqlState?: string }
  return sqlState === undefined ? new RetriableError(messageOf(error), { cause: error }) : (error as Error)
}
