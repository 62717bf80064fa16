/** Reads rows by key, as hashes of their values. The database compares and hashes, so no value is converted or sent. */
import { type Database, quoteIdentifier } from './database.ts'
import type { SinkRow } from './sink-row.ts'

/** JSON with the statement parameter for each key column. It is stored. */
export type RowKey = string

/** By key, and then in the order of the columns. Rows that do not exist are absent. */
export type RowHashes = ReadonlyMap<RowKey, readonly string[]>

type KeyPart = readonly [column: string, type: string, text: string]

/** Each key is one bit of a safe integer, because a collation can make several keys match one row. */
const KEYS_PER_QUERY = 50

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

/** Locks the rows, so that no restore can commit between two reads of one transaction. */
export async function readHashes(
  database: Database,
  table: string,
  keys: readonly RowKey[],
  columns: readonly string[],
): Promise<RowHashes> {
  const hashes = new Map<RowKey, readonly string[]>()
  const selected = columns.map((name, index) => `, ${database.hashOf(quoteIdentifier(name))} AS h${index}`).join('')
  const read = async (part: readonly RowKey[]): Promise<void> => {
    const values: unknown[] = []
    const equal = ([column, type, text]: KeyPart): string =>
      `${quoteIdentifier(column)} ${type === 'null' ? 'IS NULL' : `= $${values.push(PARSERS[type]?.(text) ?? text)}`}`
    const matches = part.map((key) => partsOf(key).map(equal).join(' AND '))
    const bits = matches.map((match, index) => `CASE WHEN ${match} THEN ${2 ** (KEYS_PER_QUERY - index)} ELSE 0 END`)
    const from = `${database.table(table)} WHERE ${matches.join(' OR ')}${database.rowLock}`
    for (const row of await database.query(`SELECT ${bits.join(' + ')} AS bits${selected} FROM ${from}`, values)) {
      const found = columns.map((_, index) => String(row[`h${index}`] as string))
      const matched = Number(row['bits'])
      for (const [index, key] of part.entries()) {
        if (Math.floor(matched / 2 ** (KEYS_PER_QUERY - index)) % 2 === 1) hashes.set(key, found)
      }
    }
  }
  const parts = Map.groupBy(keys, (_, index) => Math.floor(index / KEYS_PER_QUERY))
  await Promise.all(parts.values().map(read))
  return hashes
}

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
