import { setTimeout } from 'node:timers/promises'
import { Decimal } from '@ottla/base'
import type { Transaction } from '@ottla/client'
import { openTableDescriptors, type TableSchemas } from '@ottla/platform'
import { encodePrefix, encodeValue } from '@ottla/schema'
import { expect, it } from 'vitest'
import { jsonText } from '../functions/json.ts'
import { parse } from '../language/statements.ts'
import { recordsOf, startScriptWithRegistry } from '../script.test-support.ts'

type Fields = Readonly<Record<string, unknown>>

const record = (name: string, fields: Fields): object => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})
const decimal = (precision: number, scale: number): object => ({
  type: 'bytes',
  logicalType: 'decimal',
  precision,
  scale,
})
const declare = (name: string, columns = ''): string =>
  `create table ${name} ${columns} with (kafka_topic = '${name}', format = 'avro');`

async function setUp(config: Record<string, string> = {}) {
  const { kafka, registry, script } = await startScriptWithRegistry({ items: 2, lines: 2 }, config)
  await registry.call('PUT', '/config', { compatibility: 'NONE' })
  const producer = kafka.producer()
  const register = async (subject: string, fields: Fields): Promise<{ id: number }> => {
    const body = { schema: JSON.stringify(record('op' in fields ? 'shop.Envelope' : 'shop.Value', fields)) }
    return (await registry.call('POST', `/subjects/${subject}/versions`, body)) as { id: number }
  }
  const publish = async (topic: string, schemas: Pick<TableSchemas, 'key' | 'value'>, topicId?: string) => {
    await openTableDescriptors(kafka).write(topic, {
      connector: 'shop',
      table: topic,
      topicId: topicId ?? (await kafka.admin().topics.describe(topic))[0]!.id,
      startOffsets: [],
      generation: '',
      request: '',
      rowsRead: null,
      schemas: { ...schemas, isEnvelope: false, sinceMs: 0 },
    })
  }
  const encode = async (subject: string, fields: Fields, value: Fields): Promise<Buffer> => {
    const { id } = await register(subject, fields)
    const data = encodeValue({ known: await registry.byId(id, subject), message: null }, value)
    return Buffer.concat([encodePrefix({ id }, null), data])
  }
  /** Returns a function that writes a row or a tombstone. Unless the value is an envelope, it repeats the key. */
  const table =
    (topic: string, keyFields: Fields, fields: Fields) =>
    async (
      key: Fields,
      row: Fields | null,
      timestamp?: number,
      headers = {},
      sender: Pick<Transaction, 'send'> = producer,
    ) => {
      const isFlat = !('op' in fields)
      await sender.send(topic, {
        headers,
        partition: 0,
        ...(timestamp !== undefined && { timestamp }),
        key: await encode(`${topic}-key`, keyFields, key),
        value:
          row &&
          (await encode(`${topic}-value`, { ...(isFlat && keyFields), ...fields }, { ...(isFlat && key), ...row })),
      })
    }
  const select = async (text: string): Promise<string[]> =>
    (await script.run(text)).map((row) => jsonText(Object.values(row))).sort()
  return { kafka, script, table, select, register, publish }
}

it('keeps totals exact when a migration widens the key and a decimal', async () => {
  const { script, table, select } = await setUp()
  await script.run("set 'ottla.on.inexact.value' = 'round'")
  const before = table('items', { id: 'int' }, { price: decimal(5, 2) })
  for (const id of [1, 2, 3]) await before({ id }, { price: Decimal.of('999.99') })
  await script.run(
    `${declare('items')} create table totals as select 1 as k, count(*), sum(price) from items group by 1`,
  )
  expect(await select('select * from totals')).toEqual(['[1,3,2999.97]'])
  const after = table('items', { id: 'long' }, { price: decimal(12, 4) })
  for (const id of [1, 2 ** 40]) await after({ id }, { price: Decimal.of('0.005') })
  await after({ id: 2 }, null)
  expect(await select('select * from totals')).toEqual(['[1,3,1000.00]'])
  expect(script.problems).toContainEqual(expect.stringContaining('rounded `sum(price)` to DECIMAL(15, 2)'))
  const ids = [`[${2 ** 40}]`, '[1]', '[3]']
  expect(await select('select id from items')).toEqual(ids)
  expect(await select('drop table totals; drop table items; select id from table items')).toEqual(ids)
})

it.for<[string, unknown, Fields, Fields]>([
  ['is renamed', 'int', { amount: 'int' }, { amount: 2 }],
  ['becomes a double', 'int', { n: 'double' }, { n: 2.5 }],
  ['becomes text', 'int', { n: 'string' }, { n: 'many' }],
  ['becomes text that resembles a number', 'int', { n: 'string' }, { n: '01' }],
  ['becomes a number', 'string', { n: 'int' }, { n: 10 }],
  [
    'gains a time of day',
    { type: 'int', logicalType: 'date' },
    { n: { type: 'long', logicalType: 'timestamp-millis' } },
    { n: 5 },
  ],
])('stops only the queries that use a column when it %s', async ([, type, fields, row]) => {
  const { script, table, select } = await setUp()
  await table('items', { id: 'int' }, { n: type })({ id: 1 }, { n: type === 'string' ? '9' : 1 })
  await script.run(declare('items'))
  for (const id of [1, 2]) await table('items', { id: 'int' }, fields)({ id }, row)
  expect(await select('select count(*) from items')).toEqual(['[2]'])
  await expect(select('select max(n) from items')).rejects.toThrow('a migration has')
  const [column] = Object.keys(fields)
  expect(await select(`drop table items; ${declare('items')} select count(${column}) from items`)).toEqual(['[2]'])
})

it.for([
  ['gains a column', { id: 'int', line: 'int' }, {}],
  ['moves to another column', { line: 'int' }, { id: 'int' }],
] as const)('stops reading a table whose primary key %s, until it is declared again', async ([, key, fields]) => {
  const { kafka, script, table, select } = await setUp()
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  await table('items', { id: 'int' }, { line: 'int', n: 'int' })({ id: 1 }, { line: 1, n: 1 })
  await script.run(declare('items'))
  await kafka.admin().topics.delete('items')
  await kafka.admin().topics.create({ name: 'items', partitions: 2 })
  const write = table('items', key, { ...fields, n: 'int' })
  for (const line of [1, 2]) await write({ ...('id' in key && { id: 1 }), line }, { id: 1, n: 10 })
  await expect(select('select sum(n) from items')).rejects.toThrow('a migration has changed the primary key to (')
  expect(await select(`drop table items; ${declare('items')} select sum(n) from items`)).toEqual(['[20]'])
})

it.for<[string, unknown, unknown, unknown, unknown[]]>([
  ['text', 'int', 1, 'string', ['1', '01']],
  ['a number', 'string', '1', 'int', [9, 10]],
  ['a fraction', 'int', 1, decimal(5, 2), [Decimal.of('1.25'), Decimal.of('1.50')]],
  ['a timestamp', { type: 'int', logicalType: 'date' }, 1, { type: 'long', logicalType: 'timestamp-millis' }, [5, 6]],
])('stops reading a table whose primary key becomes %s', async ([, oldType, oldId, type, ids]) => {
  const { kafka, script, table, select } = await setUp()
  await script.run("set 'ottla.on.bad.record' = 'skip'; set 'ottla.on.inexact.value' = 'round'")
  await table('items', { id: oldType }, { n: 'int' })({ id: oldId }, { n: 1 })
  await script.run(declare('items'))
  await kafka.admin().topics.delete('items')
  await kafka.admin().topics.create({ name: 'items', partitions: 2 })
  for (const id of ids) await table('items', { id: type }, { n: 'int' })({ id }, { n: 10 })
  await expect(select('select sum(n) from items')).rejects.toThrow('has changed the type of primary key column ID')
  expect(await select(`drop table items; ${declare('items')} select sum(n) from items`)).toEqual(['[20]'])
})

it('keeps reading a key that was declared with another type when the other columns change', async () => {
  const { script, table, select } = await setUp()
  await table('items', { id: 'string' }, { n: 'int' })({ id: '1' }, { n: 1 })
  await script.run(declare('items', '(id int primary key)'))
  await table('items', { id: 'string' }, { n: 'int', added: 'int' })({ id: '1' }, { n: 2, added: 0 })
  expect(await select('select id, n from items')).toEqual(['[1,2]'])
})

it('notices a rollback, although the registry reuses the id of the earlier schema', async () => {
  const { script, table, select } = await setUp()
  const write = (column: string) => table('items', { id: 'int' }, { [column]: 'int' })({ id: 1 }, { [column]: 5 })
  await write('duration')
  await write('ms')
  expect(await select(`${declare('items')} select sum(ms) from items`)).toEqual(['[5]'])
  await write('duration')
  await expect(select('select sum(ms) from items')).rejects.toThrow('a migration has renamed or dropped')
  await script.run(`drop table items; ${declare('items')}`)
  expect(await select('select sum(duration) from items')).toEqual(['[5]'])
})

it('takes the columns from the descriptor, whatever their names and the latest version', async () => {
  const { script, table, select, register, publish } = await setUp()
  const fields = { before: 'int', after: 'int', source: 'string', op: 'string' }
  await publish('items', {
    key: await register('items-key', { id: 'long' }),
    value: await register('items-value', fields),
  })
  await register('items-value', { rolled_back: 'int' })
  await script.run(declare('items'))
  await table('items', { id: 'long' }, fields)({ id: 1 }, { before: 2, after: 3, source: 'web', op: 'edit' })
  expect(await select('select * from items')).toEqual(['[1,2,3,"web","edit"]'])
  await table('items', { id: 'long' }, { rolled_back: 'int' })({ id: 1 }, { rolled_back: 1 })
  await expect(select('select op from items')).rejects.toThrow('a migration has renamed or dropped column OP')
})

it('declares an empty JSON table by its descriptor, unless that is for another topic of this name', async () => {
  const { script, select, publish } = await setUp()
  const struct = (...names: string[]) => ({
    embedded: { type: 'struct', fields: names.map((field) => ({ field, type: 'int64' })) },
  })
  const schemas = { key: struct('id'), value: struct('id', 'n') }
  await publish('items', schemas)
  await publish('lines', schemas, 'before the restore')
  const json = (name: string): string => declare(name).replace('avro', 'json')
  expect(await select(`${json('items')} describe items`)).toEqual(['["ID","BIGINT","key"]', '["N","BIGINT","value"]'])
  await expect(script.run(json('lines'))).rejects.toThrow('must list the value columns')
})

it('names the missing grant if a compacted topic may have a descriptor that it cannot read', async () => {
  const { kafka, script, table, select } = await setUp({
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  })
  const { topics, acls } = kafka.admin()
  await topics.create({ name: 'orders', configs: { 'cleanup.policy': 'compact' } })
  await acls.create({ resource: 'topic', name: '_ottla_tables', principal: 'User:connect', operation: 'all' })
  for (const topic of ['items', 'orders']) await table(topic, { id: 'int' }, { n: 'int' })({ id: 1 }, { n: 2 })
  expect(await select(`${declare('items')} ${declare('orders')} select * from orders`)).toEqual(['[1,2]'])
  expect(script.problems).toEqual([expect.stringMatching(/whether orders is .* Grant READ on topic _ottla_tables$/)])
})

it('refuses to build a table on top of the rows of a dropped query', async () => {
  const { script, table, select } = await setUp()
  for (const id of [1, 2]) await table('items', { id: 'int' }, { n: 'int' })({ id }, { n: id })
  const create = (minimum: number): string => `create table large as select * from items where n >= ${minimum};`
  await select(`${declare('items')} ${create(1)} select * from large`)
  await expect(script.run(`drop table large; ${create(2)}`)).rejects.toThrow('already has records')
})

async function setUpOrders() {
  const context = await setUp()
  await context.kafka.admin().topics.create({ name: 'orders', configs: { 'cleanup.policy': 'compact' } })
  const write = context.table('orders', { id: 'long' }, { shop: 'int', placed: 'long' })
  // A snapshot follows the primary key, which need not be the order of time.
  const snapshot = async (): Promise<void> => {
    for (const [id, day] of [400, 400, 400, 1].entries()) await write({ id }, { shop: 7, placed: day * 86_400_000 })
  }
  await snapshot()
  return { ...context, write, snapshot }
}

it.for(['format', 'value_format'])('refuses a stream that would repeat rows unnoticed, given its %s', async (name) => {
  const { script, select, snapshot } = await setUpOrders()
  const stream = `create stream orders with (kafka_topic = 'orders', ${name} = 'avro'`
  await expect(script.run(`${stream})`)).rejects.toThrow('deduplicate = true')
  await snapshot()
  expect(await select(`${stream}, deduplicate = false); select count(*) from orders`)).toEqual(['[8]'])
  await script.run('drop stream orders')
  expect(await select(`${stream}, deduplicate = true); select count(*) from orders`)).toEqual(['[4]'])
})

it('counts each row of a deduplicated stream once, in its own window', async () => {
  const { script, select, write, snapshot } = await setUpOrders()
  await select(`create stream orders with (kafka_topic = 'orders', format = 'avro', timestamp = 'placed', deduplicate = true);
    create table daily with (retention_ms = -1) as select shop, count(*) as n from orders window tumbling (size 1 day) group by shop;
    select * from daily`)
  // A connector that crashes during its first snapshot deletes the rows that it has sent, and starts over.
  await write({ id: 0 }, null)
  await snapshot()
  await write({ id: 9 }, { shop: 7, placed: 86_400_000 })
  expect(await select('select windowstart / 86400000, n from daily')).toEqual(['[1,2]', '[400,3]'])
  expect(script.problems).toEqual([])
})

it('warns that a stream over an empty, compacted topic may repeat rows', async () => {
  const { kafka, script } = await setUp()
  await kafka.admin().topics.create({ name: 'orders', configs: { 'cleanup.policy': 'compact' } })
  for (const topic of ['items', 'orders']) await script.run(declare(topic, '(n int)').replace('table', 'stream'))
  expect(script.problems).toEqual([expect.stringContaining('topic orders is compacted')])
})

it('warns when a query aggregates every record of an undeclared, compacted topic', async () => {
  const { script, select } = await setUpOrders()
  await select('select count(*) from table orders; select * from orders')
  expect(script.problems).toEqual([])
  await select('select count(*) from orders')
  expect(script.problems).toEqual([expect.stringContaining('from table orders')])
})

it('omits rows that are marked as deleted, unless the query names the marker', async () => {
  const { script, table, select } = await setUp()
  for (const id of [1, 2]) {
    await table('items', { id: 'int' }, { __deleted: 'string' })({ id }, { __deleted: `${id === 2}` })
  }
  await script.run(declare('items'))
  expect(await select('select id from items')).toEqual(['[1]'])
  expect(await select("select id from items where __deleted = 'true'")).toEqual(['[2]'])
})

it("stops a query that would take Debezium's placeholder for a value", async () => {
  const { script, table, select } = await setUp()
  await table('items', { id: 'int' }, { bio: 'string' })({ id: 1 }, { bio: '__debezium_unavailable_value' })
  await script.run(declare('items'))
  expect(await select('select id from items')).toEqual(['[1]'])
  await expect(select('select * from items')).rejects.toThrow('BIO contains a placeholder')
})

it('retracts extremes and distinct values, keeps the null group, and deletes an emptied group', async () => {
  const { kafka, script, table, select } = await setUp()
  const write = table('items', { id: 'int' }, { kind: ['null', 'string'], n: ['null', 'int'] })
  const rows = [
    ['a', 1],
    ['a', 1],
    ['a', 5],
    ['a', 9],
    ['b', 2],
    [null, null],
    ['null', 7],
  ] as const
  for (const [id, [kind, n]] of rows.entries()) await write({ id }, { kind, n })
  const query = 'select kind, min(n), max(n), count(distinct n), sum(n) from items group by kind'
  await script.run(`${declare('items')} create table totals as ${query}`)
  for (const id of [0, 3, 4]) await write({ id }, null)
  const expected = ['["a",1,5,2,6]', '["null",7,7,1,7]', '[null,null,null,0,null]']
  expect(await select('select * from totals')).toEqual(expected)
  expect(await select(query)).toEqual(expected)
  expect((await recordsOf(kafka, 'TOTALS')).filter(({ value }) => value === null)).toHaveLength(1)
})

it('joins on a composite key from either side', async () => {
  const { script, table, select } = await setUp()
  for (const id of [1, 2]) await table('items', { shop: 'string', id: 'int' }, {})({ shop: 'x', id }, {})
  for (const id of [7, 8]) {
    await table('lines', { id: 'int' }, { shop: 'string', item: 'int' })({ id }, { shop: 'x', item: 2 })
  }
  await expect(script.run(declare('items', '(id int primary key)'))).rejects.toThrow('which is (SHOP, ID)')
  await script.run(declare('items') + declare('lines', '(id int primary key)'))
  for (const tables of ['lines l join items i', 'items i join lines l']) {
    expect(await select(`select l.id, i.id from ${tables} on l.item = i.id and i.shop = l.shop`)).toEqual([
      '[7,2]',
      '[8,2]',
    ])
  }
  await expect(script.run("insert into items values ('y', 1)")).rejects.toThrow('captured from a database')
})

/** Items 1 and 2, and lines 2 and 3. Line 3 refers to no item. */
async function setUpOuterJoin() {
  const context = await setUp()
  const { script, table } = context
  const writeLine = table('lines', { id: 'int' }, { item: ['null', 'int'] })
  for (const id of [1, 2]) await table('items', { id: 'int' }, {})({ id }, {})
  await writeLine({ id: 2 }, { item: 2 })
  await writeLine({ id: 3 }, { item: null })
  await script.run(declare('items') + declare('lines'))
  return { ...context, writeLine }
}

it('leaves the join column of the missing side null in an outer join', async () => {
  const { script, select } = await setUpOuterJoin()
  await script.run(`create stream views (id bigint) with (kafka_topic = 'views', partitions = 1, format = 'json');
    insert into views values (1); insert into views values (2)`)
  const results = {
    'b.id, a.id from items a left join lines b on a.id = b.id': '[2,2] [null,1]',
    'b.id from items a left join lines b on a.id = b.id where b.id is null': '[null]',
    'a.id, b.id from items a right join lines b on a.id = b.id': '[2,2] [null,3]',
    '* from items a right join lines b on b.id = a.id': '[2,2,2] [null,3,null]',
    'a.id, b.id from items a full join lines b on a.id = b.id': '[1,null] [2,2] [null,3]',
    'b.id from views a left join lines b on a.id = b.id': '[2] [null]',
    'a.id, b.id from views a left join lines b on a.id + 2 = b.id': '[1,3] [2,null]',
    'a.id, c.id from views a left join lines b on a.id = b.id left join items c on b.id = c.id': '[1,null] [2,2]',
    'b.id, c.id from items a right join lines b on a.id = b.id left join lines c on a.id = c.id': '[2,2] [3,null]',
  }
  for (const [query, rows] of Object.entries(results)) {
    expect.soft((await select(`select ${query}`)).join(' '), query).toBe(rows)
  }
  const from = 'from items a right join lines b on a.id = b.id'
  await script.run(`create table pairs as select a.id, b.id ${from}`)
  expect.soft(await select('select a_id, b_id from pairs')).toEqual(['[2,2]', '[null,3]'])
  await expect(script.run(`create table keyless as select a.id, b.item ${from}`)).rejects.toThrow("result's key, b.id")
})

it('keeps the null group in an outer join, but never matches it', async () => {
  const { script, select, writeLine } = await setUpOuterJoin()
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  const selfJoin = (type: string): string => `a.n, b.n from counts a ${type} join counts b on a.item = b.item`
  await script.run(`create table counts as select item, count(*) as n from lines group by item;
    create table pairs as select rowkey, a.id, b.n from items a full join counts b on a.id = b.item`)
  expect.soft(await select('select id, n from pairs')).toEqual(['[1,null]', '[2,1]', '[null,1]'])
  expect.soft(await select(`select ${selfJoin('inner')}`)).toEqual(['[1,1]'])
  expect.soft(await select(`select ${selfJoin('left')}`)).toEqual(['[1,1]', '[1,null]'])
  expect.soft(await select(`select ${selfJoin('right')}`)).toEqual(['[1,1]', '[null,1]'])
  expect(script.problems).toEqual([])
  await select(`select ${selfJoin('full')}`)
  expect(script.problems).toContainEqual(expect.stringContaining('both sides of a FULL join have a null key'))
  await writeLine({ id: 3 }, null)
  expect(await select('select id, n from pairs')).toEqual(['[1,null]', '[2,1]'])
})

it('reads change events, and copies plain numerics and precise times without loss', async () => {
  const { script, table, select } = await setUp()
  await script.run("set 'ottla.on.inexact.value' = 'round'")
  const row = record('Value', {
    id: 'int',
    n: record('io.debezium.data.VariableScaleDecimal', { scale: 'int', value: 'bytes' }),
    seen: { type: 'string', 'connect.name': 'io.debezium.time.ZonedTimestamp' },
    clock: { type: 'long', 'connect.name': 'io.debezium.time.MicroTime' },
  })
  const write = table('items', { id: 'int' }, { before: 'null', after: ['null', row], source: 'null', op: 'string' })
  const change = (id: number, after: Fields | null) =>
    write({ id }, { before: null, after, source: null, op: after ? 'c' : 'd' })
  const n = { scale: 3, value: Buffer.of(1) }
  await change(1, { id: 1, n, seen: '2026-01-01T01:00:00.000001+01:00', clock: 1 })
  for (const id of [2, 3]) await change(id, { id, n, seen: 'infinity', clock: 86_400_000_000 })
  await change(3, null)
  expect(await select('select sum(after->n) from items')).toEqual(['[0.003]'])
  expect(await select(`${declare('items')} create table copied as select * from items; select * from copied`)).toEqual([
    '[1,0.001,"2026-01-01T00:00:00.000001Z","00:00:00.000001"]',
    '[2,0.001,"infinity","24:00:00.000"]',
  ])
  expect(script.problems).toEqual([])
  await script.run("create table coarse with (format = 'json') as select id, clock from items")
  expect(script.problems).toEqual([expect.stringContaining('a time is more precise')])
})

it('keeps the microseconds of a time column when a replacement lists it', async () => {
  const { script, table, select } = await setUp()
  const clock = { type: 'long', 'connect.name': 'io.debezium.time.MicroTime' }
  await table('items', { id: 'int' }, { n: 'int', clock })({ id: 1 }, { n: 1, clock: 1 })
  const replacement = declare('items', '(n bigint, clock time)').replace('create', 'create or replace')
  await script.run(`${declare('items')} ${replacement} create table copied as select * from items`)
  expect(await select('select * from copied')).toEqual(['[1,1,"00:00:00.000001"]'])
})

it('reads JSON with embedded schemas, and reports a value that its column rounds', async () => {
  const { kafka, script, select } = await setUp()
  await script.run("set 'ottla.on.inexact.value' = 'round'")
  const price = {
    field: 'price',
    type: 'bytes',
    name: 'org.apache.kafka.connect.data.Decimal',
    parameters: { scale: '2' },
  }
  const wrap = (payload: Fields): string => JSON.stringify({ schema: { type: 'struct', fields: [price] }, payload })
  await kafka.producer().send('items', { key: wrap({ id: 1 }), value: wrap({ id: 1, price: 'ew==' }) })
  await script.run(declare('items', '(id int primary key, price decimal(4, 1))').replace('avro', 'json'))
  expect(await select('select * from items')).toEqual(['[1,1.2]'])
  expect(script.problems).toEqual([expect.stringContaining('PRICE has more fractional digits')])
})

it.for(['rows', 'envelopes'])('recognizes a table that is captured as JSON %s', async (shape) => {
  const { kafka, script, select } = await setUp()
  const struct = (fields: readonly object[], field?: string): object => ({ type: 'struct', fields, field })
  const id = { field: 'id', type: 'int64' }
  const decimal = { type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } }
  const write = async (topic: string, key: number, column: string, timestamp: number): Promise<void> => {
    const fields = [id, { ...decimal, field: column }]
    const row = { id: key, [column]: 'ew==' }
    const parts = [struct(fields, 'before'), struct(fields, 'after'), struct([], 'source')]
    const envelope = {
      schema: struct([...parts, { field: 'op', type: 'string' }]),
      payload: { before: null, after: row, source: {}, op: 'c' },
    }
    await kafka.producer().send(topic, {
      key: JSON.stringify({ schema: struct([id]), payload: { id: key } }),
      value: JSON.stringify(shape === 'rows' ? { schema: struct(fields), payload: row } : envelope),
      timestamp,
    })
  }
  const now = Date.now()
  for (const key of [1, 2]) await write('items', key, 'price', now)
  await write('lines', 2, 'price', now)
  await script.run((declare('items') + declare('lines')).replaceAll('avro', 'json'))
  const join = 'select b.id, a.price from items a left join lines b on a.id = b.id'
  expect(await select(join)).toEqual(['[2,1.23]', '[null,1.23]'])
  await write('items', 1, 'cost', now + 1)
  await expect(select(join)).rejects.toThrow('a migration has renamed or dropped column PRICE')
})

it('reports a change event that is declared as a flat row, instead of reading nulls', async () => {
  const { kafka, script, select } = await setUp()
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  const event = { before: null, after: { id: 1, n: 2 }, source: {}, op: 'c' }
  for (const value of [event, { schema: { type: 'struct' }, payload: event }]) {
    await kafka.producer().send('items', { key: '{"id":1}', value: JSON.stringify(value) })
  }
  await script.run(declare('items', '(id int primary key, n int)').replace('avro', 'json'))
  expect(await select('select * from items')).toEqual([])
  expect(script.problems).toContainEqual(expect.stringContaining('is a change event'))
})

/** `at` is the capture time in microseconds, all within one millisecond. */
async function setUpShop() {
  const { table, ...context } = await setUp()
  const now = Date.now()
  const stamp = (at: number) => ({ 'ottla.capture.time': String(now * 1000 + at) })
  const items = table('items', { id: 'long' }, { code: 'long', price: 'int' })
  const lines = table('lines', { id: 'long' }, { item: 'long', created: 'long' })
  const setPrice = (at: number, price: number | null, sender?: Transaction) =>
    items({ id: 1 }, price === null ? null : { code: 1, price }, now, stamp(at), sender)
  const addLine = (at: number) => lines({ id: at }, { item: 1, created: now - 10 }, now, stamp(at))
  await setPrice(0, 0)
  await addLine(1)
  await context.script.run(`${declare('items')} set 'ottla.join.wait.ms' = '0';
    create stream lines with (kafka_topic = 'lines', format = 'avro', deduplicate = true)`)
  return { ...context, setPrice, addLine }
}

it.for([
  ['on its key', '', 'lines l left join items i on item = i.id'],
  ['on another column', '', 'lines l left join items i on item = code'],
  [
    'through other queries',
    `create stream dated with (timestamp = 'created') as select * from lines;
     create table prices as select id, price from items`,
    'dated l left join prices i on item = i.id',
  ],
  [
    'after a stream-stream join',
    `create stream pairs as select a.item as item, a.id as id from lines a
     join lines b within 1 hour on a.item = b.item where b.id = 1`,
    'pairs l left join items i on item = i.id',
  ],
] as const)('joins the version of a row from the same transaction, %s', async ([, statements, from]) => {
  const { script, select, setPrice, addLine } = await setUpShop()
  for (const [index, price] of [10, null, 30, 40].entries()) await setPrice(1 + index, price)
  for (const at of [2, 3]) await addLine(at)
  await script.run(statements)
  await script.run(`create stream billed as select item, l.id as id, price from ${from}`)
  const expected = ['[1,10]', '[2,null]', '[3,30]']
  expect(await select('select id, price from billed')).toEqual(expected)
  expect(script.problems).toEqual([])
  expect(await select(`select l.id, price from ${from} emit changes`)).toEqual(expected)
})

it('waits for a transaction whose commit has reached only the stream', async () => {
  const { kafka, script, select, setPrice } = await setUpShop()
  const transaction = await kafka.producer({ transactionalId: 'capture' }).beginTransaction()
  await setPrice(1, 10, transaction)
  const join = 'select item, price from lines join items on item = items.id'
  // Unlike `run`, this does not wait for the query. The pause lets the record reach the join before the commit.
  await script.execute(parse(`create stream billed as ${join}`))
  const pushed = select(`${join} emit changes`)
  await setTimeout(2000)
  await transaction.commit()
  expect([await pushed, await select('select * from billed')]).toEqual([['[1,10]'], ['[1,10]']])
})

it('warns if a derived table does not keep the versions of transactions', async () => {
  const { script } = await setUpShop()
  await script.run(`create table latest with (timestamp = 'since') as select id, unix_timestamp() as since from items;
    create stream billed as select item, since from lines left join latest on item = latest.id`)
  expect(script.problems).toContainEqual(expect.stringContaining('may not join the version of LATEST'))
})
