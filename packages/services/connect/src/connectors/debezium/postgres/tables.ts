/** Queries PostgreSQL's catalog for table definitions. */

import { ConfigError, RetriableError } from '../../../errors.ts'
import { pause } from '../../../timers.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import type { CaptureContext } from '../config.ts'
import type { CapturedColumn, CapturedTable } from '../envelope.ts'
import { TableFilter } from '../table-filter.ts'
import { capturedColumn, type PostgresColumn } from './columns.ts'
import { type PostgresConfig, reselects } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import type { Relation, RelationColumn } from './pgoutput.ts'
import { SOURCE_SCHEMA } from './source-info.ts'
import { resolveColumnType, type TypeName } from './types.ts'

interface ColumnRow {
  readonly name: string
  readonly type: number
  readonly modifier: number
  readonly isRequired: boolean
  readonly isGenerated: boolean
  readonly default: string | null
  /** The zero-based position in the key. */
  readonly key: number | null
}

/** Without a primary key, a unique index takes its place. */
const COLUMNS_QUERY = `
SELECT attname AS name, atttypid AS type, atttypmod AS modifier, attnotnull AS "isRequired",
  pg_get_expr(d.adbin, d.adrelid) AS default, array_position(k.columns, a.attnum) AS key, attgenerated <> '' AS "isGenerated"
FROM pg_attribute a
LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum AND a.attgenerated = ''
LEFT JOIN LATERAL (
  SELECT (indkey::int2[])[0:indnkeyatts - 1] AS columns FROM pg_index JOIN pg_class i ON i.oid = indexrelid
  WHERE indrelid = a.attrelid AND indisunique AND indpred IS NULL AND indexprs IS NULL
  ORDER BY indisprimary DESC, indisreplident DESC, relname LIMIT 1
) k ON true
WHERE attrelid = coalesce($2::oid, to_regclass($1)) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`

interface TypeRow {
  readonly id: number
  readonly name: string
  /** False for user-defined types, which may share the name of a built-in type. */
  readonly isBase: boolean
  /** The base type and modifier of a domain. 0 for other types. */
  readonly base: number
  readonly modifier: number
  /** The element type of an array. 0 for other types. */
  readonly element: number
  readonly labels: string[] | null
  readonly moneyScale: number
}

/** Includes the base types of domains and the element types of arrays. */
const TYPES_QUERY = `
WITH RECURSIVE used (id) AS (
  SELECT unnest($1::oid[]) UNION SELECT unnest(ARRAY[typbasetype, typelem]) FROM used JOIN pg_type ON oid = id
)
SELECT id, typname AS name, typtype = 'b' OR typnamespace = 'pg_catalog'::regnamespace AS "isBase", typbasetype AS base,
  typtypmod AS modifier, CASE WHEN typinput = 'array_in'::regproc THEN typelem ELSE 0 END AS element,
  (SELECT array_agg(enumlabel::text ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = id) AS labels,
  scale(0::money::numeric) AS "moneyScale"
FROM used JOIN pg_type ON oid = id`

const TABLES_QUERY = `
SELECT nspname AS schema, relname AS table, relkind = 'p' AS "isPartitioned", relreplident AS identity,
  (nspname, relname) IN (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $1) AS "isPublished",
  ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid) WHERE relid <> c.oid) AS ancestors, c.oid AS id
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p') AND relpersistence = 'p' AND nspname !~ '^pg_' AND nspname <> 'information_schema' ORDER BY 1, 2`

/** A transaction holds this lock until other connections see its changes. */
const TRANSACTION_LOCK_QUERY = `SELECT 1 FROM pg_locks WHERE locktype = 'transactionid' AND granted AND transactionid::text = ANY ($1)`
const POLL_INTERVAL_MS = 20
/** With synchronous replication, the transaction may be waiting for this connector, so polling is bounded. */
const MAX_POLLS = 250
/** A transaction that is logged but not yet visible is among the latest ones. */
const MAX_TRACKED_TRANSACTIONS = 10_000
/** undefined_table and undefined_column. */
const MISSING_OBJECT_CODES = ['42P01', '42703']

export interface TableName {
  readonly schema: string
  readonly table: string
}

export interface ListedTable extends TableName {
  readonly id: number
  readonly isPartitioned: boolean
  /** The tables of which this one is a partition. */
  readonly ancestors: readonly number[]
  /** Whether the connector's publication sends changes under this name. */
  readonly isPublished: boolean
  /** The first letter of its replica identity. */
  readonly identity: string
}

export interface PostgresTable extends TableName {
  readonly captured: CapturedTable
  /** All column names, in row order. */
  readonly columns: readonly string[]
  /** The type of each column, as `OID:MODIFIER`. */
  readonly types: readonly string[]
}

export class PostgresTables {
  readonly tableFilter: TableFilter
  readonly #connection: PostgresConnection
  readonly #config: PostgresConfig
  /** Streamed transactions that queries may not see yet. */
  #streamed: number[] = []

  constructor(connection: PostgresConnection, context: CaptureContext<PostgresConfig>) {
    const { config } = context
    this.#connection = connection
    this.#config = config
    this.tableFilter = new TableFilter(
      context,
      SOURCE_SCHEMA,
      config['schema.include.list'],
      config['schema.exclude.list'],
    )
  }

  /** The captured tables, in the order of `table.include.list`. */
  async list(): Promise<readonly ListedTable[]> {
    const all = await this.#connection.query<ListedTable>(TABLES_QUERY, [this.#config['publication.name']])
    return this.tableFilter.among(all, ({ schema, table }) => [schema, table])
  }

  /** A captured table as it is now. */
  async current(name: TableName): Promise<PostgresTable> {
    const columns = await this.#connection.query<ColumnRow>(COLUMNS_QUERY, [sqlName(name), null])
    // The same order as in `logged`, so that both give the same schema.
    const ordered = this.#config['ottla.table.mode']
      ? columns.toSorted((a, b) => Number(a.isGenerated) - Number(b.isGenerated))
      : columns
    return await this.#describe(name, ordered, keyColumnsOf(columns))
  }

  /**
   * A table as the log describes it in `transaction`, or null if it is not captured. The log omits nullability, so
   * `nullable` lists the columns known to have allowed NULL at the time.
   */
  async logged(relation: Relation, transaction: number, nullable: readonly string[]): Promise<PostgresTable | null> {
    if (!this.tableFilter.has([relation.schema, relation.table])) return null
    await this.#untilVisible([transaction])
    const now = await this.#connection.query<ColumnRow>(COLUMNS_QUERY, [null, relation.id])
    const columns = relation.columns.map((column) => {
      const found = now.find(({ name }) => name === column.name)
      const isRequired = found?.isRequired ?? (column.isIdentity && relation.identity !== 'f')
      return {
        ...column,
        isRequired: isRequired && !nullable.includes(column.name),
        default: found?.type === column.type ? found.default : null,
        lacksOldValue: !column.isIdentity,
      }
    })
    const unlogged = now
      .filter(({ name, isGenerated }) => isGenerated && !columns.some((column) => column.name === name))
      .map((column) => ({ ...column, isRequired: column.isRequired && this.#config['ottla.table.mode'] }))
    const all = reselects(this.#config) ? [...columns, ...unlogged] : columns
    return await this.#describe(relation, all, keyColumnsFromWal(relation, keyColumnsOf(now)))
  }

  trackTransaction(transaction: number): void {
    if (this.#streamed.push(transaction) > 2 * MAX_TRACKED_TRANSACTIONS) {
      this.#streamed.splice(0, MAX_TRACKED_TRANSACTIONS)
    }
  }

  /** Resolves once queries see all tracked transactions. Throws a RetriableError if that takes too long. */
  async untilStreamedVisible(): Promise<void> {
    if (!(await this.#untilVisible(this.#streamed))) {
      throw new RetriableError('a logged transaction has not committed yet. Check synchronous_standby_names')
    }
    this.#streamed = []
  }

  async #describe(
    { schema, table }: TableName,
    columns: readonly (Omit<ColumnRow, 'key' | 'isGenerated'> & { readonly lacksOldValue?: boolean })[],
    key: readonly string[],
  ): Promise<PostgresTable> {
    const rows = await this.#connection.query<TypeRow>(TYPES_QUERY, [columns.map(({ type }) => type)])
    const types = new Map(rows.map((row) => [row.id, row]))
    const captured = this.tableFilter.capture([schema, table], columns, key, (column, isKey) => {
      const typeName = types.get(column.type)?.name ?? 'dropped'
      const whole = {
        lacksOldValue: false,
        ...column,
        typeName,
        type: resolveType(types, column.type, column.modifier),
      }
      return this.#captureColumn(`${schema}.${table}.${column.name}`, whole, isKey, rows[0]?.moneyScale ?? 2)
    })
    return {
      schema,
      table,
      captured,
      columns: columns.map(({ name }) => name),
      types: columns.map(({ type, modifier }) => `${type}:${modifier}`),
    }
  }

  #captureColumn(name: string, column: PostgresColumn, isKey: boolean, moneyScale: number): CapturedColumn | null {
    const config = this.#config
    const type = resolveColumnType(column.type, { ...config, moneyScale })
    if (type !== null) return capturedColumn(column, type, config['unavailable.value.placeholder'])
    const advice = 'With include.unknown.datatypes=true, the connector sends its text representation as bytes'
    if (isKey) throw new ConfigError(`key column ${name} has unknown type ${column.typeName}. ${advice}`)
    this.tableFilter.warnOnce(`omitting a column of an unknown type. ${advice}`, {
      column: name,
      type: column.typeName,
    })
    return null
  }

  /** A transaction reaches the log just before it becomes visible. Until then, catalog queries would miss its DDL. */
  async #untilVisible(transactions: readonly number[]): Promise<boolean> {
    for (let polls = 0; polls < MAX_POLLS; polls++) {
      if ((await this.#connection.query(TRANSACTION_LOCK_QUERY, [transactions])).length === 0) return true
      await pause(POLL_INTERVAL_MS)
    }
    return false
  }
}

function keyColumnsOf(columns: readonly ColumnRow[]): string[] {
  const keys = columns.filter(({ key }) => key !== null).sort((a, b) => a.key! - b.key!)
  return keys.map(({ name }) => name)
}

/**
 * `now` is the table's current key. With the default replica identity, the log flags the primary key at the time of the
 * change, so rows keep their key even if the table has since been altered or dropped.
 */
function keyColumnsFromWal({ columns, identity }: Relation, now: readonly string[]): readonly string[] {
  const names = (some: readonly RelationColumn[]): string[] => some.map(({ name }) => name)
  const marked = identity === 'f' ? [] : names(columns.filter(({ isIdentity }) => isIdentity))
  const isUsable = now.length > 0 && now.every((key) => names(columns).includes(key))
  const isSame = marked.length === now.length && now.every((key) => marked.includes(key))
  return isUsable && (isSame || identity !== 'd' || marked.length === 0) ? now : marked
}

function resolveType(types: ReadonlyMap<number, TypeRow>, id: number, modifier: number): TypeName {
  const row = types.get(id)
  // The type was dropped after the change, as when an enum is replaced. Only the string in the log is left of it.
  if (row === undefined) return { name: 'text', modifier, labels: null, element: null }
  if (row.base !== 0) return resolveType(types, row.base, modifier === -1 ? row.modifier : modifier)
  const element = row.element === 0 ? null : resolveType(types, row.element, modifier)
  return { name: row.isBase ? row.name : null, modifier, labels: row.labels, element }
}

export function sqlName({ schema, table }: TableName): string {
  return `${quoteIdentifier(schema)}.${quoteIdentifier(table)}`
}

/** Rethrows an error. It becomes retriable if DDL has removed something that the catalog had just listed. */
export function retryIfAltered(error: unknown): never {
  const { code = '', message } = error as Error & { code?: string }
  throw MISSING_OBJECT_CODES.includes(code) ? new RetriableError(message, { cause: error }) : error
}
