import { assert } from '@ottla/base'
import pg from 'pg'
import { textOf } from '../../converters/simple.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'
import type { FailureKind } from '../reconnect.ts'
import { KEEPALIVE_DELAY_MS } from '../reconnect.ts'
import {
  type Access,
  type Column,
  type Database,
  type DeclaredColumn,
  type ListedTable,
  onConflictClause,
  type Page,
  quoteIdentifier,
  SqlType,
  type Statement,
} from './database.ts'
import { columnOf } from './postgres-columns.ts'
import { classifyError, wrapError } from './postgres-errors.ts'
import { widerType } from './widening.ts'

const CONNECT_TIMEOUT_MS = 10_000

const SQL_TYPES: Readonly<Record<string, string>> = {
  int8: 'SMALLINT',
  int16: 'SMALLINT',
  int32: 'INT',
  int64: 'BIGINT',
  float: 'REAL',
  double: 'DOUBLE PRECISION',
  boolean: 'BOOLEAN',
  string: 'TEXT',
  bytes: 'BYTEA',
  [LogicalType.decimal]: 'DECIMAL',
  [LogicalType.date]: 'DATE',
  [LogicalType.time]: 'TIME',
  [LogicalType.timestamp]: 'TIMESTAMP',
  [SqlType.date]: 'DATE',
  [SqlType.time]: 'TIME',
  [SqlType.zonedTime]: 'TIMETZ',
  [SqlType.timestamp]: 'TIMESTAMP',
  [SqlType.zonedTimestamp]: 'TIMESTAMPTZ',
  [SqlType.interval]: 'INTERVAL',
  [SqlType.decimal]: 'DECIMAL',
  [SqlType.json]: 'JSON',
  [SqlType.uuid]: 'UUID',
  [SqlType.bits]: 'VARBIT',
}

const TABLES_QUERY = `
SELECT current_database() AS catalog, nspname AS schema, relname AS name, pg_table_is_visible(c.oid) AS "isVisible",
  NOT $1 OR nspname = ANY (current_schemas(false)) AS "isInScope",
  CASE relkind WHEN 'r' THEN 'TABLE' WHEN 'p' THEN 'PARTITIONED TABLE' WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW'
    ELSE 'FOREIGN TABLE' END AS type
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema' ORDER BY 2, 3`

/** Domains resolve to their base type. */
const COLUMNS_QUERY = `
SELECT attname AS name, format_type(base, NULL) AS type, attnotnull AS "isRequired",
  format_type(base, greatest(atttypmod, typtypmod)) AS "fullType", attidentity = 'a' AS "isAlwaysIdentity",
  attgenerated <> '' AS "isGenerated",
  attidentity <> '' OR coalesce(pg_get_expr(adbin, adrelid) LIKE 'nextval(%', false) AS "isCounter",
  base IN ('timestamptz'::regtype, 'timetz'::regtype) AS "hasZone"
FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum,
  LATERAL (SELECT coalesce(nullif(typbasetype, 0), oid) AS base, typtypmod FROM pg_type WHERE oid = atttypid) AS t
WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`

/**
 * Any user can see these locks. Drawing an id or writing a row takes RowExclusiveLock. But `now()` is the time at which
 * a transaction began, so with timestamps, one that has only read counts too. Autovacuum has no user.
 */
const OPEN_TRANSACTIONS_QUERY = `
SELECT DISTINCT coalesce('process ' || l.pid, 'prepared transaction') || ' (' || virtualtransaction || ')' AS id
FROM pg_locks l LEFT JOIN pg_stat_activity a USING (pid), pg_database d
WHERE d.datname = current_database() AND coalesce(a.datid, l.database) = d.oid
  AND (l.pid IS NULL OR (l.pid <> pg_backend_pid() AND usesysid IS NOT NULL))
  AND (mode = 'RowExclusiveLock' OR ($1 AND locktype = 'virtualxid'))`

/** Values remain strings, because a Date would lose the microseconds. */
const RAW_ROW_OPTIONS = { rowMode: 'array', types: { getTypeParser: () => (text: string) => text } } as const

export class Postgres implements Database {
  readonly rowLock = ' FOR UPDATE'
  readonly ignoresCase = false
  readonly #url: string
  readonly #privateKey: string | null
  /** JDBC's name for the search path. */
  readonly #currentSchema: string | null
  readonly #access: Access
  #client: pg.Client | null = null

  constructor(
    url: URL,
    user: string | null,
    password: string | null,
    privateKey: string | null = null,
    access: Access = 'read',
  ) {
    this.#access = access
    this.#privateKey = privateKey
    const full = new URL(url)
    if (user !== null) full.searchParams.set('user', user)
    if (password !== null) full.searchParams.set('password', password)
    // Gives `sslmode` the same meaning as in libpq.
    if (full.searchParams.has('sslmode')) full.searchParams.set('uselibpqcompat', 'true')
    this.#url = full.href
    this.#currentSchema = full.searchParams.get('currentSchema')
  }

  async query(sql: string, values: readonly unknown[] = []): Promise<readonly Record<string, unknown>[]> {
    return (await this.#run({ text: sql, values: [...values] })).rows
  }

  async *pages(sql: string, size: number): AsyncIterable<Page> {
    await this.query('BEGIN READ ONLY')
    try {
      await this.query(`DECLARE page NO SCROLL CURSOR FOR ${sql}`)
      for (let count = size; count === size;) {
        const { fields, rows } = await this.#run({ text: `FETCH ${size} FROM page`, ...RAW_ROW_OPTIONS })
        count = rows.length
        if (count > 0) yield { columns: fields.map(columnOf), rows: rows as unknown as unknown[][] }
      }
    } finally {
      await this.query('ROLLBACK').catch(() => {})
    }
  }

  async openTransactions(hasTimes: boolean): Promise<readonly string[]> {
    return (await this.query(OPEN_TRANSACTIONS_QUERY, [hasTimes])).map(({ id }) => String(id))
  }

  /** Statements are not prepared, because they would keep their parameter types after a column is widened. */
  async write(statements: readonly Statement[]): Promise<void> {
    assert(this.#client !== null, 'a transaction is open')
    const client = this.#client
    const { stream } = client.connection
    stream.cork()
    const pending = statements.map(([sql, values]) => client.query(sql, [...values]))
    stream.uncork()
    // An error aborts the transaction, so the statements behind it have no effect.
    const failed = (await Promise.allSettled(pending)).find((result) => result.status === 'rejected')
    if (failed !== undefined) throw wrapError(failed.reason)
  }

  /** `sales.orders` is the table `orders` in the schema `sales`. */
  table(name: string): string {
    return name.split('.').map(quoteIdentifier).join('.')
  }

  async describe(sql: string): Promise<readonly Column[]> {
    return (await this.#run({ text: sql })).fields.map(columnOf)
  }

  async tables(): Promise<readonly ListedTable[]> {
    return (await this.query(TABLES_QUERY, [this.#currentSchema !== null])) as unknown as ListedTable[]
  }

  async columns(table: string): Promise<readonly DeclaredColumn[]> {
    return (await this.query(COLUMNS_QUERY, [this.table(table)])) as unknown as DeclaredColumn[]
  }

  typeOf(schema: Schema): string | null {
    if (schema.type === 'array') return this.typeOf(schema.items!)?.concat('[]') ?? null
    return SQL_TYPES[schema.name ?? ''] ?? SQL_TYPES[schema.type] ?? null
  }

  widerType(column: DeclaredColumn, schema: Schema, value: unknown): string | null {
    return widerType('postgres', column, schema, value)
  }

  async changeType(table: string, { name }: DeclaredColumn, type: string): Promise<void> {
    await this.query(`ALTER TABLE ${this.table(table)} ALTER COLUMN ${quoteIdentifier(name)} TYPE ${type}`)
  }

  /** A value survives if converting it back restores it. Any two types convert through text, or raise an error. */
  async convertColumn(table: string, { name, fullType }: DeclaredColumn, type: string): Promise<string | null> {
    const [relation, column] = [this.table(table), quoteIdentifier(name)]
    const converted = `${column}::text::${type}`
    try {
      await this.query(`BEGIN; LOCK TABLE ${relation}`)
      const changed = await this.query(
        `SELECT FROM ${relation} WHERE ${converted}::text::${fullType}::text <> ${column}::text LIMIT 1`,
      )
      if (changed.length === 0) {
        await this.query(`ALTER TABLE ${relation} ALTER ${column} TYPE ${type} USING ${converted}`)
      }
      await this.query('COMMIT')
      return changed.length === 0 ? null : 'stored values would change'
    } catch (error) {
      if (classifyError(error) === 'transient') throw error
      await this.query('ROLLBACK')
      return (error as Error).message
    }
  }

  onConflict(keys: readonly string[], others: readonly string[]): string {
    return onConflictClause(keys, others)
  }

  hashOf(column: string): string {
    return `hashtextextended(${column}::text COLLATE "C", 0)`
  }

  parameter(schema: Schema | null, value: unknown, type: string): unknown {
    if (Array.isArray(value) && type.endsWith('[]')) {
      return value.map((item) =>
        this.parameter(schema?.items ?? null, item ?? null, type.startsWith('json') ? '' : type),
      )
    }
    if (value instanceof Date) {
      const text = value.toISOString()
      if (schema?.name === LogicalType.date) return text.slice(0, 10)
      return schema?.name === LogicalType.time ? text.slice(11, -1) : text
    }
    if (Object.is(value, -0) && /^(?:real|double)/.test(type)) return '-0'
    if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length)
    return typeof value === 'object' && value !== null ? textOf(schema, value) : value
  }

  failure(error: unknown): FailureKind {
    return classifyError(error)
  }

  async close(): Promise<void> {
    const client = this.#client
    this.#client = null
    await client?.end()
  }

  async #run(query: pg.QueryConfig): Promise<pg.QueryResult<Record<string, unknown>>> {
    try {
      // Without a wait, statements keep the order of their calls, also beside those of `write`.
      const client = this.#client ?? (await this.#connect())
      return await client.query<Record<string, unknown>>(query)
    } catch (error) {
      throw wrapError(error)
    }
  }

  async #connect(): Promise<pg.Client> {
    const client = new pg.Client({
      connectionString: this.#url,
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEPALIVE_DELAY_MS,
      pipeline: this.#access === 'write',
    })
    // The driver has read `sslkey` again, and the file may have changed since its check.
    if (this.#privateKey !== null && client.ssl) Object.assign(client.ssl, { key: this.#privateKey })
    // Without a listener, a lost connection would crash the worker. The next statement fails, and its caller opens a
    // new connection.
    client.on('error', () => {})
    await client.connect()
    await client.query(`SET TIME ZONE 'UTC'; SET DateStyle = 'ISO'`)
    if (this.#currentSchema !== null) {
      await client.query(`SELECT set_config('search_path', $1, false)`, [this.#currentSchema])
    }
    this.#client = client
    return client
  }
}
