import { expect, it } from 'vitest'
import type { SourceRecord } from '../../../connector.ts'
import { contextOf } from '../capture.test-support.ts'
import { postgresConfig } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import { PostgresLog } from './log.ts'
import type { LogRow } from './pgoutput.ts'
import { PostgresTables } from './tables.ts'

const [INT, DOMAIN, INNER_DOMAIN, COMPOSITE, DROPPED] = [23, 100, 101, 102, 103]
const TYPES = [
  { id: INT, name: 'int4', isBase: true },
  { id: DOMAIN, name: 'stock', base: INNER_DOMAIN },
  { id: INNER_DOMAIN, name: 'amount', base: INT },
  { id: COMPOSITE, name: 'date' },
].map((type) => ({ isBase: false, base: 0, modifier: -1, element: 0, labels: null, moneyScale: 2, ...type }))

const ID = { name: 'id', type: INT, isRequired: true, default: null, key: 0 }

/** The log has the columns `id` and `value`. `today` is what the catalog says. */
async function inserted(type: number, row: LogRow, today: readonly object[]): Promise<unknown[]> {
  const query = async (sql: string): Promise<readonly object[]> => {
    if (sql.includes('pg_locks')) return []
    return sql.includes('pg_attribute') ? today : TYPES
  }
  const context = contextOf(postgresConfig)
  const tables = new PostgresTables({ query } as PostgresConnection, context)
  const log = new PostgresLog(context.config, tables, { commit: 0n, change: null })
  const columns = [
    { name: 'id', type: INT, modifier: -1, isIdentity: true },
    { name: 'value', type, modifier: -1, isIdentity: false },
  ]
  await log.records({ lsn: 1n, message: { kind: 'relation', id: 1, schema: 'a', table: 'b', identity: 'd', columns } })
  const [record] = await log.records({ lsn: 1n, message: { kind: 'insert', relation: 1, before: null, after: row } })
  const { key, value } = record as SourceRecord
  return [key, (value as { after: unknown }).after]
}

it('keeps the key of a table that was dropped since', async () => {
  expect(await inserted(INT, ['1', '2'], [])).toEqual([{ id: 1 }, { id: 1, value: 2 }])
})

it('keeps NULL in a column that is required today', async () => {
  const today = [ID, { ...ID, name: 'value', key: null }]
  expect(await inserted(INT, ['1', null], today)).toEqual([{ id: 1 }, { id: 1, value: null }])
})

it.each([
  ['a domain of a domain', DOMAIN, { id: 1, value: 2 }],
  ['a type that was dropped since', DROPPED, { id: 1, value: '2' }],
  ['a composite type with the name of a known one', COMPOSITE, { id: 1 }],
])('reads a row with %s', async (_what, type, after) => {
  expect(await inserted(type, ['1', '2'], [ID])).toEqual([{ id: 1 }, after])
})
