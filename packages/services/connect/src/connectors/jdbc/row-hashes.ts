/** Reads rows by key, as hashes of their values. The database compares and hashes, so no value is converted or sent. */
import { chunksOf } from '@ottla/base/arrays'
import { type Database, quoteIdentifier, type Statement } from './database.ts'
import type { SinkRow } from './sink-row.ts'

/** JSON with the statement parameter for each key column. It is stored. */
export type RowKey = string

/** By key, and then in the order of the columns. Rows that do not exist are absent. */
export type RowHashes = ReadonlyMap<RowKey, readonly string[]>

type KeyPart = readonly [column: string, type: string, text: string]

/** Each key is one bit of a safe integer, because a collation can make several keys match one row. */
const KEYS_PER_QUERY = 50
/** SQLite nests at most 1,000 conditions. */
const KEYS_PER_SCAN = 500

const PARSERS: Readonly<Record<string, (text: string) => unknown>> = {
  bytes: (text) => Buffer.from(text, 'base64'),
  bigint: BigInt,
  number: Number,
}

export function keyOf(database: Database, { keys }: SinkRow): RowKey {
  const parts = keys.map(({ column, schema, value, type = '' }): KeyPart => {
    const parameter = database.parameter(schema, value, type) ?? null
    if (parameter instanceof Uint8Array) return [column, 'bytes', Buffer.from(parameter).toString('base64')]
    if (Array.isArray(parameter)) return [column, 'string', arrayLiteral(parameter)]
    return [column, parameter === null ? 'null' : typeof parameter, String(parameter as string)]
  })
  return JSON.stringify(parts)
}

export const columnsOfKey = (key: RowKey): string[] => partsOf(key).map(([column]) => column)

/** Each call of the result locks the rows, so that no restore can commit between two reads of one transaction. */
export function hashReader(
  database: Database,
  table: string,
  keys: readonly RowKey[],
  columns: readonly string[],
): () => Promise<RowHashes> {
  const parts = [...chunksOf(keys, KEYS_PER_QUERY)]
  const statements = parts.map((part) => selectHashes(database, table, part, columns, true))
  return async () => {
    const hashes = new Map<RowKey, readonly string[]>()
    const results = await Promise.all(statements.map((statement) => database.query(...statement)))
    for (const [position, rows] of results.entries()) {
      for (const row of rows) {
        for (let bits = Number(row['bits']), index = 0; bits > 0; bits = Math.floor(bits / 2), index++) {
          if (bits % 2 === 1) hashes.set(parts[position]![index]!, hashesOf(row, columns))
        }
      }
    }
    return hashes
  }
}

/** Like `hashReader`, but much faster, because it does not tell which key has found a row. It joins a row's hashes. */
export function rowSetReader(...[database, table, keys, columns]: Parameters<typeof hashReader>) {
  const statements = Array.from(chunksOf(keys, KEYS_PER_SCAN), (part) =>
    selectHashes(database, table, part, columns, false),
  )
  return async (): Promise<ReadonlySet<string>> => {
    const results = await Promise.all(statements.map((statement) => database.query(...statement)))
    return new Set(results.flat().map((row) => hashesOf(row, columns).join()))
  }
}

function selectHashes(
  database: Database,
  table: string,
  keys: readonly RowKey[],
  columns: readonly string[],
  hasBits: boolean,
): Statement {
  const values: unknown[] = []
  const equal = ([column, type, text]: KeyPart): string =>
    `${quoteIdentifier(column)} ${type === 'null' ? 'IS NULL' : `= $${values.push(PARSERS[type]?.(text) ?? text)}`}`
  const parts = keys.map(partsOf)
  const matches = parts.map((key) => key.map(equal).join(' AND '))
  const [[first]] = parts as [[KeyPart]]
  // A database plans each alternative of an OR separately, but a list at once.
  const condition = parts.every((key) => key.length === 1 && key[0]![0] === first[0] && key[0]![1] !== 'null')
    ? `${quoteIdentifier(first[0])} IN (${values.map((_, index) => `$${index + 1}`).join()})`
    : matches.join(' OR ')
  const selected = columns.map((name, index) => `${database.hashOf(quoteIdentifier(name))} AS h${index}`)
  if (hasBits) {
    selected.push(
      `${matches.map((match, bit) => `CASE WHEN ${match} THEN ${2 ** bit} ELSE 0 END`).join(' + ')} AS bits`,
    )
  }
  return [`SELECT ${selected.join()} FROM ${database.table(table)} WHERE ${condition}${database.rowLock}`, values]
}

const hashesOf = (row: Readonly<Record<string, unknown>>, columns: readonly string[]): string[] =>
  columns.map((_, index) => String(row[`h${index}`] as string))

const partsOf = (key: RowKey): KeyPart[] => JSON.parse(key) as KeyPart[]

/** Only PostgreSQL has arrays. */
function arrayLiteral(items: readonly unknown[]): string {
  const literalOf = (item: unknown): string => {
    if (Array.isArray(item)) return arrayLiteral(item)
    const text = Buffer.isBuffer(item) ? `\\x${item.toString('hex')}` : String(item)
    return item === null ? 'NULL' : `"${text.replaceAll(/["\\]/g, '\\$&')}"`
  }
  return `{${items.map(literalOf).join()}}`
}
