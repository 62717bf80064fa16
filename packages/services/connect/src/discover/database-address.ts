/** Reads the address of a database. */

import { stat } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { basename, resolve } from 'node:path'
import type { Props } from '../config/read.ts'
import { type Database, openDatabase, parseServerUrl } from '../connectors/jdbc/database.ts'
import { POSTGRES_TLS_FILES, validateUrlParameters } from '../connectors/jdbc/url-parameters.ts'
import { ConfigError } from '../errors.ts'
import { explainFailure } from './failures.ts'

export interface DatabaseAddress {
  readonly kind: 'postgres' | 'mysql' | 'sqlite'
  readonly name: string
  /** The settings of the JDBC connectors. */
  readonly connection: Props
}

export async function parseDatabaseAddress(address: string): Promise<DatabaseAddress> {
  return address.startsWith('sqlite:')
    ? await parseFileAddress(address.slice('sqlite:'.length))
    : parseServerAddress(address)
}

/** Runs `work` on a connection, and translates failures to actionable errors. */
export async function withDatabase<T>(
  { connection }: DatabaseAddress,
  work: (database: Database) => Promise<T>,
): Promise<T> {
  const database = await openDatabase({
    'connection.url': connection['connection.url']!,
    'connection.user': connection['connection.user'] ?? null,
    'connection.password': connection['connection.password'] ?? null,
    'max.retries': 0,
    'retry.backoff.ms': 0,
  })
  try {
    return await work(database)
  } catch (error) {
    throw error instanceof ConfigError ? error : explainFailure(error, connection)
  } finally {
    await database.close()
  }
}

async function parseFileAddress(path: string): Promise<DatabaseAddress> {
  const file = resolve(path)
  // SQLite would create a missing file.
  if ((await stat(file).catch(() => null))?.isFile() !== true) throw new ConfigError(`file ${file} does not exist`)
  const name = basename(file).replace(/(?<=.)\.\w+$/, '')
  return { kind: 'sqlite', name, connection: { 'connection.url': `jdbc:sqlite:${file}` } }
}

/** The worker may have a different environment and OS user, so credentials are always set explicitly. */
function parseServerAddress(address: string): DatabaseAddress {
  const url = parseServerUrl(address)
  if (url === null) {
    throw new ConfigError(
      'invalid database URL. Expected postgres://USER:PASSWORD@HOST/DATABASE, with special characters in the password percent-encoded (@ is %40)',
    )
  }
  const problem = validateUrlParameters(url)
  if (problem !== null) throw new ConfigError(problem)
  const kind = url.protocol.startsWith('postgres') ? 'postgres' : 'mysql'
  const variables = kind === 'postgres' ? (['PGUSER', 'PGPASSWORD'] as const) : (['USER', 'MYSQL_PWD'] as const)
  const user = decodeURIComponent(url.username) || (process.env[variables[0]] ?? userInfo().username)
  const password = decodeURIComponent(url.password) || process.env[variables[1]]
  const name = decodeURIComponent(url.pathname.slice(1)) || user
  if (kind === 'postgres') completeTlsParameters(url.searchParams)
  url.username = ''
  url.password = ''
  url.pathname = `/${encodeURIComponent(name)}`
  const connection = {
    'connection.url': `jdbc:${url.href}`.replace('jdbc:postgres:', 'jdbc:postgresql:'),
    'connection.user': user,
    ...(password === undefined ? {} : { 'connection.password': password }),
  }
  return { kind, name, connection }
}

/** The worker has neither the user's environment nor their working directory. */
function completeTlsParameters(parameters: URLSearchParams): void {
  for (const name of ['sslmode', ...POSTGRES_TLS_FILES]) {
    const value = parameters.get(name) ?? process.env[`PG${name.toUpperCase()}`]
    if (value) parameters.set(name, name === 'sslmode' ? value : resolve(value))
  }
}
