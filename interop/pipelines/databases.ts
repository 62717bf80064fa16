// Database servers that all rounds share, and connections that return each value as the server's own text.
import mysql from 'mysql2/promise'
import pg from 'pg'
import { startMariaDb } from '../connect/servers/mariadb.ts'
import { PASSWORD, startPostgres, USER } from '../connect/servers/postgres.ts'
import { commandOutput } from '../harness/process.ts'
import { type Dialect, POSTGRES_TYPE_DEFINITIONS } from './column-types.ts'
import type { Row } from './rows.ts'
import { type Column, quote, type Table } from './tables.ts'

export interface Database extends AsyncDisposable {
  readonly dialect: Dialect
  readonly name: string
  /** The address for `ottla connect create`. */
  readonly url: string
  /** Runs statements that are separated by semicolons. */
  execute(sql: string): Promise<void>
  query(sql: string): Promise<readonly Row[]>
  /** Opens another session. */
  connect(): Promise<Database>
  /** Terminates every connection to the server except the tests' own, as a restart or failover would. */
  dropConnections(): Promise<void>
}

export interface DatabaseServer {
  createDatabase(name: string): Promise<Database>
  stop(): Promise<void>
}

export function startDatabaseServer(kind: Dialect | 'mysql'): Promise<DatabaseServer> {
  return kind === 'postgres' ? startPostgresServer() : startMariaDbServer(kind)
}

/** Dumps a table with the database's own program. Resolves to a function that loads it, once it is dropped or empty. */
export async function dumpTable(
  { dialect, url, name }: Database,
  table: string,
  file: string,
  { isDataOnly = false }: { readonly isDataOnly?: boolean } = {},
): Promise<() => Promise<unknown>> {
  if (dialect === 'postgres') {
    await commandOutput('pg_dump', ['--table', table, ...(isDataOnly ? ['--data-only'] : []), '--file', file, url])
    return () => commandOutput('psql', ['-X', '-v', 'ON_ERROR_STOP=1', '--file', file, url])
  }
  const login = [
    '--no-defaults',
    '--host=127.0.0.1',
    `--port=${new URL(url).port}`,
    `--user=${USER}`,
    `--password=${PASSWORD}`,
  ]
  const options = isDataOnly ? ['--no-create-info'] : []
  await commandOutput('mariadb-dump', [...login, ...options, `--result-file=${file}`, name, table])
  return () => commandOutput('mariadb', [...login, '--execute', `source ${file}`, name])
}

/** Reads the current columns of a table, or of its copy with the same name. */
export function readTable(
  database: Database,
  { name, columns }: Table,
  from: string = quote(name),
): Promise<readonly Row[]> {
  return database.query(
    `SELECT ${columns.map((column) => selectColumn(database.dialect, column)).join(', ')} FROM ${from}`,
  )
}

function selectColumn(dialect: Dialect, { name, type: { kind } }: Column): string {
  const column = quote(name)
  if (kind === 'bytes') return dialect === 'postgres' ? `encode(${column}, 'hex')` : `lower(hex(${column}))`
  // MariaDB prints only six digits of a FLOAT.
  if (kind === 'float' && dialect === 'mariadb') return `CAST(${column} AS DOUBLE)`
  return kind === 'array' ? `to_json(${column})` : column
}

const urlOf = (scheme: string, port: number, name: string): string =>
  `${scheme}://${USER}:${encodeURIComponent(PASSWORD)}@127.0.0.1:${port}/${name}`

async function startPostgresServer(): Promise<DatabaseServer> {
  const server = await startPostgres()
  const connect = async (name: string): Promise<Database> => {
    const url = urlOf('postgres', server.port, name)
    const client = new pg.Client({
      connectionString: url,
      application_name: 'test',
      types: { getTypeParser: () => String },
    })
    // The next query reports a lost connection.
    await client.on('error', () => {}).connect()
    await client.query(`SET TIME ZONE 'UTC'`)
    return {
      dialect: 'postgres',
      name,
      url,
      execute: async (sql) => {
        await client.query(sql)
      },
      query: async (text) => (await client.query<(string | null)[]>({ text, rowMode: 'array' })).rows,
      dropConnections: async () => {
        await client.query(
          `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = user AND datname <> '' AND application_name <> 'test'`,
        )
      },
      connect: () => connect(name),
      [Symbol.asyncDispose]: () => client.end(),
    }
  }
  const createDatabase = async (name: string): Promise<Database> => {
    await server.sql(`CREATE DATABASE ${name} ENCODING 'UTF8' TEMPLATE template0`)
    const database = await connect(name)
    await database.execute(POSTGRES_TYPE_DEFINITIONS)
    return database
  }
  return { createDatabase, stop: server.stop }
}

async function startMariaDbServer(kind: 'mariadb' | 'mysql'): Promise<DatabaseServer> {
  const server = await startMariaDb(kind)
  const collation = kind === 'mysql' ? 'utf8mb4_0900_bin' : 'utf8mb4_nopad_bin'
  const ownIds: number[] = []
  const connect = async (name: string): Promise<Database> => {
    const url = urlOf('mysql', server.port, name)
    const connection = await mysql.createConnection({
      uri: url,
      allowPublicKeyRetrieval: true,
      multipleStatements: true,
      rowsAsArray: true,
      typeCast: (field) => field.string('utf8'),
    })
    await connection.query("SET time_zone = '+00:00', sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,STRICT_ALL_TABLES'")
    ownIds.push(connection.threadId)
    const query = async (sql: string): Promise<Row[]> => (await connection.query(sql))[0] as unknown as Row[]
    return {
      dialect: 'mariadb',
      name,
      url,
      execute: async (sql) => {
        await connection.query(sql)
      },
      query,
      dropConnections: async () => {
        const others = `SELECT id FROM information_schema.processlist WHERE user = '${USER}' AND id NOT IN (${ownIds.join()})`
        for (const [id] of await query(others)) {
          await query(`KILL ${id}`).catch((error: { code?: string }) => {
            if (error.code !== 'ER_NO_SUCH_THREAD') throw error
          })
        }
      },
      connect: () => connect(name),
      [Symbol.asyncDispose]: () => connection.end(),
    }
  }
  const createDatabase = async (name: string): Promise<Database> => {
    await server.sql(`CREATE DATABASE ${name} CHARACTER SET utf8mb4 COLLATE ${collation}`)
    return await connect(name)
  }
  return { createDatabase, stop: server.stop }
}
