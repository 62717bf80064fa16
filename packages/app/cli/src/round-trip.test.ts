// Random values with a schema go through each part that reads and writes them, and must come out equal.

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Decimal, parseJson } from '@ottla/base'
import { Kafka, string, topic } from '@ottla/client'
import { converterOf } from '@ottla/connect'
import { toRequestListener } from '@ottla/http'
import { SchemaRegistry } from '@ottla/registry'
import { encodeJsonText, RegistryClient } from '@ottla/schema'
import { avro, json, protobuf, type SchemaSerde } from '@ottla/schema/serdes'
import { serviceContext } from '@ottla/service-kit'
import { Catalog, jsonText, parse, Query } from '@ottla/sql'
import { StreamsBuilder } from '@ottla/streams'
import { TopologyTestDriver } from '@ottla/streams/testing'
import { startKafka } from '@ottla/testing'
import * as fc from 'fast-check'
import { beforeAll, describe, expect, it } from 'vitest'
import { SchemaRecords } from './records/schema-records.ts'

let kafka: Kafka
let registry: string

beforeAll(async () => {
  const broker = await startKafka()
  const connect = (): Kafka => new Kafka({ brokers: broker.brokers, logger: 'error' })
  kafka = connect()
  const server = createServer((request, response) => toRequestListener(served.app)(request, response))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const served = await SchemaRegistry.open(serviceContext(connect()), { address: { host: '127.0.0.1', port } })
  registry = `http://127.0.0.1:${port}`
  return async () => {
    await served.close()
    server.close().closeAllConnections()
    await kafka.close()
    await broker.stop()
  }
})

const whole = (min: bigint, max: bigint) => fc.bigInt({ min, max }).map((one) => parseJson(String(one)))
const long = whole(-(2n ** 63n), 2n ** 63n - 1n)
const raw = fc.uint8Array({ maxLength: 8 }).map((one) => Buffer.from(one))
const text = fc.string({ unit: 'grapheme', maxLength: 5 })
const decimal = fc.bigInt({ min: 1n - 10n ** 30n, max: 10n ** 30n - 1n }).map((one) => new Decimal(one, 10))
const double = fc.double().filter((one) => !Object.is(one, -0))
const object = <T>(fields: Record<string, fc.Arbitrary<T>>) => fc.record(fields, { noNullPrototype: true })
const oneOf = (branches: Record<string, fc.Arbitrary<unknown>>) =>
  fc.oneof(...Object.entries(branches).map(([name, value]) => object({ [name]: value })))

const event = (name: string): object => ({ type: 'record', name, fields: [{ name: 'id', type: 'long' }] })
const AVRO_FIELDS = {
  id: 'long',
  name: ['null', 'string'],
  raw: 'bytes',
  price: { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 10 },
  event: [event('Opened'), event('Closed')],
  sizes: { type: 'array', items: ['int', 'long', 'double'] },
}
const PROTO = `syntax = "proto3";
  message Sale { sint64 id = 1; fixed64 big = 2; string name = 3; bytes raw = 4; repeated double sizes = 5; }`
const JSON_PROPERTIES = {
  id: { type: 'integer' },
  name: { type: 'string' },
  sizes: { type: 'array', items: { type: 'number' } },
}

interface Format {
  readonly name: string
  readonly converter: string
  readonly serde: () => SchemaSerde<unknown>
  readonly values: fc.Arbitrary<unknown>
}

const FORMATS: readonly Format[] = [
  {
    name: 'avro',
    converter: 'io.confluent.connect.avro.AvroConverter',
    serde: () => {
      const fields = Object.entries(AVRO_FIELDS).map(([name, type]) => ({ name, type }))
      return avro(JSON.stringify({ type: 'record', name: 'Sale', fields }), { registry, exactNumbers: true })
    },
    values: object<unknown>({
      id: long,
      name: fc.option(text),
      raw,
      price: decimal,
      event: oneOf({ Opened: object({ id: long }), Closed: object({ id: long }) }),
      sizes: fc.array(oneOf({ int: fc.nat(3), long: fc.oneof(fc.nat(3), long), double: fc.oneof(fc.nat(3), double) })),
    }),
  },
  {
    name: 'protobuf',
    converter: 'io.confluent.connect.protobuf.ProtobufConverter',
    serde: () => protobuf(PROTO, { registry, exactNumbers: true }) as SchemaSerde<unknown>,
    values: object<unknown>({ id: long, big: whole(0n, 2n ** 63n - 1n), name: text, raw, sizes: fc.array(double) }),
  },
  {
    name: 'json',
    converter: 'io.confluent.connect.json.JsonSchemaConverter',
    serde: () => json({ type: 'object', properties: JSON_PROPERTIES }, { registry, exactNumbers: true }),
    values: object<unknown>({
      id: long,
      name: text,
      sizes: fc.array(fc.double({ noNaN: true, min: 1e-9, max: 1e15 })),
    }),
  },
]

describe.each(FORMATS)('random values in $name', async ({ name, converter, serde: makeSerde, values: arbitrary }) => {
  const values = await fc.sample(arbitrary, { numRuns: 200, seed: 1 })
  const place = { topic: name, part: 'value' } as const
  let serde: SchemaSerde<unknown>
  let records: Buffer[]
  beforeAll(async () => {
    serde = makeSerde()
    records = await Promise.all(values.map(async (value) => await serde.serialize(value, place)))
  })
  const read = (all: readonly (Buffer | null)[]) => Promise.all(all.map((one) => serde.deserialize(one!, place)))
  /** As the console writes what a person has typed. */
  const typed = async (texts: readonly string[]): Promise<Buffer[]> => {
    const id = records[0]!.readInt32BE(1)
    const known = await new RegistryClient(registry).byId(id)
    return texts.map((one) => encodeJsonText(one, id, known)).map(({ prefix, data }) => Buffer.concat([prefix, data]))
  }

  it('pass through the client', async () => {
    expect(await read(records)).toStrictEqual(values)
  })

  it('pass through Streams', async () => {
    const builder = new StreamsBuilder()
    const form = { key: string(), value: serde }
    const [from, to] = [topic(name, form), topic(`${name}-copy`, form)]
    builder
      .stream(from)
      .groupByKey()
      .reduce((_old, value) => value)
      .toStream()
      .to(to)
    const driver = new TopologyTestDriver(builder.build())
    for (const value of values) await driver.createInputTopic(from).pipeInput('k', value)
    const copies = await driver.createOutputTopic(to).readKeyValuesToList()
    expect(copies.map(([, value]) => value)).toStrictEqual(values)
  })

  it('pass through Connect', async () => {
    const made = converterOf(converter, 'value.converter', { 'value.converter.schema.registry.url': registry })
    const copies = records.map(async (record) => made.toBytes(`${name}-connect`, await made.fromBytes(name, record)))
    expect(await read(await Promise.all(copies))).toStrictEqual(values)
  })

  it('pass through the command line and the console', async () => {
    const reader = new SchemaRecords({ registry })
    const shown = records.map((value) => reader.readable({ key: null, value, headers: {} } as never))
    expect(await read(await typed((await Promise.all(shown)).map(({ value }) => String(value))))).toStrictEqual(values)
  })

  it('pass through SQL and its state', async () => {
    await kafka.admin().topics.create({ name, partitions: 1 })
    await kafka.producer().sendBatch(
      name,
      records.map((value) => ({ value })),
    )
    const statement = `select last(_value) as value from ${name} group by _offset order by _offset`
    const select = parse(statement) as Parameters<typeof Query.open>[0]
    const query = await Query.open(select, Catalog.EMPTY, {
      kafka,
      registry: new RegistryClient(registry),
      onProblem: (problem: string) => expect.fail(problem),
    })
    await query.run({ add: async () => {}, caughtUp: async () => {} }, new AbortController().signal)
    expect(await read(await typed(query.table!.rows().map(({ value }) => jsonText(value))))).toStrictEqual(values)
  })
})
