import pg from 'pg'
import { textOf } from '../../converters/simple.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { type Database, type Failure, onConflict, type Page, quoted } from './database.ts'
import { columnOf } from './postgres-columns.ts'
import { failureOf, wrapped } from './postgres-errors.ts'

const CONNECT_LIMIT_MS = 10_000

const TYPES: Readonly<Record<string, string>> = {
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
}

/** Values stay texts, because a Date would lose the microseconds. */
const RAW_ROWS = { rowMode: 'array', types: { getTypeParser: () => (text: string) => text } } as const

export class Postgres implements Database {
  readonly #url: string
  #client: pg.Client | null = null
  /** The names of prepared statements by their text. */
  readonly #names = new Map<string, string>()

  constructor(url: URL, user: string | null, password: string | null) {
    const full = new URL(url)
    if (user !== null) full.searchParams.set('user', user)
    if (password !== null) full.searchParams.set('password', password)
    // `sslmode` then has the meaning that it has in PostgreSQL's own programs.
    if (full.searchParams.has('sslmode')) full.searchParams.set('uselibpqcompat', 'true')
    this.#url = full.href
  }

  async query(sql: string, values: readonly unknown[] = []): Promise<readonly Record<string, unknown>[]> {
    return (await this.#run({ text: sql, values: [...values] })).rows
  }

  async *pages(sql: string, size: number): AsyncIterable<Page> {
    await this.query('BEGIN READ ONLY')
    try {
      await this.query(`DECLARE page NO SCROLL CURSOR FOR ${sql}`)
      for (let count = size; count === size; ) {
        const { fields, rows } = await this.#run({ text: `FETCH ${size} FROM page`, ...RAW_ROWS })
        count = rows.length
        if (count > 0) yield { columns: fields.map(columnOf), rows: rows as unknown as unknown[][] }
      }
    } finally {
      await this.query('ROLLBACK').catch(() => {})
    }
  }

  async write(sql: string, values: readonly unknown[]): Promise<void> {
    const name = this.#names.get(sql) ?? `write-${this.#names.size}`
    this.#names.set(sql, name)
    await this.#run({ name, text: sql, values: [...values] })
  }

  /** `sales.orders` is the table `orders` in the schema `sales`. */
  table(name: string): string {
    return name.split('.').map(quoted).join('.')
  }

  fullName(name: string): string {
    return name.includes('.') ? name : `public.${name}`
  }

  async columns(table: string): Promise<readonly string[]> {
    const rows = await this.query(
      'SELECT attname AS name FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped',
      [this.table(table)],
    )
    return rows.map(({ name }) => String(name))
  }

  typeOf(schema: Schema): string | null {
    return TYPES[schema.name ?? ''] ?? TYPES[schema.type] ?? null
  }

  onConflict(keys: readonly string[], others: readonly string[]): string {
    return onConflict(keys, others)
  }

  parameter(schema: Schema | null, value: unknown): unknown {
    if (value instanceof Date) {
      const text = value.toISOString()
      if (schema?.name === LogicalType.date) return text.slice(0, 10)
      return schema?.name === LogicalType.time ? text.slice(11, -1) : text
    }
    if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length)
    return typeof value === 'object' && value !== null ? textOf(schema, value) : value
  }

  failure(error: unknown): Failure {
    return failureOf(error)
  }

  async close(): Promise<void> {
    const client = this.#client
    this.#client = null
    await client?.end()
  }

  async #run(query: pg.QueryConfig): Promise<pg.QueryResult<Record<string, unknown>>> {
    try {
      const client = await this.#connected()
      return await client.query<Record<string, unknown>>(query)
    } catch (error) {
      throw wrapped(error)
    }
  }

  async #connected(): Promise<pg.Client> {
    if (this.#client !== null) return this.#client
    const client = new pg.Client({
      connectionString: this.#url,
      connectionTimeoutMillis: CONNECT_LIMIT_MS,
      keepAlive: true,
    })
    // Without a listener, a lost connection would end the worker. The next statement fails, and its caller opens a new
    // connection.
    client.on('error', () => {})
    await client.connect()
    await client.query(`SET TIME ZONE 'UTC'; SET DateStyle = 'ISO'`)
    this.#client = client
    return client
  }
}
