/** A query processes a record exactly, or stops and names the setting that lets it continue. */
import { Kafka } from '@ottla/client'
import { RegistryClient, SchemaError } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { beforeAll, expect, it, vi } from 'vitest'
import type { PersistentQuery } from './catalog/catalog.ts'
import { migrateCommand } from './catalog/migration.ts'
import { jsonText } from './functions/json.ts'
import { RunningQuery } from './run/persistent-query.ts'
import { recordsOf, Script } from './script.test-support.ts'

const DAY_MS = 86_400_000
const SKIP = "set 'ottla.on.bad.record' = 'skip'"
const ROUND = "set 'ottla.on.inexact.value' = 'round'"
const NULL = "set 'ottla.on.failed.expression' = 'null'"
const LATE = "set 'ottla.on.late.record' = 'skip'"

let kafka: Kafka
let registry: RegistryClient
let topicCount = 0
beforeAll(async () => {
  const server = await startKafka({ registry: true, config: { 'log.retention.ms': '-1' } })
  kafka = new Kafka({ brokers: server.brokers })
  registry = new RegistryClient(server.registryUrl)
  return async () => {
    await kafka.close()
    await server.stop()
  }
})

/** Creates a topic with these values. The returned function runs statements in which `$` is its name. */
async function topicOf(values: readonly (string | null)[]) {
  const name = `t${topicCount++}`
  await kafka.admin().topics.create({ name, partitions: 1 })
  await kafka.producer().sendBatch(
    name,
    values.map((value) => ({ value: value === null ? null : Buffer.from(value, 'latin1') })),
  )
  const run = async (statements: string) => {
    await using script = new Script({ kafka, registry })
    const rows = await script.run(statements.replaceAll('$', name))
    return { rows: jsonText(rows), problems: script.problems, catalog: script.catalog }
  }
  return { name, run }
}

const declare = (columns: string, more = "format = 'json'"): string =>
  `create stream s (${columns}) with (kafka_topic = '$', ${more});`
const times = (...days: number[]): string[] => days.map((day) => `{"k":"a","ts":${day * DAY_MS}}`)
const TIMED = declare('k string, ts bigint', "format = 'json', timestamp = 'ts'")
/** Fills the sample from which columns are inferred. */
const sample = (value: string): string[] => Array.from({ length: 50 }, () => value)

it.each([
  [
    'malformed JSON',
    ['{"a":', '{"a":1}'],
    'select count(*) from $ where a = 1',
    'offset 0: the value is not a JSON',
    SKIP,
  ],
  ['a field of malformed JSON', ['{"a":"\xe9"}', '{"a":1}'], 'select _value.a from $', 'not UTF-8', SKIP],
  ['a mistyped field', ['{"a":[]}'], `${declare('a int')} select a from s`, 'offset 0: A is a list', SKIP],
  ['an unexpected type', ['{"a":{"b":"x"}}', ...sample('{"a":{"b":1}}')], 'select a from $', 'offset 0: a is', SKIP],
  ['a table row without a key', ['{"a":1}'], 'select count(*) from table $', 'offset 0: a table row has a null', SKIP],
  ['a decimal', ['{"a":1.005}'], `${declare('a decimal(4, 2)')} select a from s`, 'offset 0: A has more', ROUND],
  ['a 64-bit id', ['{"a":1541815603606036481}'], `${declare('a double')} select a from s`, 'digits than DOUBLE', ROUND],
  ['a Latin-1 string', ['K\xf6ln'], `${declare('a string', "format = 'kafka'")} select a from s`, 'not UTF-8', ROUND],
  ['an inserted fraction', [], `${declare('a int')} insert into s values (1.5)`, 'A has more fractional', ROUND],
  ['an empty cell', [], `${declare('a string', "format = 'delimited'")} insert into s values ('')`, 'as null', ROUND],
  ['an overflow', ['{"a":2000000000}'], `${declare('a int')} select a * 2 from s`, 'offset 0: `a * 2` failed', NULL],
  [
    'several matches of a lookup',
    ['{"a":1,"b":1}', '{"a":1,"b":2}'],
    'select x.b, y.b as c from $ x join $ y on x.a = y.a',
    'several rows',
    "set 'ottla.on.ambiguous.match' = 'newest'",
  ],
  ['a sum of text', ['{"a":"7"}', '{"a":2}'], 'create table $o as select sum(a) as n from $', 'cannot sum', NULL],
  ['a maximum of mixed types', ['{"a":[]}', '{"a":2}', '{"a":true}'], 'select max(a) from $', 'max(a)', NULL],
  ['a cast of a price', ['{"a":"$1"}'], 'select sum(cast(a as double)) from $', 'cannot be cast to double', NULL],
  ['a cast of a date', ['{"a":"2012/01/01"}'], 'select a::date from $', 'try_cast', NULL],
  ['a cast of an item', ['{"a":["yes","x"]}'], 'select cast(a as array<boolean>) from $', 'try_cast', NULL],
  ['a search in bytes', ['caf\xe9'], "select * from $ where _value like 'c%'", "use from_bytes(_value, 'utf8')", NULL],
  ['a cast of bytes', ['caf\xe9'], 'select cast(_value as text) from $', "use from_bytes(_value, 'utf8')", NULL],
  [
    'a fraction in the result of another type',
    ['{"a":1.5}'],
    "create stream o (a int) with (kafka_topic = '$o', partitions = 1, format = 'json'); insert into o select a from $",
    'A has more fractional digits',
    ROUND,
  ],
  [
    'a null in Protobuf',
    ['{"a":null}'],
    `${declare('a int')} create stream $o with (value_format = 'protobuf') as select a from s`,
    'offset 0: cannot write a row',
    ROUND,
  ],
  [
    'a null group',
    ['{"a":null}'],
    `${declare('a string')} create table $o as select a, count(*) from s group by a`,
    'its key A is null',
    SKIP,
  ],
  [
    'a field that the sample lacked',
    ['{"a":"x","b":"y"}', ...sample('{"a":"x"}')],
    "create stream $o with (value_format = 'avro') as select * from $",
    'the record has the field b',
    SKIP,
  ],
  [
    'a nested field that the sample lacked',
    ['{"a":{"b":"x","c":"y"}}', ...sample('{"a":{"b":"x"}}')],
    "create stream $o with (value_format = 'avro') as select a from $",
    'a has the field c',
    SKIP,
  ],
  [
    'a record after its final window',
    times(9, 9, 1),
    `${TIMED} set 'ottla.idle.timeout.ms' = '100'; create table $o as select k, count(*) from s window tumbling (1 hour) group by k emit final`,
    'offset 2: the record is late',
    LATE,
  ],
  [
    'a record after its join window',
    times(9, 9, 1),
    `${TIMED} create stream $o as select a.k, b.ts from s a join s b within 1 hour on a.k = b.k`,
    'the record is late',
    LATE,
  ],
])('stops at %s, unless a setting allows the loss', async (_name, values, statements, problem, setting) => {
  const { run } = await topicOf(values)
  const error = await run(statements).catch((error: Error) => error.message)
  expect(error).toContain(problem)
  expect(error).toContain(setting)
  expect((await run(`${setting}; ${statements}`)).problems).not.toEqual([])
})

it.each([
  [['caf\xe9', 'cake'], "select count(*) as n from $ where from_bytes(_value, 'utf8') like 'ca%'", '[{"n":2}]'],
  [['{"a":', '{"a":1}'], 'select _value from $', '[{"_value":"{\\"a\\":"},{"_value":{"a":1}}]'],
  [['{"a":"$1"}', '{"a":"7"}', '{"a":"1e99"}'], 'select sum(try_cast(a as int)) as n from $', '[{"n":7}]'],
  [['{"a":1}', null], 'select a from $', '[{"a":1}]'],
  [['{"a":1}', null], 'select _offset from $ where _value is null', '[{"_offset":1}]'],
  [['{"a":1.5}', '{"a":"x"}', '{}'], 'select coalesce(a, 0) as a from $', '[{"a":1.5},{"a":"x"},{"a":0}]'],
  [['{"a":{"b":1,"c":2}}', ...sample('{"a":{"b":1}}')], 'select a from $ limit 1', '[{"a":{"b":1,"c":2}}]'],
  [['{"a":"x","b":1}', ...sample('{"a":1,"b":1}')], 'select sum(b) as n from $', '[{"n":51}]'],
  [['{"a":{"EU":1.5}}'], "select a['EU'] as b, map_keys(a) as c from $", '[{"b":1.5,"c":["EU"]}]'],
  [['{"a":5,"b":"5"}'], 'select x.a, y.b from $ x join $ y on x.a = y.b', '[{"a":5,"b":"5"}]'],
  [['{"a":1,"b":2}', '{"a":2}'], 'select x.*, y.* from $ x join $ y on x.a + 1 = y.a', '[{"a":1,"b":2,"y.a":2}]'],
  [['{"a":1}', '{"a":2,"b":2}'], 'select * from $ x join $ y on x.a + 1 = y.a', '[{"a":1,"y.a":2,"y.b":2}]'],
  [['{"a":1}'], 'select y.* from $ x join $ y on x.a = y.a', '[{"a":1}]'],
  [['one'], 'create stream $o as select _value from $; select _value from $o', '[{"_value":"one"}]'],
])('reads an undeclared topic without loss (%#)', async (values, statements, expected) => {
  const { rows, problems } = await (await topicOf(values)).run(statements)
  expect([rows, problems]).toEqual([expected, []])
})

it('refuses a lookup only if it matches rows with different keys, and finds all matches within a window', async () => {
  const { name, run } = await topicOf(['{"a":1}'])
  await kafka.admin().topics.create({ name: `${name}t`, partitions: 1 })
  const send = (key: string, a: number) => kafka.producer().send(`${name}t`, { key, value: `{"a":${a}}` })
  const count = (source: string) => run(`select count(*) as n from $ x join ${source} on x.a = y.a`)
  for (const key of ['k', 'k', 'l', 'm']) await send(key, key === 'k' ? 1 : 2)
  for (const source of ['$t y', 'table $t y']) expect((await count(source)).rows).toBe('[{"n":1}]')
  await send('n', 1)
  for (const source of ['$t y', 'table $t y']) await expect(count(source)).rejects.toThrow('several rows')
  expect((await count('$t y within 36500 days')).rows).toBe('[{"n":3}]')
})

it('copies an encrypted field in a persistent query, but computes nothing from its ciphertext', async () => {
  const { name, run } = await topicOf([])
  const schema = { type: 'record', name: 'P', fields: [{ name: 'email', type: 'string', 'confluent:tags': ['PII'] }] }
  const params = { 'encrypt.kek.name': 'kek', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'key' }
  const rule = { name: 'hide', kind: 'TRANSFORM', type: 'ENCRYPT', mode: 'WRITEREAD', tags: ['PII'], params }
  const { id } = (await registry.call('POST', `/subjects/${name}-value/versions`, {
    schema: JSON.stringify(schema),
    ruleSet: { domainRules: [rule] },
  })) as { id: number }
  await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, 2, 97) })
  const create = (rest: string, settings = '') => run(`set 'ottla.unmask' = 'true'; ${settings} create ${rest}`)
  await create('stream $copy as select email from $ where email is not null')
  const grouped = 'table $o as select email, count(*) from $ group by email'
  for (const rest of ["stream $o as select email from $ where email like 'a%'", grouped]) {
    await expect(create(rest)).rejects.toThrow('only the ciphertext of email')
  }
  await create(grouped, "set 'ottla.on.encrypted.field' = 'use';")
})

const avroOf = (field: object): string =>
  JSON.stringify({ type: 'record', name: 'P', fields: [{ type: 'int', ...field }] })
const protobufOf = (name: string): string => `syntax = "proto3"; message P { int32 ${name} = 1; }`

it.each([
  ['AVRO', [avroOf({ name: 'amt' }), avroOf({ name: 'amount', aliases: ['amt'] })], [10]],
  ['PROTOBUF', [protobufOf('amt'), protobufOf('amount')], [0, 8, 5]],
])('reads a renamed %s field under both of its names', async (format, schemas, five) => {
  const { name, run } = await topicOf([])
  for (const schema of schemas) {
    const { id } = await registry.register(`${name}-value`, format, schema, true)
    await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, ...five) })
  }
  for (const column of ['amt', 'amount']) {
    expect((await run(`select sum(${column}) as n from $`)).rows).toBe('[{"n":10}]')
    const declared = declare(`${column} int`, `value_format = '${format}'`)
    expect((await run(`${declared} select sum(${column}) as n from s`)).rows).toBe('[{"N":10}]')
  }
  expect((await run('select * from $')).rows).toBe('[{"amount":5},{"amount":5}]')
})

it.each([
  ['AVRO', [avroOf({ name: 'amt' }), avroOf({ name: 'amount', aliases: ['amt'] })], []],
  ['PROTOBUF', [protobufOf('amt'), protobufOf('amount')], [0, 8]],
])('keeps the rows of a table whose %s key has a renamed field', async (format, schemas, prefix) => {
  const { name, run } = await topicOf([])
  for (const [version, schema] of schemas.entries()) {
    const { id } = await registry.register(`${name}-key`, format, schema, true)
    const records = [2, 4].map((key) => ({ key: Buffer.of(0, 0, 0, 0, id, ...prefix, key), value: `{"v":${version}}` }))
    await kafka.producer().sendBatch(name, records)
  }
  expect((await run('select count(*) as n, sum(v) as v from table $')).rows).toBe('[{"n":2,"v":2}]')

  // The state of an earlier release identifies its rows by name, so its queries must go on doing that.
  const { catalog } = await run('create table $o as select v, count(*) as n from table $ group by v')
  const [current] = [...catalog.queries.values()] as [PersistentQuery]
  const sink = { ...current.sink, topic: `${name}old` }
  await kafka.admin().topics.create({ name: sink.topic, partitions: 1 })
  const query = { ...current, dialect: 10, applicationId: sink.topic, sink }
  const running = await RunningQuery.open(query, { kafka, registry, onProblem: () => {} })
  await Promise.all([running.run(), running.caughtUp().then(() => running.close())])
  expect((await run('select sum(n) as n from table $o')).rows).toBe('[{"n":2}]')
  expect((await run('select sum(n) as n from table $old')).rows).toBe('[{"n":4}]')
})

const keyWithRegion = {
  type: 'record',
  name: 'P',
  fields: [
    { name: 'id', type: 'int' },
    { name: 'region', type: 'string', default: 'E' },
  ],
}

it.each([
  ['AVRO', [avroOf({ name: 'id' }), JSON.stringify(keyWithRegion)], [[2], [2, 2, 69], [2, 2, 85]]],
  [
    'PROTOBUF',
    [protobufOf('id'), protobufOf('id').replace('}', 'string region = 2; }')],
    [
      [0, 8, 1],
      [0, 8, 1],
      [0, 8, 1, 18, 1, 85],
    ],
  ],
])('keeps the rows of a table whose %s key gains a field', async (format, schemas, keys) => {
  const { name, run } = await topicOf([])
  // An old key, the same one with the default of the new field, and one with another value there.
  for (const [v, data] of keys.entries()) {
    const { id } = await registry.register(`${name}-key`, format, schemas[Math.min(v, 1)]!, true)
    await kafka.producer().send(name, { key: Buffer.of(0, 0, 0, 0, id, ...data), value: `{"v":${10 ** v}}` })
  }
  expect((await run('select sum(v) as v from table $')).rows).toBe('[{"v":110}]')
  const declared = `create table t (v int) with (kafka_topic = '$', key_format = '${format}', value_format = 'json');`
  expect((await run(`${declared} select sum(v) as v from t`)).rows).toBe('[{"V":110}]')
})

it('keeps long keys apart that begin like the id of a Protobuf schema', async () => {
  const { name, run } = await topicOf([])
  const { id } = await registry.register(`${name}-other`, 'PROTOBUF', protobufOf('other'), true)
  // The field 0, which is invalid, a field that the schema lacks, and the field that it has.
  const keys = [
    [0, 1],
    [0, 2],
    [16, 1],
    [16, 2],
    [8, 0],
  ].map((tail) => Buffer.of(0, 0, 0, 0, id, 0, ...tail))
  await kafka.producer().sendBatch(
    name,
    keys.map((key) => ({ key, value: '{"v":1}' })),
  )
  expect((await run('select count(*) as n from table $')).rows).toBe('[{"n":5}]')
})

it('keeps the times and decimals of a record that has a renamed field', async () => {
  const { name, run } = await topicOf([])
  const others = [
    { name: 'due', type: { type: 'int', logicalType: 'date' } },
    { name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 4, scale: 2 } },
  ]
  for (const field of [{ name: 'amt' }, { name: 'amount', aliases: ['amt'] }]) {
    const schema = JSON.stringify({ type: 'record', name: 'P', fields: [{ type: 'int', ...field }, ...others] })
    const { id } = await registry.register(`${name}-value`, 'AVRO', schema, true)
    await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, 2, 2, 2, 125) })
  }
  expect((await run('select max(due) as due, sum(price) as n from $')).rows).toBe('[{"due":"1970-01-02","n":2.50}]')
})

it('renames a nested Protobuf field only in its own message', async () => {
  const { name, run } = await topicOf([])
  for (const field of ['amt', 'amount']) {
    const schema = `syntax = "proto3"; message P { int32 amt = 1; A a = 2; repeated A list = 3; map<string, A> map = 4; }
      message A { int32 ${field} = 1; }`
    const { id } = await registry.register(`${name}-value`, 'PROTOBUF', schema, true)
    const fields = [8, 1, 18, 2, 8, 2, 26, 2, 8, 3, 34, 9, 10, 3, ...Buffer.from('amt'), 18, 2, 8, 4]
    await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, 0, ...fields) })
  }
  const row = '{"amt":1,"a":{"amount":2},"list":[{"amount":3}],"map":{"amt":{"amount":4}}}'
  expect((await run('select * from $')).rows).toBe(`[${row},${row}]`)
  expect((await run('select a, count(*) as n from $ group by a')).rows).toBe('[{"a":{"amount":2},"n":2}]')
  const declared = declare('amount int, a struct<amt int>', "value_format = 'protobuf'")
  expect((await run(`${declared} select count(amount) as n, sum(a->amt) as m from s`)).rows).toBe('[{"N":0,"M":4}]')
  expect((await run('create stream $copy as select * from $; select * from $copy')).rows).toBe(`[${row},${row}]`)
})

it('gives whole rows and structs of an undeclared Avro topic the form of its latest schema', async () => {
  const { name, run } = await topicOf([])
  const record = (recordName: string, ...fields: object[]) => ({ type: 'record', name: recordName, fields })
  const text = (fieldName: string, more = {}) => ({ name: fieldName, type: 'string', ...more })
  const added = [text('z', { default: 'z' }), { name: 'n', type: ['null', 'int'], default: null }]
  const versions = [
    [record('P', text('name'), { name: 'a', type: record('A', text('name')) }), [2, 111, 2, 120]],
    [
      record('P', text('full', { aliases: ['name'] }), text('cur', { default: 'E' }), {
        name: 'a',
        type: record('A', ...added, text('name')),
      }),
      [2, 110, 2, 69, 2, 122, 0, 2, 120],
    ],
  ] as const
  for (const [schema, bytes] of versions) {
    const { id } = await registry.register(`${name}-value`, 'AVRO', JSON.stringify(schema), true)
    await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, ...bytes) })
  }
  const a = '"a":{"z":"z","n":null,"name":"x"}'
  const rows = `[{"full":"o","cur":"E",${a}},{"full":"n","cur":"E",${a}}]`
  expect((await run('select * from $')).rows).toBe(rows)
  expect((await run('select a, count(*) as n from $ group by a')).rows).toBe(`[{${a},"n":2}]`)
  expect((await run('create stream $copy as select * from $; select * from $copy')).rows).toBe(rows)
})

it('does not read a key that is the text of a number as a binary one', async () => {
  const { name, run } = await topicOf([])
  const table = (type: string, formats: string): string =>
    `create table t (id ${type} primary key, n int) with (kafka_topic = '$', ${formats}); select id from t`
  await using script = new Script({ kafka, registry })
  await script.run(table('int', "value_format = 'json'").replace('$', name))
  await kafka.producer().send(name, { key: '1001', value: '{"n":1}' })
  await expect(script.run('select id from t')).rejects.toThrow("key_format = 'json'")
  expect((await run(table('int', "format = 'json'"))).rows).toBe('[{"ID":1001}]')
  const binary = "key_format = 'kafka', value_format = 'json'"
  expect((await run(table('int', binary))).rows).toBe('[{"ID":825241649}]')
  await expect(run(table('bigint', binary))).rejects.toThrow('a number as text')
  const stated = table('int', binary).replace('$', name).replace('create', 'create or replace')
  expect(await script.run(stated)).toEqual([{ ID: 825_241_649 }])
})

it('gives an older Avro record the default of a field that was added later', async () => {
  const { name, run } = await topicOf([])
  const fields = [
    { name: 'a', type: 'int' },
    { name: 'currency', type: 'string', default: 'EUR' },
    { name: 'due', type: { type: 'int', logicalType: 'date' }, default: 1 },
  ]
  for (const [count, ...bytes] of [
    [1, 2],
    [3, 2, 2, 36, 4],
  ]) {
    const schema = JSON.stringify({ type: 'record', name: 'P', fields: fields.slice(0, count) })
    const { id } = await registry.register(`${name}-value`, 'AVRO', schema, true)
    await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, ...bytes) })
  }
  expect((await run("select due from $ where currency = 'EUR'")).rows).toBe('[{"due":"1970-01-02"}]')
  const declared = "create stream s with (kafka_topic = '$', value_format = 'avro');"
  expect((await run(`${declared} select currency from s`)).rows).toBe('[{"CURRENCY":"EUR"},{"CURRENCY":"$"}]')
})

it('gives the nested records of an older Avro record their later defaults', async () => {
  const { name, run } = await topicOf([])
  const register = async (...fields: object[]): Promise<number> => {
    const line = { type: 'record', name: 'Line', fields: [{ name: 'n', type: 'int' }, ...fields] }
    const own = [
      { name: 'first', type: ['null', line] },
      { name: 'rest', type: { type: 'array', items: 'Line' } },
    ]
    const schema = JSON.stringify({ type: 'record', name: 'Order', fields: own })
    return (await registry.register(`${name}-value`, 'AVRO', schema, true)).id
  }
  await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, await register(), 2, 2, 2, 4, 0) })
  await register({ name: 'unit', type: 'string', default: 'kg' })
  expect((await run('select first.unit as a, rest[1].unit as b from $')).rows).toBe('[{"a":"kg","b":"kg"}]')
})

it('stops if it may not look up the other versions of a schema', async () => {
  const { name } = await topicOf([])
  const schema = JSON.stringify({ type: 'record', name: 'P', fields: [{ name: 'a', type: 'int' }] })
  const { id } = await registry.register(`${name}-value`, 'AVRO', schema, true)
  await kafka.producer().send(name, { value: Buffer.of(0, 0, 0, 0, id, 2) })
  using denied = vi.spyOn(registry, 'idsOf')
  denied.mockRejectedValue(new SchemaError('REGISTRY_FAILED', 'the registry denied access', 403))
  await using script = new Script({ kafka, registry })
  await expect(script.run(`select a from ${name}`)).rejects.toThrow(/cannot compare .* denied access/)
})

it.each([
  ['select count(*) as n, sum(a) as total from $ where a > 5', '[{"n":0,"total":null}]'],
  ['select count(*) as n from $ where a > 5 having count(*) > 0', '[]'],
  ['select a, count(*) as n from $ where a > 5 group by a', '[]'],
  ['select count(*) as n from $', '[{"n":1}]'],
])('aggregates no records as standard SQL does: %s', async (query, rows) => {
  const { run } = await topicOf(['{"a":1}'])
  expect((await run(query)).rows).toBe(rows)
})

it('stores the null group of an undeclared topic', async () => {
  const { name, run } = await topicOf(['{"a":null}', '{"a":"null"}'])
  await run('create table $o as select a, count(*) as n from $ group by a')
  const results = await recordsOf(kafka, `${name}o`)
  expect(new Set(results.map(({ key }) => String(key))).size).toBe(2)
})

it('adds no partial null group to a query whose release had none', async () => {
  const { name, run } = await topicOf(['{"a":null}', '{"a":"x"}'])
  const { catalog } = await run('create table $o as select a, count(*) as n from $ group by a')
  const [current] = [...catalog.queries.values()] as [PersistentQuery]
  const sink = { ...current.sink, topic: `${name}old` }
  await kafka.admin().topics.create({ name: sink.topic, partitions: 1 })
  const query = { ...current, dialect: 5, applicationId: sink.topic, sink }
  const running = await RunningQuery.open(query, { kafka, registry, onProblem: () => {} })
  await Promise.all([running.run(), running.caughtUp().then(() => running.close())])
  expect((await recordsOf(kafka, sink.topic)).map(({ key }) => String(key))).toEqual(['x'])
})

it('refuses an outer join whose rows would be provisional', async () => {
  const { run } = await topicOf(times(1))
  const select = 'select a.k, b.ts from s a left join s b within 1 hour on a.k = b.k emit changes'
  for (const statement of [select, `create stream $o as ${select}`]) {
    await expect(run(TIMED + statement)).rejects.toThrow('needs a grace period')
    await run(`set 'ottla.on.provisional.row' = 'emit'; ${TIMED} ${statement}`)
  }
})

it('loosens the inferred types of a stored query only if it mixes them', async () => {
  const { catalog } = await (await topicOf(['{"a":1}'])).run('create stream $o as select a from $')
  const [query] = [...catalog.queries.values()] as [PersistentQuery]
  const migrated = (items: string) =>
    migrateCommand({
      type: 'insert',
      query: { ...query, dialect: 10, statement: query.statement.replace('select a', `select ${items}`) },
    })
  const withType = (kind: string) => ({ query: { sources: [{ columns: [{ name: 'a', type: { kind } }] }] } })
  expect(migrated('a')).toMatchObject(withType('DECIMAL'))
  expect(migrated("coalesce(a, 'n/a') as a")).toMatchObject(withType('ANY'))
})
