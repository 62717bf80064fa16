import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SinkConnector, SinkRecord } from '../../connector.ts'
import { optional, type Schema, struct } from '../../data/schema.ts'
import { debeziumJdbcSink } from './debezium-sink.ts'
import { jdbcSink } from './sink.ts'

const confluentSink = jdbcSink as SinkConnector
const KEY: Schema = { type: 'int32' }
const VALUE = struct({ name: { type: 'string' }, price: optional({ type: 'double' }) })

interface Opened {
  readonly write: (...records: readonly SinkRecord[]) => Promise<void>
  readonly rows: (table?: string) => unknown[]
  readonly run: (sql: string) => void
  readonly rejected: string[]
}

let count = 0

/** A sink and a second connection to the same database in memory. */
async function openSink(props: Record<string, string>, tolerates = true, sink = confluentSink): Promise<Opened> {
  const file = `file:sink-${count++}?mode=memory&cache=shared`
  const database = new DatabaseSync(file)
  const rejected: string[] = []
  const config = readConfig(sink.config, { 'connection.url': `jdbc:sqlite:${file}`, ...props })
  expect(await sink.validate?.(config, props)).toEqual({})
  const task = await sink.open({
    config,
    name: 'sink',
    signal: new AbortController().signal,
    props: {},
    reportRetry: () => {},
    touch: () => {},
    logger: { log: () => {} } as never,
    reject: async (_record, error) => {
      if (!tolerates) throw error
      rejected.push(error.message)
    },
  })
  onTestFinished(async () => {
    await task.close?.()
    database.close()
  })
  return {
    write: async (...records) => await task.write(records),
    rows: (table = 'orders') =>
      database
        .prepare(`SELECT * FROM "${table}"`)
        .all()
        .map((row) => ({ ...row })),
    run: (sql) => database.exec(sql),
    rejected,
  }
}

const record = (key: unknown, value: unknown, more: Partial<SinkRecord> = {}): SinkRecord => ({
  topic: 'orders',
  partition: 0,
  offset: 0,
  key,
  keySchema: KEY,
  value,
  valueSchema: value === null ? null : VALUE,
  headers: [],
  timestamp: 0,
  ...more,
})

const UPSERT = { 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'pk.fields': 'id' }

it('creates a table, replaces rows and deletes them', async () => {
  const { write, rows } = await openSink({ ...UPSERT, 'auto.create': 'true', 'delete.enabled': 'true' })
  await write(record(9, null))
  await write(record(1, { name: 'tea', price: 2 }), record(2, { name: 'cup' }), record(1, { name: 'tea', price: 3 }))
  expect(rows()).toEqual([
    { id: 1, name: 'tea', price: 3 },
    { id: 2, name: 'cup', price: null },
  ])
  await write(record(1, null))
  expect(rows()).toEqual([{ id: 2, name: 'cup', price: null }])
})

it('rejects a text key that an integer column would confuse with another', async () => {
  const { write, rows, run, rejected } = await openSink({ ...UPSERT, 'delete.enabled': 'true' })
  run('CREATE TABLE orders (id INTEGER PRIMARY KEY, name TEXT, price REAL)')
  const text = { keySchema: { type: 'string' } } as const
  await write(record('42', { name: 'tea' }, text), record('042', { name: 'cup' }, text), record('+42', null, text))
  expect(rows()).toEqual([{ id: 42, name: 'tea', price: null }])
  expect(rejected).toEqual(Array(2).fill(expect.stringContaining('key column id (INTEGER) of table orders')))
})

it.each([
  ['INTEGER', ['42', '9007199254740993', '0'], ['42.0', '4.2e1', '42.', '-0']],
  ['BIGINT UNSIGNED', ['42', '9223372036854775807', 'a1'], ['42.0', '9223372036854775809']],
  ['REAL', ['42', '0.5', '9007199254740992'], ['42.0', '.5', '9007199254740993']],
  ['DECIMAL(6, 2)', ['1.5'], ['1.50']],
  ['UUID', ['1000', 'a'], ['1e3']],
  ['TEXT', ['42', '42.0', ' 42'], []],
])('gives each key of a column of type %s its own row', async (type, kept, refused) => {
  const { write, rows, run, rejected } = await openSink({ ...UPSERT, 'delete.enabled': 'true' })
  run(`CREATE TABLE orders (id ${type} PRIMARY KEY, name TEXT, price REAL)`)
  const text = { keySchema: { type: 'string' } } as const
  await write(...kept.map((key) => record(key, { name: key }, text)), ...refused.map((key) => record(key, null, text)))
  // The helper cannot read an integer beyond 2^53.
  run('CREATE TABLE names AS SELECT 0 AS id, name FROM orders; DROP TABLE orders; ALTER TABLE names RENAME TO orders')
  expect(
    rows()
      .map((row) => (row as { name: string }).name)
      .sort(),
  ).toEqual(kept.toSorted())
  expect(rejected).toHaveLength(refused.length)
})

it('adds a missing column', async () => {
  const { write, rows, run } = await openSink({ ...UPSERT, 'auto.evolve': 'true' })
  run('CREATE TABLE orders (id INTEGER PRIMARY KEY, name TEXT)')
  await write(record(1, { name: 'tea', price: 2.5 }))
  expect(rows()).toEqual([{ id: 1, name: 'tea', price: 2.5 }])
})

it('says what to do if a table or a column is missing', async () => {
  const { write, run } = await openSink(UPSERT)
  await expect(write(record(1, { name: 'tea' }))).rejects.toThrow('set auto.create=true')
  run('CREATE TABLE orders (id INTEGER PRIMARY KEY, name TEXT)')
  await expect(write(record(1, { name: 'tea' }))).rejects.toThrow('has no column price. Add it, or set auto.evolve')
})

it('uses the topic, partition and offset as the key', async () => {
  const { write, rows } = await openSink({
    'pk.mode': 'kafka',
    'auto.create': 'true',
    'fields.whitelist': 'name',
    'table.name.format': 'all_${topic}',
  })
  await write(record(null, { name: 'tea' }, { partition: 3, offset: 7 }))
  const place = { __connect_topic: 'orders', __connect_partition: 3, __connect_offset: 7 }
  expect(rows('all_orders')).toEqual([{ ...place, name: 'tea' }])
})

it('explains why a record yields no columns', async () => {
  const { write, run, rejected } = await openSink({ 'fields.whitelist': 'id,name' })
  run('CREATE TABLE orders (id INTEGER, name TEXT)')
  const plain = { valueSchema: null }
  await write(record(null, { schema: {}, payload: { id: 1 } }, plain), record(null, { price: 2 }, plain))
  expect(rejected).toEqual([
    'the record value is a schema and payload envelope. Set value.converter.schemas.enable=true',
    'the value has none of the fields id, name',
  ])
})

it('changes only rows that exist with insert.mode=update', async () => {
  const { write, rows, run } = await openSink({ 'insert.mode': 'update', 'pk.mode': 'record_value', 'pk.fields': 'id' })
  run(`CREATE TABLE orders (id INTEGER, name TEXT); INSERT INTO orders VALUES (1, 'tea')`)
  const plain = { valueSchema: null }
  await write(record(null, { id: 1, name: 'cup' }, plain), record(null, { id: 2, name: 'pot' }, plain))
  expect(rows()).toEqual([{ id: 1, name: 'cup' }])
})

it('rejects only the bad records', async () => {
  const { write, rows, rejected } = await openSink({
    'pk.mode': 'record_key',
    'pk.fields': 'id',
    'auto.create': 'true',
  })
  await write(record(1, { name: 'tea' }), record(1, { name: 'cup' }), record(2, null), record(3, { name: 'pot' }))
  expect(rows()).toMatchObject([{ id: 1, name: 'tea' }, { id: 3 }])
  expect(rejected).toEqual([
    expect.stringContaining('delete.enabled=true'),
    expect.stringContaining('UNIQUE constraint failed'),
  ])
})

it('stores nothing of a transaction if it does not tolerate its bad record', async () => {
  const props = { 'pk.mode': 'record_key', 'pk.fields': 'id', 'auto.create': 'true' }
  const { write, rows } = await openSink(props, false)
  await expect(write(record(1, { name: 'tea' }), record(1, { name: 'cup' }))).rejects.toThrow('UNIQUE')
  expect(rows()).toEqual([])
})

it('refuses conflicting settings without revealing the password', async () => {
  const props = { 'connection.url': 'jdbc:postgresql://ann:sec#ret@host/db', 'insert.mode': 'upsert' }
  const problems = await confluentSink.validate?.(
    readConfig(confluentSink.config, { ...props, 'delete.enabled': 'true' }),
    {},
  )
  expect(Object.keys(problems ?? {})).toEqual(['connection.url', 'delete.enabled', 'pk.mode'])
  expect(JSON.stringify(problems)).not.toContain('ret')
})

it("applies Debezium's change events, and keeps a large value that an event does not have", async () => {
  const props = { 'insert.mode': 'upsert', 'primary.key.mode': 'record_key', 'primary.key.fields': 'id' }
  const changes = { 'delete.enabled': 'true', 'truncate.enabled': 'true', 'schema.evolution': 'basic' }
  const names = { 'collection.name.format': '${topic}_${source.table}', 'field.exclude.list': 'a.b:pin,other:note' }
  const { write, rows } = await openSink({ ...props, ...changes, ...names }, false, debeziumJdbcSink as SinkConnector)
  const text = optional({ type: 'string' })
  const row = optional(
    struct({ note: text, pin: text, at: { type: 'int64', name: 'io.debezium.time.MicroTimestamp' } }),
  )
  const valueSchema = struct({ before: row, after: row, source: struct({ table: text }), op: text })
  const event = (op: string, key: number | null, note?: string): SinkRecord => {
    const after = note === undefined ? null : { note, pin: '1234', at: -1 }
    return record(key, { before: null, after, source: { table: 'c' }, op }, { topic: 'a.b', valueSchema })
  }
  await write(event('r', 1, 'gone'), event('t', null), event('c', 2, 'long'), event('c', 3, 'short'))
  await write(event('u', 2, '__debezium_unavailable_value'), event('d', 3), record(3, null, { topic: 'a.b' }))
  expect(rows('a_b_c')).toEqual([{ id: 2, note: 'long', at: '1969-12-31 23:59:59.999999' }])
})
