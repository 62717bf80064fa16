import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { beforeAll, expect, it } from 'vitest'
import { recordsOf, Script } from '../script.test-support.ts'
import { typeText } from '../types/type.ts'
import { latestSchema } from './schemas.ts'

let kafka: Kafka
let registry: RegistryClient
beforeAll(async () => {
  const server = await startKafka({ registry: true })
  kafka = new Kafka({ brokers: server.brokers })
  registry = new RegistryClient(server.registryUrl)
  await register('address', ADDRESS)
  return async () => {
    await kafka.close()
    await server.stop()
  }
})

const object = (properties: object): object => ({ type: 'object', properties })
const ADDRESS = object({ city: { type: 'string' }, zip: { type: 'integer' } })
const LOCAL = { $ref: '#/definitions/address' }
const withTopic = (topic: string, format = 'json_sr'): string =>
  `with (kafka_topic = '${topic}', partitions = 2, value_format = '${format}');`

async function register(topic: string, schema: object, references: readonly object[] = []): Promise<void> {
  const body = { schemaType: 'JSON', schema: JSON.stringify(schema), references }
  await registry.call('POST', `/subjects/${topic}-value/versions`, body)
}

it.each([
  ['local', LOCAL],
  ['external', { $ref: 'address.json' }],
  ['nullable', { oneOf: [{ type: 'null' }, LOCAL] }],
  ['merged', { allOf: [object({ city: { type: 'string' } }), object({ zip: { type: 'integer' } })] }],
])('infers columns from a JSON Schema with a %s definition', async (topic, home) => {
  const references = [{ name: 'address.json', subject: 'address-value', version: 1 }]
  await register(topic, { ...object({ home }), definitions: { address: ADDRESS } }, references)
  await using script = new Script({ kafka, registry })
  const rows = await script.run(`create stream s ${withTopic(topic)}
    insert into s (home) values (struct(city := 'Prague', zip := 11000));
    select home->city, home->zip from s`)
  expect(rows).toEqual([{ CITY: 'Prague', ZIP: 11_000 }])
  expect(await registry.latestVersion(`${topic}-value`)).toMatchObject({ version: 1 })
})

it('writes declared columns with the existing JSON Schema if it can hold them', async () => {
  await register('narrow', { ...object({ home: LOCAL }), definitions: { address: ADDRESS } })
  await using script = new Script({ kafka, registry })
  await script.run(`create stream s (home struct<zip int>) ${withTopic('narrow')}
    insert into s (home) values (struct(zip := 1))`)
  expect(await registry.latestVersion('narrow-value')).toMatchObject({ version: 1 })
})

it('keeps a JSON Schema whose referenced definition lacks a field, and writes that field', async () => {
  await register('extra', { ...object({ home: LOCAL }), definitions: { address: ADDRESS } })
  await using script = new Script({ kafka, registry })
  const rows = await script.run(`create stream s (home struct<zip int, street string>) ${withTopic('extra')}
    insert into s (home) values (struct(zip := 1, street := 'Main')); select home->street from s`)
  expect(rows).toEqual([{ STREET: 'Main' }])
  expect(await registry.latestVersion('extra-value')).toMatchObject({ version: 1 })
})

it('infers columns for conditional properties', async () => {
  const condition = { if: { required: ['zip'] }, else: object({ region: { type: 'string' } }) }
  await register('conditional', { allOf: [ADDRESS, condition] })
  await using script = new Script({ kafka, registry })
  const rows = await script.run(`create stream s ${withTopic('conditional')}
    insert into s (city, zip, region) values ('Brno', 1, 'Moravia'); select * from s`)
  expect(rows).toEqual([{ CITY: 'Brno', ZIP: 1, REGION: 'Moravia' }])
})

it('asks for explicit columns if the schema is recursive', async () => {
  await register('tree', object({ id: { type: 'integer' }, parent: { $ref: '#' } }))
  await using script = new Script({ kafka, registry })
  await expect(script.run(`create stream s ${withTopic('tree')}`)).rejects.toThrow(/PARENT.*List the columns/)
})

it('keeps the logical types of Avro that Connect lacks', async () => {
  const fields = [
    { name: 'a', type: ['null', { type: 'long', logicalType: 'timestamp-micros' }] },
    { name: 'b', type: { type: 'int', 'connect.name': 'io.debezium.time.Date' } },
    { name: 'c', type: { type: 'fixed', name: 'C', size: 4, logicalType: 'decimal', precision: 6, scale: 2 } },
    { name: 'd', type: ['int', 'string'] },
    { name: 'e', type: ['null', 'Row'] },
  ]
  await registry.register('logical', 'AVRO', JSON.stringify({ type: 'record', name: 'Row', fields }), true)
  const { type } = (await latestSchema(registry, 'logical', { format: 'AVRO' }))!
  expect(typeText(type)).toBe('STRUCT<`a` TIMESTAMP, `b` DATE, `c` DECIMAL(6, 2), `d` ANY, `e` ANY>')
})

// Existing subjects have these schemas, so a change must be compatible with them.
it.each(['avro', 'json_sr', 'protobuf'])('registers a stable schema for %s', async (format) => {
  await using script = new Script({ kafka, registry })
  await script.run("set 'ottla.on.inexact.value' = 'round'")
  await script.run(`create stream s (b boolean, i int, l bigint, d double, n decimal(6, 2), s string, y bytes, dt date,
    tm time, ts timestamp, a array<struct<x struct<z int>>>, m map<string, struct<x int>>, p map<string, decimal(4, 1)>)
    ${withTopic(format, format)} insert into s (i) values (1)`)
  const { schema } = await registry.byVersion(`${format}-value`, 1)
  await expect(`${schema.normalized.trim()}\n`).toMatchFileSnapshot(`../../testdata/registered/${format}.txt`)
})

it('gives structs with the same path different Avro names', async () => {
  await using script = new Script({ kafka, registry })
  const rows =
    await script.run(`create stream s (a struct<b struct<x int>>, a_b struct<y int>) ${withTopic('paths', 'avro')}
    insert into s (a_b) values (struct(y := 1)); select a_b->y from s`)
  expect(rows).toEqual([{ Y: 1 }])
})

const avroRow = (...fields: object[]): string => JSON.stringify({ type: 'record', name: 'Row', fields })
const avroMap = (keyType: string): string => {
  const fields = [
    { name: 'key', type: ['null', keyType] },
    { name: 'value', type: ['null', 'int'] },
  ]
  return avroRow({
    name: 'c',
    type: { type: 'array', items: { type: 'record', name: 'Entry', 'connect.internal.type': 'MapEntry', fields } },
  })
}
const protoRow = (body: string): string =>
  `syntax = "proto3"; import "google/protobuf/wrappers.proto"; message Row { ${body} }`
const PROTO_MAP = protoRow('repeated PairEntry c = 1; message PairEntry { string key = 1; int32 value = 2; }')
const hexValues = async (topic: string): Promise<string[]> =>
  (await recordsOf(kafka, topic)).map(({ value }) => value!.toString('hex'))

it.each([
  ['avro-entries', 'AVRO', avroMap('string'), "map('a' := 7)", { a: 7 }, '02020261020e00'],
  ['defaults', 'AVRO', avroRow({ name: 'c', type: 'int', default: 7 }), 'null', 7, '0e'],
  ['int-keys', 'AVRO', avroMap('int'), 'map(3 := 7)', { 3: 7 }, '020206020e00'],
  ['proto-entries', 'PROTOBUF', PROTO_MAP, "map('a' := 7)", { a: 7 }, '000a050a01611007'],
  ['wrapped-string', 'PROTOBUF', protoRow('google.protobuf.StringValue c = 1;'), "'a'", 'a', '000a030a0161'],
  [
    'wrapped-items',
    'PROTOBUF',
    protoRow('repeated google.protobuf.Int32Value c = 1;'),
    'array[0, 1]',
    [0, 1],
    '000a000a020801',
  ],
])('infers, writes and reads %s', async (topic, format, schema, literal, value, hex) => {
  await registry.register(`${topic}-value`, format, schema, true)
  await using script = new Script({ kafka, registry })
  await script.run("set 'ottla.on.inexact.value' = 'round'")
  expect(
    await script.run(`create stream s ${withTopic(topic, format)} insert into s values (${literal}); select c from s`),
  ).toEqual([{ C: value }])
  expect((await hexValues(topic))[0]!.slice(10)).toBe(hex)
})

it('still supports an entry list that is declared as an array', async () => {
  await registry.register('pairs-value', 'PROTOBUF', PROTO_MAP, true)
  await using script = new Script({ kafka, registry })
  const rows =
    await script.run(`create stream s (c array<struct<key string, value int>>) ${withTopic('pairs', 'protobuf')}
    insert into s values (array[struct(key := 'a', value := 7)]); select c from s`)
  expect(rows).toEqual([{ C: [{ KEY: 'a', VALUE: 7 }] }])
})

it.each([
  ['optional', '0800'],
  ['wrapper', '0a00'],
])('PROTOBUF_NOSR distinguishes null from zero with %s fields, and skips malformed records', async (nulls, hex) => {
  await using script = new Script({ kafka, registry })
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  await script.run(`create stream s (a int, b string) with (kafka_topic = '${nulls}', partitions = 2,
    value_format = 'protobuf_nosr', value_protobuf_nullable_representation = '${nulls}'); insert into s (a) values (0)`)
  expect(await hexValues(nulls)).toEqual([hex])
  expect(await registry.latestVersion(`${nulls}-value`)).toBeNull()
  await using producer = kafka.producer()
  await producer.send(nulls, { value: Buffer.from('127f', 'hex') })
  expect(await script.run('select * from s')).toEqual([{ A: 0, B: null }])
  expect(script.problems).toEqual([expect.stringContaining('does not match the columns')])
})

it('reads and writes with the schema of VALUE_SCHEMA_ID', async () => {
  const fields = [
    { name: 'a', type: 'int' },
    { name: 'b', type: 'int' },
  ]
  const { id } = await registry.register('pinned-value', 'AVRO', avroRow(...fields), true)
  await registry.register('pinned-value', 'AVRO', avroRow(...fields, { name: 'c', type: 'int', default: 0 }), true)
  await using script = new Script({ kafka, registry })
  const pinned = `value_schema_id = ${id}`
  const rows =
    await script.run(`create stream s with (kafka_topic = 'pinned', partitions = 2, value_format = 'avro', ${pinned});
    insert into s values (1, 2); create stream copy with (${pinned}) as select * from s; select * from copy`)
  expect(rows).toEqual([{ a: 1, b: 2 }])
  for (const topic of ['pinned', 'COPY']) expect((await recordsOf(kafka, topic))[0]!.value!.readInt32BE(1)).toBe(id)
  await expect(script.run(`create stream t with (${pinned}) as select a from s`)).rejects.toThrow('no default for b')
  await expect(script.run(`create stream t with (${pinned}) as select a, 'x' as b from s`)).rejects.toThrow(
    'cannot store',
  )
}, 60_000)

it('after "partition by", null columns form a key and the former key is the last field', async () => {
  await using script = new Script({ kafka, registry })
  await script.run(`create stream s (id int key, a int, b int, c int) ${withTopic('csv', 'delimited')}
    insert into s (id, c) values (1, 2);
    create stream moved with (key_format = 'json') as select * from s partition by a, b`)
  const [record] = await recordsOf(kafka, 'MOVED')
  expect([String(record!.key), String(record!.value)]).toEqual(['{"A":null,"B":null}', '2,1'])
}, 60_000)
