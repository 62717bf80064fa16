import { readFileSync } from 'node:fs'
import pg from 'pg'
import { allowedPath } from '../../worker/reach.ts'
import { wrapped } from '../jdbc/postgres-errors.ts'
import type { PostgresConfig } from './postgres-config.ts'

const CONNECT_LIMIT_MS = 10_000
const TEXTS = { getTypeParser: () => (text: string) => text }
/** Values in the log have the same form as those of queries. */
const SETTINGS = `SET TIME ZONE 'UTC'; SET DateStyle = 'ISO'; SET IntervalStyle = 'iso_8601'; SET bytea_output = 'hex'; SET extra_float_digits = 3`

export interface TextResult {
  readonly columns: readonly { readonly name: string; readonly type: number; readonly modifier: number }[]
  readonly rows: readonly (readonly (string | null)[])[]
}

export class PostgresConnection {
  readonly client: pg.Client

  private constructor(client: pg.Client) {
    this.client = client
  }

  /** With `replication`, the connection also understands the commands of replication. */
  static async open(config: PostgresConfig, replication: boolean = false): Promise<PostgresConnection> {
    const mode = config['database.sslmode']
    try {
      return await PostgresConnection.#open(config, replication, tlsOf(config))
    } catch (error) {
      if (mode !== 'prefer' || !String(error).includes('does not support SSL')) throw wrapped(error)
    }
    return await PostgresConnection.#open(config, replication, false).catch((error: unknown) => {
      throw wrapped(error)
    })
  }

  static async #open(
    config: PostgresConfig,
    replication: boolean,
    ssl: pg.ClientConfig['ssl'],
  ): Promise<PostgresConnection> {
    const options = {
      host: config['database.hostname'],
      port: config['database.port'],
      user: config['database.user'],
      password: config['database.password'] ?? undefined,
      database: config['database.dbname'],
      connectionTimeoutMillis: CONNECT_LIMIT_MS,
      keepAlive: true,
      application_name: 'ottla connect',
      ssl,
      ...(replication ? { replication: 'database' } : {}),
    }
    const client = new pg.Client(options)
    // Without a listener, a lost connection would end the worker. The next statement fails.
    client.on('error', () => {})
    await client.connect()
    await client.query(SETTINGS)
    return new PostgresConnection(client)
  }

  async query<T>(sql: string, values: readonly unknown[] = []): Promise<readonly T[]> {
    try {
      const { rows } = await this.client.query(sql, values.length === 0 ? undefined : [...values])
      return rows as T[]
    } catch (error) {
      throw wrapped(error)
    }
  }

  /** All values are strings. */
  async texts(sql: string): Promise<TextResult> {
    try {
      const { fields, rows } = await this.client.query({ text: sql, rowMode: 'array', types: TEXTS })
      const columns = fields.map(({ name, dataTypeID, dataTypeModifier }) => ({
        name,
        type: dataTypeID,
        modifier: dataTypeModifier,
      }))
      return { columns, rows: rows as unknown as (string | null)[][] }
    } catch (error) {
      throw wrapped(error)
    }
  }

  async close(): Promise<void> {
    await this.client.end().catch(() => {})
  }
}

function tlsOf(config: PostgresConfig): pg.ClientConfig['ssl'] {
  const file = config['database.sslrootcert']
  const ca = file === '' ? {} : { ca: readFileSync(allowedPath(file), 'utf8') }
  switch (config['database.sslmode']) {
    case 'disable':
      return false
    case 'verify-full':
      return ca
    case 'verify-ca':
      return { ...ca, checkServerIdentity: () => undefined }
    default:
      return { rejectUnauthorized: false }
  }
}
