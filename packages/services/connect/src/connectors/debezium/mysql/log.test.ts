import { expect, it } from 'vitest'
import type { Props } from '../../../config/read.ts'
import type { SourceProgress, SourceRecord } from '../../../connector.ts'
import type { Fields } from '../../../data/values.ts'
import { contextOf } from '../capture.test-support.ts'
import { TableFilter } from '../table-filter.ts'
import type { BinlogBody, BinlogEvent } from './binlog/events.ts'
import { BinlogType } from './binlog/values.ts'
import { mySqlConfig } from './config.ts'
import { SchemaHistory } from './ddl/history.ts'
import { Gtids } from './gtids.ts'
import { MySqlLog } from './log.ts'
import { parseMySqlPosition } from './position.ts'
import { sourceSchemaOf } from './source-info.ts'
import { MySqlTables } from './tables.ts'

const server = {
  isMariaDb: true,
  ignoresCase: false,
  resumesByGtid: false,
  logStatusQuery: '',
  charsets: new Map([[8, 'latin1']]),
}
const FIRST = new SchemaHistory(server)
FIRST.apply({ sql: 'CREATE TABLE goods (id varchar(9) PRIMARY KEY) CHARSET latin1', database: 'shop', mode: 0 })
const START = { file: 'log.1', pos: 10, gtids: '0-1-4', ottla_schema_history: `log.1:10:${FIRST.text}` }

const event = (position: number, body: BinlogBody | null): BinlogEvent => ({
  second: 1,
  server: 1,
  position,
  end: 0,
  body,
})
const insert = (position: number, ...ids: string[]): BinlogEvent =>
  event(position, { kind: 'insert', table: 1, changes: ids.map((id) => ({ before: null, after: [id] })) })

const mapped = (position: number, types: readonly number[] = [BinlogType.varchar], metadata = '00'): BinlogEvent => {
  const formats = types.map((type) => ({ type, meta: 9 }))
  return event(position, {
    kind: 'table',
    id: 1,
    schema: 'shop',
    table: 'goods',
    formats,
    metadata: Buffer.from(metadata, 'hex'),
  })
}
const begin = (position: number): BinlogEvent => event(position, { kind: 'begin', gtid: null })
const statement = (position: number, sql: string): BinlogEvent =>
  event(position, {
    kind: 'statement',
    thread: 1,
    database: 'shop',
    sql: Buffer.from(sql),
    mode: 0,
    collations: null,
    hasFailed: false,
  })
const row = (position: number, ...after: string[]): BinlogEvent =>
  event(position, { kind: 'insert', table: 1, changes: [{ before: null, after }] })

const LOG: readonly BinlogEvent[] = [
  event(10, { kind: 'begin', gtid: '0-1-5' }),
  mapped(20),
  insert(30, 'a', 'b'),
  insert(40, 'c'),
  event(50, { kind: 'begin', gtid: '0-1-6' }),
  mapped(55),
  insert(60, 'd'),
  event(70, { kind: 'rotate', file: 'log.2' }),
  event(4, { kind: 'format', fileId: '1@1' }),
  event(10, { kind: 'begin', gtid: '0-1-7' }),
  mapped(15),
  insert(20, 'e'),
]

type Sent = SourceRecord | SourceProgress

/** Reads as the server sends it: from the transaction of the offset on. The server can tell no definition. */
async function read(offset: Fields, events = LOG, settings: Props = {}): Promise<Sent[]> {
  const start = parseMySqlPosition(offset)!
  const context = contextOf(mySqlConfig, { 'include.schema.changes': 'false', ...settings })
  const chosen = new TableFilter(context, sourceSchemaOf('mariadb'), [], [])
  const catalog = { server, isCaptured: ([owner]: readonly string[]) => owner === 'shop', complete: async () => {} }
  const log = new MySqlLog(
    context.config,
    new MySqlTables(context.config, 'mariadb', chosen, catalog, start.history),
    start,
  )
  const found: Sent[] = []
  for (const one of events.slice(events.findIndex(({ position }) => position === start.position))) {
    found.push(...(await log.records(one)))
  }
  return found
}

const rowsOf = (all: readonly Sent[]): unknown[] =>
  all.flatMap((one) => ('topic' in one ? [(one.value as Fields)['after']] : []))

it('decodes each row with its historical columns, even after a restart at any offset', async () => {
  const events = [
    [begin(10), statement(11, `ALTER TABLE goods ADD state enum('open', 'paid') FIRST`)],
    [begin(20), mapped(21, [BinlogType.enum, BinlogType.varchar]), row(22, '2', 'a')],
    [begin(30), statement(31, `ALTER TABLE goods CHANGE state id enum('draft', 'open'), CHANGE id state varchar(9)`)],
    [begin(40), mapped(41, [BinlogType.enum, BinlogType.varchar]), row(42, '2', 'b')],
    [begin(50), statement(51, 'DROP TABLE goods')],
  ].flat()
  const all = await read(START, events)
  expect(rowsOf(all)).toEqual([
    { state: 'paid', id: 'a' },
    { id: 'open', state: 'b' },
  ])
  for (const [at, { offset }] of all.entries()) {
    expect(rowsOf(await read(offset, events))).toEqual(rowsOf(all.slice(at + 1)))
  }
})

it('does not guess if the log has other columns than the history, or if the offset was moved', async () => {
  const events = [begin(10), mapped(11, [BinlogType.long]), row(12, '1'), begin(20), mapped(21), row(22, 'a')]
  await expect(read(START, events)).rejects.toThrow('has different columns for shop.goods than the schema history')
  await expect(read({ ...START, pos: 20 }, events)).rejects.toThrow(
    'the columns that shop.goods had at log.1:20 are unknown',
  )
  expect(rowsOf(await read(START, events, { 'inconsistent.schema.handling.mode': 'warn' }))).toEqual([{ id: 'a' }])
})

it.each([
  `/* app */ INSERT IGNORE INTO goods VALUES ('a')`,
  `UPDATE other.prices, shop.goods SET id = 'a'`,
  'delete from `shop`.`goods` where id = 1',
])('stops if the log has no rows for %s', async (sql) => {
  const events = [begin(10), statement(11, sql), begin(20), mapped(21), row(22, 'b')]
  await expect(read(START, events)).rejects.toThrow('no rows for its changes of shop.goods')
  expect(rowsOf(await read(START, events, { 'event.processing.failure.handling.mode': 'warn' }))).toEqual([{ id: 'b' }])
})

it('continues after a statement that changes the rows of another table', async () => {
  const events = [begin(10), statement(11, 'REPLACE INTO tools.sums SELECT id FROM goods'), mapped(12), row(13, 'b')]
  expect(rowsOf(await read(START, events))).toEqual([{ id: 'b' }])
})

it('takes the columns from the log if the server writes them', async () => {
  // Unsigned, the names n and e, the labels x and y, their collation, and the key.
  const metadata = ['00', '010180', '0404016e0165', '06050201780179', '0a0108', '080100'].join('')
  const all = await read(START, [
    begin(10),
    mapped(11, [BinlogType.tiny, BinlogType.enum], metadata),
    row(12, '200', '2'),
  ])
  expect(all).toMatchObject([{ key: { n: 200 }, value: { after: { n: 200, e: 'y' } } }])
})

it('resumes from any stored offset without loss or duplicates', async () => {
  const all = await read(START)
  const ids = (records: readonly (SourceRecord | SourceProgress)[]): unknown[] =>
    records.map((one) => ('topic' in one ? (one.key as Fields)['id'] : 'next file'))
  expect(ids(all)).toEqual(['a', 'b', 'c', 'd', 'next file', 'e'])
  for (const [at, { offset }] of all.slice(0, 5).entries()) {
    expect(ids(await read(offset))).toEqual(ids(all.slice(at + 1)))
  }
  expect(all.map(({ offset }) => offset).slice(2)).toMatchObject([
    { ts_sec: 1, file: 'log.1', pos: 10, gtids: '0-1-4', event: 3, row: 1 },
    { ts_sec: 1, file: 'log.1', pos: 50, gtids: '0-1-5', event: 2, row: 1 },
    { ts_sec: 1, file: 'log.2', pos: 4, gtids: '0-1-6' },
    { ts_sec: 1, file: 'log.2', pos: 10, gtids: '0-1-6', event: 2, row: 1 },
  ])
})

it("joins the ranges of MySQL's transactions, and keeps their gaps", () => {
  const gtids = new Gtids('a:1-5:9,\nb:1')
  for (const gtid of ['a:7', 'a:6', 'b:2']) gtids.add(gtid)
  expect(gtids.text).toBe('a:1-7:9-9,b:1-2')
})
