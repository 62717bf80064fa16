/** Queries the current table definitions of MySQL or MariaDB. */
import { ConfigError, RetriableError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import type { MySql } from '../../jdbc/mysql.ts'
import type { TableFilter, TableId } from '../table-filter.ts'
import type { QueryEvent } from './binlog/events.ts'
import { binlogEvents } from './binlog/stream.ts'
import { createDecoder } from './charsets.ts'
import { SchemaHistory, SEQUENCE_TABLE, type Statement } from './ddl/history.ts'
import type { TableDefinition } from './ddl/table.ts'
import { SqlMode } from './ddl/tokens.ts'
import { FIRST_POSITION, type MySqlPosition } from './position.ts'
import { endOfLog, resumesByGtid, type ServerInfo } from './server.ts'

const SYSTEM_DATABASES = ['mysql', 'information_schema', 'performance_schema', 'sys']
const TABLES_QUERY = `
SELECT table_schema AS "database", table_name AS "table", table_type AS "type" FROM information_schema.tables
WHERE table_type <> 'VIEW' AND table_schema NOT IN ('${SYSTEM_DATABASES.join("', '")}') ORDER BY 1, 2`
const DATABASES_QUERY =
  'SELECT schema_name AS "name", default_character_set_name AS "charset" FROM information_schema.schemata'
const ER_BAD_DB_ERROR = 1049
const ER_NO_SUCH_TABLE = 1146

export interface CurrentTable {
  readonly name: TableId
  readonly definition: TableDefinition
  /** The CREATE TABLE statement. */
  readonly sql: string
}

export class MySqlCatalog {
  readonly server: ServerInfo
  readonly #database: MySql
  readonly #filter: TableFilter
  readonly #openConnection: () => MySql
  readonly #signal: AbortSignal

  /** `open` creates an additional connection, for reading the binary log. */
  constructor(database: MySql, server: ServerInfo, chosen: TableFilter, open: () => MySql, signal: AbortSignal) {
    this.server = server
    this.#database = database
    this.#filter = chosen
    this.#openConnection = open
    this.#signal = signal
  }

  isCaptured(name: TableId): boolean {
    return !SYSTEM_DATABASES.includes(name[0]) && this.#filter.has(name)
  }

  /** The captured tables, in the order of `table.include.list`. */
  async names(): Promise<readonly TableId[]> {
    const tables = (await this.#listTables()).filter(({ type }) => type === 'BASE TABLE')
    return this.#filter.among(tables, ({ name }) => name).map(({ name }) => name)
  }

  async #listTables(): Promise<readonly { readonly name: TableId; readonly type: unknown }[]> {
    const rows = await this.#database.query(TABLES_QUERY)
    return rows.map(({ database, table, type }) => ({ name: [String(database), String(table)], type }))
  }

  /** Resolves to null if the table was dropped concurrently. */
  table(name: TableId): Promise<CurrentTable | null> {
    return describeTable(this.#database, this.server, name)
  }

  /** The captured tables. */
  async tables(): Promise<readonly CurrentTable[]> {
    const tables: (CurrentTable | null)[] = []
    for (const name of await this.names()) tables.push(await this.table(name))
    return tables.filter((table) => table !== null)
  }

  /**
   * Fills in the definitions missing from the history. A current definition is valid at `position` only if no later
   * statement in the log changes the table. Other tables remain unknown.
   */
  async complete(history: SchemaHistory, position: MySqlPosition, current?: readonly CurrentTable[]): Promise<void> {
    const isNew = history.isEmpty
    const found: (readonly [TableId, TableDefinition | null])[] = []
    for (const { name, charset } of await this.#database.query(DATABASES_QUERY)) {
      found.push([[String(name), ''], { ...SEQUENCE_TABLE, charset: String(charset) }])
    }
    for (const { name, type } of await this.#listTables()) {
      found.push([name, type === 'SEQUENCE' ? SEQUENCE_TABLE : null])
    }
    for (const { name, definition } of current ?? (await this.tables())) found.push([name, definition])
    const changed = await this.#changedAfter(position)
    for (const [name, definition] of found) {
      if (!changed.has(history.keyOf(name)) && (history.get(name) ?? null) === null) history.set(name, definition)
    }
    if (isNew) {
      for (const name of changed.values()) history.set(name, null)
    }
  }

  /** Reads the id of a log file from its first event. */
  async fileIdOf(file: string): Promise<string> {
    const start = { file, position: FIRST_POSITION, gtids: null }
    const request = { start, server: 0, isRead: () => false, includesQueries: false }
    for await (const events of binlogEvents(this.#openConnection(), request, this.#signal)) {
      for (const { body } of events) {
        if (body?.kind === 'format') return body.fileId
      }
    }
    throw new RetriableError(`the server did not send the start of binary log ${file}`)
  }

  async #changedAfter(position: MySqlPosition): Promise<ReadonlyMap<string, TableId>> {
    const changed = new Map<string, TableId>()
    const end = await endOfLog(this.#database, this.server)
    if (end.file === position.file && end.position === position.position && end.gtids === position.gtids) return changed
    const scratch = new SchemaHistory(this.server)
    const start = resumesByGtid(this.server, position) ? position : { ...position, gtids: null }
    const request = { start, server: 0, isRead: () => false, includesQueries: false }
    for await (const events of binlogEvents(this.#openConnection(), request, this.#signal)) {
      for (const { body } of events) {
        const changes = body?.kind === 'statement' ? scratch.apply(statementOf(body, this.server)) : []
        for (const { type, name, oldName = name } of changes) {
          if (type !== 'TRUNCATE') {
            for (const tableName of [name, oldName]) changed.set(scratch.keyOf(tableName), tableName)
          }
        }
      }
    }
    this.#signal.throwIfAborted()
    return changed
  }
}

export function statementOf({ sql, collations, ...rest }: QueryEvent, { charsets }: ServerInfo): Statement {
  const decode = createDecoder(charsets.get(collations?.client ?? 0) ?? '') ?? String
  return { ...rest, sql: decode(sql), serverCharset: charsets.get(collations?.server ?? 0) }
}

/** Resolves to null if the table does not exist. */
export async function describeTable(
  database: Pick<MySql, 'query'>,
  server: ServerInfo,
  name: TableId,
): Promise<CurrentTable | null> {
  const rows = await database
    .query(`SHOW CREATE TABLE ${name.map(quoteIdentifier).join('.')}`)
    .catch(ignoreMissingTable)
  if (rows.length === 0) return null
  const sql = String(rows[0]!['Create Table'])
  const parsed = new SchemaHistory(server)
  parsed.apply({ sql, database: name[0], mode: SqlMode.ansiQuotes })
  const definition = parsed.get(name) ?? null
  if (definition !== null) return { name, definition, sql }
  throw new ConfigError(`the definition of ${name.join('.')} cannot be read. Exclude it with table.exclude.list`)
}

/** Turns the error of a query on a missing table into an empty result. */
export function ignoreMissingTable(error: unknown): never[] {
  if ([ER_BAD_DB_ERROR, ER_NO_SUCH_TABLE].includes((error as { errno: number }).errno)) return []
  throw error
}
