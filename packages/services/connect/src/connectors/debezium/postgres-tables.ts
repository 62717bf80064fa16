/** Asks PostgreSQL for its tables. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Schema, SchemaType } from '../../data/schema.ts'
import { ChosenTables } from './chosen-tables.ts'
import type { CaptureContext } from './config.ts'
import type { CapturedColumn, CapturedTable } from './envelope.ts'
import type { RelationColumn } from './pgoutput.ts'
import type { PostgresConfig } from './postgres-config.ts'
import type { PostgresConnection } from './postgres-connection.ts'
import { SOURCE_SCHEMA } from './postgres-source.ts'
import { typeOf } from './postgres-types.ts'
import type { ColumnType } from './types.ts'

interface ColumnRow {
  readonly name: string
  readonly type: string
  readonly modifier: number
  readonly labels: string[] | null
  readonly element: string | null
  /** These are null if the column was removed after the change. */
  readonly required: boolean | null
  readonly default: string | null
  /** The place in the key, from 0 on. */
  readonly key: number | null
}

/**
 * The log says which columns there are. The type of a domain is the type behind it. Without a primary key, a unique
 * index takes its place.
 */
const COLUMNS = `
SELECT c.name, t.typname AS type, e.typname AS element, a.attnotnull AS required, pg_get_expr(d.adbin, d.adrelid) AS default,
  CASE WHEN c.modifier = -1 THEN own.typtypmod ELSE c.modifier END AS modifier, array_position(k.columns, a.attnum) AS key,
  (SELECT array_agg(enumlabel::text ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid IN (t.oid, e.oid)) AS labels
FROM unnest($2::text[], $3::oid[], $4::int[]) WITH ORDINALITY AS c (name, type, modifier, place)
JOIN pg_type own ON own.oid = c.type
JOIN pg_type t ON t.oid = CASE WHEN own.typtype = 'd' THEN own.typbasetype ELSE own.oid END
LEFT JOIN pg_type e ON t.typcategory = 'A' AND e.oid = t.typelem
LEFT JOIN pg_attribute a ON a.attrelid = to_regclass($1) AND a.attname = c.name AND NOT a.attisdropped
LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum AND a.attgenerated = ''
LEFT JOIN LATERAL (
  SELECT (indkey::int2[])[0:indnkeyatts - 1] AS columns FROM pg_index JOIN pg_class i ON i.oid = indexrelid
  WHERE indrelid = a.attrelid AND indisunique AND indpred IS NULL AND indexprs IS NULL
  ORDER BY indisprimary DESC, relname LIMIT 1
) k ON true
ORDER BY c.place`

const PUBLISHED_TABLES = `
SELECT schemaname AS schema, tablename AS table FROM pg_publication_tables WHERE pubname = $1 ORDER BY 1, 2`

const ALL_TABLES = `
SELECT nspname AS schema, relname AS table FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE $1::text IS NULL AND relkind = 'r' AND relpersistence = 'p' AND nspname !~ '^pg_' AND nspname <> 'information_schema' ORDER BY 1, 2`

/** A transaction holds this lock until other connections see its changes. */
const IS_RUNNING = `SELECT 1 FROM pg_locks WHERE locktype = 'transactionid' AND granted AND transactionid::text = $1`
const LOOK_MS = 20
/** With synchronous replication, the transaction may wait for this connector. So the connector gives up. */
const MAX_LOOKS = 250

export interface TableName {
  readonly schema: string
  readonly table: string
}

export class PostgresTables {
  readonly #connection: PostgresConnection
  readonly #config: PostgresConfig
  readonly chosen: ChosenTables

  constructor(connection: PostgresConnection, context: CaptureContext<PostgresConfig>) {
    const { config } = context
    this.#connection = connection
    this.#config = config
    this.chosen = new ChosenTables(context, SOURCE_SCHEMA, config['schema.include.list'], config['schema.exclude.list'])
  }

  /** The chosen tables, in the order of `table.include.list`. With a publication, those whose changes it has. */
  async names(publication: string | null): Promise<readonly TableName[]> {
    const names = await this.#connection.query<TableName>(publication === null ? ALL_TABLES : PUBLISHED_TABLES, [
      publication,
    ])
    return this.chosen.among(names, ({ schema, table }) => [schema, table])
  }

  /** null: the connector does not read this table. `transaction` is the one in the log that has named these columns. */
  async table(name: TableName, from: readonly RelationColumn[], transaction?: number): Promise<PostgresTable | null> {
    const place = [name.schema, name.table] as const
    if (!this.chosen.has(place)) return null
    if (transaction !== undefined) await this.#untilVisible(transaction)
    const columns = await this.#connection.query<ColumnRow>(COLUMNS, [
      sqlName(name),
      from.map((column) => column.name),
      from.map(({ type }) => type),
      from.map(({ modifier }) => modifier),
    ])
    const keys = columns.filter(({ key }) => key !== null).sort((a, b) => a.key! - b.key!)
    const names = keys.map((key) => key.name)
    return { ...name, captured: this.chosen.capture(place, columns, names, (column) => this.#captured(column)) }
  }

  /**
   * The log has a transaction a moment before queries see it. Until then, they would miss its new tables, keys and
   * defaults.
   */
  async #untilVisible(transaction: number): Promise<void> {
    for (let looks = 0; looks < MAX_LOOKS; looks++) {
      if ((await this.#connection.query(IS_RUNNING, [String(transaction)])).length === 0) return
      await pause(LOOK_MS)
    }
  }

  #captured(column: ColumnRow): CapturedColumn {
    const type = typeOf({ ...column, name: column.type }, this.#config)
    const schema: Schema = { ...type.schema, ...(column.required === true ? {} : { optional: true }) }
    const fallback = defaultOf(column, type)
    return {
      name: column.name,
      schema: fallback === undefined ? schema : { ...schema, default: fallback },
      declared: {
        type: column.type,
        length: column.type.endsWith('char') && column.modifier > 4 ? column.modifier - 4 : null,
        scale: null,
      },
      read: type.read,
      unavailable: unavailable(schema, this.#config['unavailable.value.placeholder']),
      empty: 'empty' in type ? type.empty : EMPTY[schema.type],
    }
  }
}

const EMPTY: Readonly<Partial<Record<SchemaType, unknown>>> = {
  string: '',
  boolean: false,
  bytes: Buffer.alloc(0),
  array: [],
  int16: 0,
  int32: 0,
  int64: 0,
  float: 0,
  double: 0,
}

export interface PostgresTable extends TableName {
  readonly captured: CapturedTable
}

export function sqlName({ schema, table }: TableName): string {
  return [schema, table].map((name) => `"${name.replaceAll('"', '""')}"`).join('.')
}

/**
 * The value of an expression such as `'none'::text`. Only the database can compute functions, so they count as zero.
 * undefined: no default.
 */
function defaultOf({ default: expression, type }: ColumnRow, { read }: ColumnType): unknown {
  if (expression === null || /^NULL\b/.test(expression)) return undefined
  const found = /^(?:'((?:[^']|'')*)'|\(?(-?[\d.]+)\)?|(true|false))(?:::[^']*)?$/s.exec(expression)
  const [, quoted, number, boolean] = found ?? []
  const text = quoted?.replaceAll("''", "'") ?? number ?? boolean?.charAt(0) ?? ZEROS[type]
  return text === undefined ? undefined : read(text)
}

const MIDNIGHT = '1970-01-01 00:00:00'
const ZEROS: Readonly<Record<string, string>> = {
  int2: '0',
  int4: '0',
  int8: '0',
  float4: '0',
  float8: '0',
  numeric: '0',
  uuid: '00000000-0000-0000-0000-000000000000',
  date: '1970-01-01',
  time: '00:00:00',
  timetz: '00:00:00+00',
  timestamp: MIDNIGHT,
  timestamptz: MIDNIGHT,
}

function unavailable({ type, items }: Schema, placeholder: string): unknown {
  if (type === 'string') return placeholder
  if (type === 'array') return [unavailable(items!, placeholder)]
  return type === 'bytes' ? Buffer.from(placeholder) : null
}
