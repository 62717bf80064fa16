import { expect, it } from 'vitest'
import type { SourceProgress, SourceRecord } from '../../connector.ts'
import type { Fields } from '../../data/values.ts'
import type { BinlogBody, BinlogEvent } from './binlog.ts'
import { goodsOf } from './capture.test-support.ts'
import { Gtids } from './gtids.ts'
import type { MySqlConfig } from './mysql-config.ts'
import { MySqlLog } from './mysql-log.ts'
import { mySqlPositionOf } from './mysql-position.ts'
import { type MySqlTables, sourceSchemaOf } from './mysql-tables.ts'

const tables = {
  table: async () => ({
    database: 'shop',
    table: 'goods',
    captured: goodsOf(sourceSchemaOf('mariadb')),
  }),
} as unknown as MySqlTables

const event = (position: number, body: BinlogBody | null): BinlogEvent => ({ second: 1, server: 1, position, body })
const insert = (position: number, ...ids: string[]): BinlogEvent =>
  event(position, { kind: 'insert', table: 1, changes: ids.map((id) => ({ before: null, after: [id] })) })

const LOG: readonly BinlogEvent[] = [
  event(10, { kind: 'begin', gtid: '0-1-5' }),
  event(20, { kind: 'table', id: 1, schema: 'shop', table: 'goods', formats: [] }),
  insert(30, 'a', 'b'),
  insert(40, 'c'),
  event(50, { kind: 'begin', gtid: '0-1-6' }),
  insert(60, 'd'),
  event(70, { kind: 'rotate', file: 'log.2' }),
  event(4, null),
  event(10, { kind: 'begin', gtid: '0-1-7' }),
  insert(20, 'e'),
]

/** Reads as the server sends it: from the transaction of the offset on. */
async function read(offset: Fields): Promise<(SourceRecord | SourceProgress)[]> {
  const start = mySqlPositionOf(offset)!
  const log = new MySqlLog({ 'topic.prefix': 'shop' } as MySqlConfig, tables, start)
  const found: (SourceRecord | SourceProgress)[] = []
  const isAfter = LOG.findIndex(({ position }) => position === start.position)
  await log.records(LOG[1]!)
  for (const one of LOG.slice(isAfter)) found.push(...(await log.records(one)))
  return found
}

it('goes on after each stored offset without a loss or a double', async () => {
  const all = await read({ file: 'log.1', pos: 10, gtids: '0-1-4' })
  const ids = (records: readonly (SourceRecord | SourceProgress)[]): unknown[] =>
    records.map((one) => ('topic' in one ? (one.key as Fields)['id'] : 'next file'))
  expect(ids(all)).toEqual(['a', 'b', 'c', 'd', 'next file', 'e'])
  for (const [at, { offset }] of all.slice(0, 5).entries()) {
    expect(ids(await read(offset))).toEqual(ids(all.slice(at + 1)))
  }
  expect(all.map(({ offset }) => offset).slice(2)).toEqual([
    { ts_sec: 1, file: 'log.1', pos: 10, gtids: '0-1-4', event: 3, row: 1 },
    { ts_sec: 1, file: 'log.1', pos: 50, gtids: '0-1-5', event: 1, row: 1 },
    { ts_sec: 1, file: 'log.2', pos: 4, gtids: '0-1-6' },
    { ts_sec: 1, file: 'log.2', pos: 10, gtids: '0-1-6', event: 1, row: 1 },
  ])
})

it("joins the ranges of MySQL's transactions, and keeps their gaps", () => {
  const gtids = new Gtids('a:1-5:9,\nb:1')
  for (const gtid of ['a:7', 'a:6', 'b:2']) gtids.add(gtid)
  expect(gtids.text).toBe('a:1-7:9-9,b:1-2')
})
