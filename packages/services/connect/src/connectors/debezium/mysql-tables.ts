/** Asks MySQL or MariaDB for its tables. */
import { type Schema, struct } from '../../data/schema.ts'
import { ConfigError } from '../../errors.ts'
import type { MySql } from '../jdbc/mysql.ts'
import { ChosenTables } from './chosen-tables.ts'
import type { CaptureContext } from './config.ts'
import { type CapturedColumn, type CapturedTable, COMMON_SOURCE } from './envelope.ts'
import { BINARY_TEXTS } from './mariadb-binary-texts.ts'
import type { MySqlConfig } from './mysql-config.ts'
import type { Server } from './mysql-server.ts'
import { type MySqlColumn, typeOf } from './mysql-types.ts'
import type { ColumnType } from './types.ts'

/** Which of Debezium's two connectors the user has named. Both work with both servers. */
export type ConnectorName = 'mysql' | 'mariadb'

export const sourceSchemaOf = (connector: ConnectorName): Schema =>
  struct(
    {
      ...COMMON_SOURCE,
      table: { type: 'string', optional: true },
      server_id: { type: 'int64' },
      gtid: { type: 'string', optional: true },
      file: { type: 'string' },
      pos: { type: 'int64' },
      row: { type: 'int32' },
      thread: { type: 'int64', optional: true },
      query: { type: 'string', optional: true },
    },
    { name: `io.debezium.connector.${connector}.Source`, version: 1 },
  )

interface TableName {
  readonly database: string
  readonly table: string
}

export interface MySqlTable extends TableName {
  readonly connector: ConnectorName
  /** What a SELECT must ask for to get the same values as those of the log. */
  readonly selected: readonly string[]
  readonly captured: CapturedTable
}

interface ColumnRow extends MySqlColumn {
  readonly isOptional: number
  readonly default: string | null
  readonly extra: string
}

const TABLES = `
SELECT table_schema AS "database", table_name AS "table" FROM information_schema.tables WHERE table_type = 'BASE TABLE'
  AND table_schema NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys') ORDER BY 1, 2`

const COLUMNS = `
SELECT column_name AS name, data_type AS type, column_type AS "full", character_set_name AS charset, character_maximum_length AS size,
  numeric_precision AS "precision", numeric_scale AS scale, datetime_precision AS digits, is_nullable = 'YES' AS "isOptional", column_default AS "default",
  extra AS extra
FROM information_schema.columns WHERE table_schema = $1 AND table_name = $2 ORDER BY ordinal_position`

/** Without a primary key, a unique index takes its place. */
const KEYS = `
SELECT index_name AS "index", column_name AS name FROM information_schema.statistics WHERE table_schema = $1 AND table_name = $2 AND non_unique = 0
ORDER BY index_name <> 'PRIMARY', index_name, seq_in_index`

export class MySqlTables {
  readonly #database: MySql
  readonly #server: Server
  readonly #connector: ConnectorName
  readonly #config: MySqlConfig
  readonly chosen: ChosenTables

  constructor(database: MySql, server: Server, connector: ConnectorName, context: CaptureContext<MySqlConfig>) {
    const { config } = context
    this.#server = server
    this.#connector = connector
    this.#database = database
    this.#config = config
    const source = sourceSchemaOf(connector)
    this.chosen = new ChosenTables(context, source, config['database.include.list'], config['database.exclude.list'])
  }

  /** The chosen tables, in the order of `table.include.list`. */
  async names(): Promise<readonly TableName[]> {
    const names = (await this.#database.query(TABLES)) as unknown as readonly TableName[]
    return this.chosen.among(names, ({ database, table }) => [database, table])
  }

  /** null: the connector does not read this table. `count` is the number of columns in the log. */
  async table(name: TableName, count: number | null): Promise<MySqlTable | null> {
    const place = [name.database, name.table] as const
    if (!this.chosen.has(place)) return null
    const all = (await this.#database.query(COLUMNS, place)) as unknown as readonly ColumnRow[]
    if (count !== null && all.length < count) {
      throw new ConfigError(
        `${place.join('.')} has fewer columns than the log. Set snapshot.mode=always once to read it again`,
      )
    }
    // New columns are normally at the end, so an older log has the first ones.
    const columns = all.slice(0, count ?? all.length)
    const keys = await this.#database.query(KEYS, place)
    const names = keys.filter((key) => key['index'] === keys[0]!['index']).map((key) => String(key['name']))
    const captured = this.chosen.capture(place, columns, names, (column) => this.#captured(column))
    return { ...name, connector: this.#connector, captured, selected: columns.map(selected) }
  }

  #captured(column: ColumnRow): CapturedColumn {
    const type = typeOf(column, this.#config)
    const fallback = defaultOf(this.#server.isMariaDb ? column : withQuotes(column), type)
    const schema: Schema = {
      ...type.schema,
      ...(Number(column.isOptional) === 1 ? { optional: true } : {}),
      ...(fallback === undefined ? {} : { default: fallback }),
    }
    const declared = {
      type: column.type,
      length: column.size ?? column.precision ?? column.digits,
      scale: column.scale,
    }
    return { name: column.name, schema, declared, read: type.read, unavailable: null, empty: null }
  }
}

function selected({ name, type }: ColumnRow): string {
  const quoted = `"${name.replaceAll('"', '""')}"`
  const binary = BINARY_TEXTS[type]
  if (binary !== undefined) return `CAST(${quoted} AS BINARY(${binary.size}))`
  return type === 'enum' || type === 'set' ? `${quoted} + 0` : quoted
}

/** MySQL shows a default without quotes, and says elsewhere whether it is an expression. */
function withQuotes(column: ColumnRow): ColumnRow {
  const { default: text, extra, type } = column
  const isExpression = extra.includes('DEFAULT_GENERATED') || type === 'bit' || type.endsWith('binary')
  return text === null || isExpression ? column : { ...column, default: `'${text.replaceAll("'", "''")}'` }
}

const EPOCH = '1970-01-01 00:00:00'
const TIMES: ReadonlySet<string> = new Set(['timestamp', 'datetime', 'date'])

/**
 * The value of an expression such as `'none'`. Functions such as `current_timestamp()` count as zero. undefined: no
 * default.
 */
function defaultOf({ default: expression, type }: ColumnRow, { schema, read }: ColumnType): unknown {
  if (expression === null || expression === 'NULL') return undefined
  const quoted = /^'(.*)'$/s.exec(expression)?.[1]?.replaceAll("''", "'")
  if (quoted === undefined && TIMES.has(type)) return read(EPOCH)
  if (schema.type === 'string' && type !== 'timestamp') return quoted
  return quoted !== undefined || /^-?[\d.]+$/.test(expression) ? read(quoted ?? expression) : undefined
}
