import pg from 'pg'
import { ConfigError } from '../../../errors.ts'
import { wrapError } from '../../jdbc/postgres-errors.ts'
import { KEEPALIVE_DELAY_MS } from '../../reconnect.ts'
import { readPrivateKey, readTlsFile } from '../../tls-files.ts'
import type { PostgresConfig } from './config.ts'

const CONNECT_TIMEOUT_MS = 10_000
const TEXT_PARSERS = { getTypeParser: () => (text: string) => text }
/** Ensures that the log and query results format values identically. */
const SESSION_SETUP_SQL = `SET TIME ZONE 'UTC'; SET DateStyle = 'ISO'; SET IntervalStyle = 'iso_8601'; SET bytea_output = 'hex'; SET extra_float_digits = 3; SET standard_conforming_strings = on`

export interface TextResult {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly (string | null)[])[]
}

export class PostgresConnection {
  readonly client: pg.Client

  private constructor(client: pg.Client) {
    this.client = client
  }

  /** With `replication`, the connection also accepts replication commands. */
  static async open(config: PostgresConfig, replication: boolean = false): Promise<PostgresConnection> {
    const mode = config['database.sslmode']
    const tls = await tlsOptions(config)
    try {
      return await PostgresConnection.#open(config, replication, tls)
    } catch (error) {
      if ((mode !== 'prefer' && mode !== 'allow') || !String(error).includes('does not support SSL')) {
        throw wrapError(error)
      }
    }
    return await PostgresConnection.#open(config, replication, false).catch((error: unknown) => {
      throw wrapError(error)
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
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEPALIVE_DELAY_MS,
      application_name: 'ottla connect',
      ssl,
      ...(replication ? { replication: 'database' } : {}),
    }
    const client = new pg.Client(options)
    // Without a listener, a lost connection would crash the worker. The next statement fails.
    client.on('error', () => {})
    await client.connect()
    const initial = config['database.initial.statements'].match(/(?:[^;]|;;)+/g) ?? []
    try {
      for (const sql of [...initial, SESSION_SETUP_SQL]) await client.query(sql.replaceAll(';;', ';'))
    } catch (error) {
      await client.end().catch(() => {})
      throw error
    }
    return new PostgresConnection(client)
  }

  async query<T>(sql: string, values: readonly unknown[] = []): Promise<readonly T[]> {
    try {
      const { rows } = await this.client.query(sql, values.length === 0 ? undefined : [...values])
      return rows as T[]
    } catch (error) {
      throw wrapError(error)
    }
  }

  /** Runs a query, and returns all values in text form. */
  async texts(sql: string): Promise<TextResult> {
    try {
      const { fields, rows } = await this.client.query({ text: sql, rowMode: 'array', types: TEXT_PARSERS })
      return { columns: fields.map(({ name }) => name), rows: rows as unknown as (string | null)[][] }
    } catch (error) {
      throw wrapError(error)
    }
  }

  async close(): Promise<void> {
    await this.client.end().catch(() => {})
  }
}

async function tlsOptions(config: PostgresConfig): Promise<pg.ClientConfig['ssl']> {
  const file = config['database.sslrootcert']
  const files = {
    ...(file === '' ? {} : { ca: await readTlsFile(file) }),
    ...(await loadClientCertificate(config)),
  }
  switch (config['database.sslmode']) {
    case 'disable':
      return false
    case 'verify-full':
      return files
    case 'verify-ca':
      return { ...files, checkServerIdentity: () => undefined }
    default:
      return { ...files, rejectUnauthorized: false }
  }
}

/** The JDBC driver takes keys in DER, so many users have such a file. */
async function loadClientCertificate(
  config: PostgresConfig,
): Promise<{ readonly cert?: Buffer; readonly key?: string }> {
  const { 'database.sslcert': cert, 'database.sslkey': keyFile, 'database.sslpassword': passphrase } = config
  if (cert === '' && keyFile === '') return {}
  if (cert === '' || keyFile === '') throw new ConfigError('set both database.sslcert and database.sslkey')
  return { cert: await readTlsFile(cert), key: await readPrivateKey(keyFile, passphrase ?? '') }
}
