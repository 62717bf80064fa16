import { parseAvro } from '@ottla/schema/avro'
import { fromAvro } from '@ottla/schema/type-mapping'
import { expect, it } from 'vitest'
import { checkOtherSettings } from '../../config/other-settings.ts'
import { createTypedReader } from '../../converters/registry/typed.ts'
import { optional, struct } from '../../data/schema.ts'
import { plansFor } from '../../discover/discover.ts'
import { icebergConfig, otherIcebergSettings } from './config.ts'
import { Lake, recordOf, recordsOf } from './lake.test-support.ts'
import { createTransform } from './partitions.ts'
import { requirePrimitive } from './primitives.ts'

const columnsOf = (lake: Lake): unknown[] =>
  lake.orders.schemas.at(-1)!.fields.map(({ name, type, required }) => [name, type, required])

it('finds columns in JSON, adds new ones, and rejects what does not fit', async () => {
  const lake = await Lake.start()
  const task = await lake.task({ 'iceberg.tables.default-partition-by': 'day(at)' })
  await task.write([
    recordOf(0, { n: 0, price: 10, at: '1970-01-03T00:30:00+01:00', tags: [], none: null }),
    recordOf(1, { n: 1, price: 10.5, at: 0 }),
    recordOf(2, 'text'),
  ])
  await task.write([recordOf(3, { n: 3.5 }), recordOf(4, { n: 4, tags: [{ a: 1 }, { b: true }] })])
  await task.commit()
  expect(await lake.rows()).toEqual([
    { n: 0n, price: 10, at: new Date('1970-01-02T23:30:00Z') },
    { n: 1n, price: 10.5, at: new Date(0) },
    {
      n: 4n,
      price: null,
      at: null,
      tags: [
        { a: 1n, b: null },
        { a: null, b: true },
      ],
    },
  ])
  expect(lake.rejected).toEqual([
    '2: the record value must be a struct or a map to be written to a table',
    '3: n (a number) does not match the column type long',
  ])
  const partitions = (await lake.entries()).map(({ data_file }) => data_file['partition'])
  expect(partitions).toEqual([{ at_day: null }, { at_day: 1 }, { at_day: 0 }])
})

it('rejects a record whose field would give the table a name that Iceberg refuses', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await task.write([recordOf(0, { n: 0, a: { b: 1 }, list: [1], 'c.d': 1 })])
  const odd = [{ 'a.b': 1 }, { c: { d: 1 } }, { 'list.element': 1 }, { '\ud800': 1 }, { 'a.c': 1 }]
  await task.write(odd.map((fields, at) => recordOf(at + 1, { n: at + 1, ...fields })))
  await task.commit()
  expect(await lake.numbers()).toEqual([0, 5])
  expect(lake.rejected[0]).toContain('two columns would have the name a.b')
  expect(lake.orders.schemas.at(-1)!.fields.map(({ name }) => name)).toEqual(['n', 'a', 'list', 'c.d', 'a.c'])
})

it('follows a schema that widens, adds and removes fields', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  const [int, text] = [{ type: 'int32' }, { type: 'string' }] as const
  await task.write([recordOf(0, { n: 0, a: 'a', b: 'b' }, struct({ n: int, a: text, b: text }))])
  await task.write([recordOf(1, { n: 1, c: 'c' }, struct({ n: { type: 'int64' }, a: optional(text), c: text }))])
  await task.commit()
  expect(columnsOf(lake)).toEqual([['n', 'long', true], ...['a', 'b', 'c'].map((name) => [name, 'string', false])])
  expect(lake.orders.schemas.map(({ fields }) => fields.map(({ id }) => id))).toEqual([
    [1, 2, 3],
    [1, 2, 3, 4],
  ])
  expect(await lake.numbers()).toEqual([0, 1])
})

it.each([
  ['false', [0n, 2n], 1],
  ['true', [0n, 1n, 2n], 0],
])('without evolution, and with ottla.omit.unknown.fields=%s, stores %s', async (omits, stored, rejected) => {
  const lake = await Lake.start()
  const task = await lake.task({
    'iceberg.tables.evolve-schema-enabled': 'false',
    'iceberg.tables.schema-case-insensitive': 'true',
    'ottla.omit.unknown.fields': omits,
  })
  await task.write([recordOf(0)])
  await task.write([recordOf(1, { n: 1, more: 1 }), recordOf(2, { N: 2 })])
  await task.commit()
  expect(await lake.rows()).toEqual(stored.map((n) => ({ n })))
  expect(lake.rejected).toHaveLength(rejected)
})

it('rejects values that are too deep or too wide', async () => {
  const lake = await Lake.start()
  const deep: unknown = JSON.parse(`${'{"a":'.repeat(50)}1${'}'.repeat(50)}`)
  const wide = Object.fromEntries(Array.from({ length: 10_001 }, (_, at) => [`c${at}`, 1]))
  await (await lake.task()).write([recordOf(0, deep), recordOf(1, wide), recordOf(2)])
  expect(lake.rejected).toEqual([
    '0: the value is nested more than 32 levels deep',
    '1: cannot add a column: the table would exceed 10000 columns',
  ])
  expect(lake.orders['last-column-id']).toBe(1)
})

it('writes bounds in the order of UTF-8, without NaN, and not for hidden columns', async () => {
  const lake = await Lake.start()
  const task = await lake.task({
    'iceberg.tables.auto-create-props.write.metadata.metrics.default': 'truncate(2)',
    'iceberg.tables.auto-create-props.write.metadata.metrics.column.secret': 'none',
  })
  await task.write([recordOf(0, { text: '😀ab', x: 0.5, secret: 1 }), recordOf(1, { text: '\uffffab', x: Number.NaN })])
  await task.commit()
  const half = Buffer.from('000000000000e03f', 'hex')
  expect((await lake.entries())[0]!.data_file).toMatchObject({
    nan_value_counts: [{ key: 2, value: 1 }],
    lower_bounds: [{ value: Buffer.from('\uffffa') }, { value: half }],
    upper_bounds: [{ value: Buffer.from('😀b') }, { value: half }],
  })
})

it('routes records by a field', async () => {
  const lake = await Lake.start()
  const records = ['shop.A', 'shop.b', 'other', null].map((to, n) => recordOf(n, { n, to }))
  const route = { 'iceberg.tables.route-field': 'to' }
  for (const settings of [
    { 'iceberg.tables': '', 'iceberg.tables.dynamic-enabled': 'true' },
    { 'iceberg.table.shop.orders.route-regex': 'shop.*' },
  ]) {
    const task = await lake.task({ ...route, ...settings })
    await task.write(records)
    await task.commit()
  }
  expect([await lake.numbers('a'), await lake.numbers('b'), await lake.numbers()]).toEqual([[0], [1], [0, 1]])
  expect(lake.rejected.map((line) => line[0])).toEqual(['2', '3', '3'])
})

it('logs in with a token or OAuth2, and takes new credentials from the catalog', async () => {
  const lake = await Lake.start()
  lake.token = 'first'
  await expect(lake.task()).rejects.toThrow('status 401. Check iceberg.catalog.token')
  await expect(lake.task({ 'iceberg.catalog.credential': 'me:wrong' })).rejects.toThrow('a token: invalid_client')
  await lake.task({ 'iceberg.catalog.token': 'first' })
  const task = await lake.task({ 'iceberg.catalog.credential': 'me:secret' })
  for (const [n, token] of ['second', 'third'].entries()) {
    Object.assign(lake, { token, config: { 's3.session-token': token } })
    await task.write(recordsOf(n, n + 1))
    await task.commit()
  }
  expect(lake.logins).toMatchObject([{ sessionToken: 'second' }, { sessionToken: 'third' }])
})

it('refuses tables and settings that it cannot follow', async () => {
  const lake = await Lake.start()
  await expect(lake.task({ 'iceberg.tables.auto-create-enabled': 'false' })).rejects.toThrow(
    'does not exist. Create it',
  )
  await expect(lake.task({ 'iceberg.tables.default-partition-by': 'week(at)' })).rejects.toThrow(
    'invalid partition field',
  )
  await expect(lake.task({ 'iceberg.table.shop.typo.partition-by': 'n' })).rejects.toThrow('Add shop.typo')
  await (await lake.task()).write([recordOf(0)])
  lake.orders['format-version'] = 3
  await expect(lake.task()).rejects.toThrow('only tables of format version 2')
  const props = {
    'iceberg.tables.cdc-field': 'op',
    'iceberg.catalog.type': 'hive',
    'iceberg.catalog.s3.sse.type': 'kms',
  }
  const { errors } = checkOtherSettings(icebergConfig, otherIcebergSettings, {
    ...props,
    'iceberg.catalog.header.a': 'b',
  })
  expect([...errors.keys()]).toEqual(Object.keys(props))
})

it('has a plan for the address of a catalog', async () => {
  const options = { topics: ['web.Clicks'], tables: [], changes: false }
  expect((await plansFor('iceberg+https://127.0.0.1:1/api/?warehouse=shop', options))[0]!.config).toMatchObject({
    'iceberg.catalog.uri': 'https://127.0.0.1:1/api',
    'iceberg.catalog.warehouse': 'shop',
    'iceberg.tables': 'kafka.web_clicks',
  })
})

// The hashes are the examples of Iceberg's specification.
it.each([
  ['int', 34, 2017239379],
  ['long', 34, 2017239379],
  ['decimal(9, 2)', '14.20', -500754589],
  ['date', '2017-11-16', -653330422],
  ['time', '22:31:08', -662762989],
  ['timestamp', '2017-11-16T22:31:08.000001', -1207196810],
  ['timestamptz', '2017-11-16T14:31:08-08:00', -2047944441],
  ['string', 'iceberg', 1210000089],
  ['uuid', 'f79c3e09-677c-4bbd-a479-3f349cb785e7', 1488055340],
  ['binary', Buffer.from([0, 1, 2, 3]), -188683207],
])('finds the bucket of the type %s', (type, value, hash) => {
  expect(createTransform('bucket[2147483647]', type).apply(requirePrimitive(type).read(value)!)).toBe(hash & 0x7fffffff)
})

it('rounds partitions down, also before 1970', () => {
  for (const name of ['year', 'month', 'day', 'hour']) expect(createTransform(name, 'timestamptz').apply(-1n)).toBe(-1)
  expect(createTransform('truncate[10]', 'int').apply(-1)).toBe(-10)
  expect(createTransform('truncate[1]', 'string').apply('😀a')).toBe('😀')
})

it.each([
  ['int', 2 ** 31],
  ['long', ''],
  ['float', 1e39],
  ['decimal(4, 2)', '1.234'],
  ['decimal(4, 2)', 100],
  ['date', '2026-02-30'],
  ['timestamptz', 1_800_000_000_000_000],
  ['timestamptz', '2026-01-01T00:00:00.1234567Z'],
  ['time', '00:00:00.000000001'],
  ['binary', 'no base64!'],
  ['boolean', 1],
])('the type %s does not take %s', (type, value) => {
  expect(requirePrimitive(type).read(value)).toBeUndefined()
})

it.each([
  ['MicroTime', 60_000_000, 'time', 60_000_000n],
  ['NanoTime', 60_000_000, 'time', 60_000n],
  ['MicroTimestamp', 1_800_000_000_000_001, 'timestamp', 1_800_000_000_000_001n],
  ['MicroTimestamp', -1, 'date', -1],
  ['Date', 1, 'timestamptz', 86_400_000_000n],
  ['NanoTimestamp', 1001, 'timestamptz', undefined],
  ['MicroTime', 1000, 'timestamp', undefined],
])('reads the %s %i for a %s column in its own unit', (name, value, type, expected) => {
  expect(requirePrimitive(type).read(value, { type: 'int64', name: `io.debezium.time.${name}` })).toBe(expected)
})

it("gives Avro's timestamp-micros a timestamp column", async () => {
  const micros = { type: 'long', logicalType: 'timestamp-micros' }
  const fields = [
    { name: 'at', type: ['null', micros] },
    { name: 'all', type: { type: 'array', items: micros } },
  ]
  const { schema } = createTypedReader(
    fromAvro(parseAvro(JSON.stringify({ type: 'record', name: 'R', fields })), 100),
    (one) => one,
  )
  const lake = await Lake.start()
  const task = await lake.task({ 'iceberg.tables.default-partition-by': 'day(at)' })
  const at = new Date('2026-02-03T04:05:06Z')
  await task.write([recordOf(0, { at: at.getTime() * 1000, all: [1000] }, schema)])
  await task.commit()
  expect(await lake.rows()).toEqual([{ at, all: [new Date(1)] }])
})

it('takes nine fractional digits if the last three are zero, or if the column is a date', () => {
  expect(requirePrimitive('timestamptz').read('1969-12-31T23:59:59.999999000Z')).toBe(-1n)
  expect(requirePrimitive('date').read('1969-12-31T23:59:59.999999999Z')).toBe(-1)
})
