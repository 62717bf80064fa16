// Generates table definitions, and writes them as SQL.
import type { Random } from '@ottla/base'
import {
  BIGINT,
  COLUMN_TYPES,
  type ColumnType,
  DATE,
  DECIMAL,
  type Dialect,
  INT,
  TIMESTAMP,
  TIMESTAMPTZ,
  UUID,
  VARCHAR,
} from './column-types.ts'

export interface Column {
  readonly name: string
  readonly type: ColumnType
  readonly isRequired?: boolean
  readonly hasDefault?: boolean
  /** The expression of a stored generated column. */
  readonly generatedAs?: string
}

/**
 * Every table has three nullable columns for queries, which are never dropped: `category` (an integer from 0 to 4),
 * `ref` (an integer that often equals an integer key of another table) and `amount` (a decimal).
 */
export interface Table {
  readonly name: string
  /** The primary key. Empty if the table has none. */
  readonly key: readonly string[]
  readonly isPartitioned: boolean
  /** The current columns. A migration replaces them. */
  columns: readonly Column[]
}

const QUERY_COLUMNS: readonly Column[] = [
  {
    name: 'category',
    type: { kind: 'integer', postgres: 'integer', mariadb: 'int', values: ['0', '1', '2', '3', '4'] },
  },
  { name: 'ref', type: { ...INT, values: Array.from({ length: 40 }, (_, index) => String(index)) } },
  { name: 'amount', type: DECIMAL },
]

const KEY_SHAPES: readonly Readonly<Record<string, ColumnType>>[] = [
  { id: INT },
  { id: BIGINT },
  { code: VARCHAR },
  { id: UUID },
  { tenant: VARCHAR, id: INT },
  { created: TIMESTAMP },
  { day: DATE, 'Line No': INT },
  { price: DECIMAL },
  { sensor: INT, measured: TIMESTAMPTZ },
]
const ODD_NAMES = ['order', 'MixedCase', 'with space', 'größe', '2nd', 'a-b']

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.below(items.length)]!
}

export function generateColumn(random: Random, dialect: Dialect, name: string): Column {
  const type = pick(
    random,
    COLUMN_TYPES.filter(({ only = dialect }) => only === dialect),
  )
  const hasDefault = random.below(2) === 0
  return { name, type, hasDefault, isRequired: hasDefault && random.below(3) === 0 }
}

/** The first table has an integer key, so that `ref` has something to refer to. */
export function generateTable(random: Random, dialect: Dialect, index: number): Table {
  const shape = index === 0 ? KEY_SHAPES[0]! : pick(random, KEY_SHAPES)
  const names = Array.from({ length: 4 + random.below(8) }, (_, position) => `c${position}`)
  if (random.below(3) === 0) names.push(pick(random, ODD_NAMES))
  return {
    name: `${pick(random, ['t', 't', 't', 'Items', 'line items '])}${index}`,
    key: Object.keys(shape),
    isPartitioned: random.below(5) === 0,
    columns: [
      ...Object.entries(shape).map(([name, type]) => ({ name, type, isRequired: true })),
      ...QUERY_COLUMNS,
      ...(random.below(3) === 0 ? [{ name: 'doubled', type: BIGINT, generatedAs: 'category * 2' }] : []),
      ...names.map((name) => generateColumn(random, dialect, name)),
    ],
  }
}

/** MariaDB sessions run with ANSI_QUOTES and NO_BACKSLASH_ESCAPES, so both databases quote alike. */
export function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

export function literal(dialect: Dialect, { kind }: ColumnType, value: string | null): string {
  if (value === null) return 'NULL'
  if (kind === 'bytes') return dialect === 'postgres' ? `'\\x${value}'` : `x'${value}'`
  return kind === 'integer' || kind === 'decimal' ? value : `'${value.replaceAll("'", "''")}'`
}

export function columnDefinition(
  dialect: Dialect,
  { name, type, isRequired, hasDefault, generatedAs }: Column,
): string {
  const head = `${quote(name)} ${type[dialect]}`
  if (generatedAs !== undefined) return `${head} GENERATED ALWAYS AS (${generatedAs}) STORED`
  const defaultClause = hasDefault ? ` DEFAULT ${literal(dialect, type, type.values[0]!)}` : ''
  return `${head} ${isRequired ? 'NOT NULL' : 'NULL'}${defaultClause}`
}

export function createTable(dialect: Dialect, { name, key, columns, isPartitioned }: Table): string {
  const keyList = key.map(quote).join(', ')
  const parts = columns.map((column) => columnDefinition(dialect, column))
  if (key.length > 0) parts.push(`PRIMARY KEY (${keyList})`)
  const create = `CREATE TABLE ${quote(name)} (${parts.join(', ')})`
  if (!isPartitioned) return create
  if (dialect === 'mariadb') return `${create} PARTITION BY KEY () PARTITIONS 2`
  const partitions = [0, 1].map(
    (index) =>
      `CREATE TABLE ${quote(`${name}_p${index}`)} PARTITION OF ${quote(name)} FOR VALUES WITH (MODULUS 2, REMAINDER ${index})`,
  )
  return [`${create} PARTITION BY HASH (${keyList})`, ...partitions].join('; ')
}

/** No query names these columns, because the database itself could not run it after they are dropped. */
export const DROPPABLE_COLUMNS: RegExp = /^(?:c[01]$|added)/
