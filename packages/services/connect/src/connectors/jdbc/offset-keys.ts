/** Rows whose primary key is a topic, partition and offset. A recreated topic or another cluster reuses such keys. */
import { isDeepStrictEqual } from 'node:util'
import { ConfigError } from '../../errors.ts'
import { type Database, quoteIdentifier } from './database.ts'
import type { SinkRow } from './sink-row.ts'
import { buildStatements } from './sink-sql.ts'

/**
 * Returns true if the table already has this row, and false if its key is free. Throws a ConfigError if the key belongs
 * to another record; the caller must then roll back its transaction.
 */
export async function isReplayedRow(database: Database, row: SinkRow): Promise<boolean> {
  const { table, keys, nonKeyCells } = row
  const columns = [...keys, ...(nonKeyCells ?? [])].map(({ column }) => quoteIdentifier(column))
  const conditions = keys.map(({ column }, index) => `${quoteIdentifier(column)} = $${index + 1}`)
  const select = `SELECT ${columns.join(', ')} FROM ${database.table(table)} WHERE ${conditions.join(' AND ')}${database.rowLock}`
  const values = keys.map(({ value }) => value as string | number)
  const before = await database.query(select, values)
  if (before.length === 0) return false
  // Only the database knows how it rounds and normalizes values, and some types have no equality operator.
  await database.write(buildStatements(database, 'update', [row]))
  if (isDeepStrictEqual(await database.query(select, values), before)) return true
  throw new ConfigError(
    `table ${table} already has a different row for topic, partition and offset (${values.join(', ')}). Offsets are reused by a recreated topic, a restored cluster or a second cluster. Write to a new table, move the old rows away, or take the primary key from the records`,
  )
}
