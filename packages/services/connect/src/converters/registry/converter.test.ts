import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { stringifyJson } from '@ottla/base'
import { describe, expect, it, onTestFinished } from 'vitest'
import { dateSchema, decimalSchema, optional, struct, timeSchema, timestampSchema } from '../../data/schema.ts'
import { ConfigError, DataError, RetriableError } from '../../errors.ts'
import type { Converter } from '../converter.ts'
import { converterOf } from '../types.ts'

const AVRO = 'io.confluent.connect.avro.AvroConverter'
const JSON_SCHEMA = 'io.confluent.connect.json.JsonSchemaConverter'
const PROTOBUF = 'io.confluent.connect.protobuf.ProtobufConverter'

interface Registry {
  readonly url: string
  /** The method, the path and the login of each request. */
  readonly asked: string[]
  /** The status of all responses. */
  status: number
}

/** Keeps each schema that it gets. The real registry is in `interop/registry/confluent-python.test.ts`. */
async function startRegistry(...schemas: object[]): Promise<Registry> {
  const server = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      const { method, url = '', headers } = request
      registry.asked.push(`${method} ${url} ${atob(headers.authorization?.slice('Basic '.length) ?? '')}`.trim())
      if (method === 'POST') schemas.push(JSON.parse(Buffer.concat(chunks).toString()) as object)
      const answer = url.startsWith('/schemas')
        ? schemas[Number(url.split('/').at(-1)) - 1]
        : { subject: 's', version: 1, schema: '', id: schemas.length, ...schemas.at(-1) }
      response.writeHead(registry.status).end(JSON.stringify(answer ?? {}))
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  const registry: Registry = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    asked: [],
    status: 200,
  }
  return registry
}

function converter(name: string, url: string, settings: Record<string, string> = {}, part = 'value'): Converter {
  const all = Object.entries({ 'schema.registry.url': url, ...settings })
  return converterOf(
    name,
    `${part}.converter`,
    Object.fromEntries(all.map(([key, one]) => [`${part}.converter.${key}`, one])),
  )
}

const ROW = struct({ id: { type: 'int32' } }, { name: 'shop.Row', optional: true })
const SCHEMA = struct(
  {
    tiny: { type: 'int8' },
    large: { type: 'int64' },
    half: { type: 'float' },
    raw: { type: 'bytes' },
    note: { type: 'string', optional: true, default: 'none' },
    price: optional(decimalSchema(2)),
    day: dateSchema,
    clock: timeSchema,
    at: timestampSchema,
    before: ROW,
    after: ROW,
    rows: { type: 'array', items: ROW },
    names: { type: 'map', keys: { type: 'int32' }, values: { type: 'string' } },
  },
  { name: 'shop.Change' },
)
const VALUE = {
  tiny: -3,
  large: 9007199254740993n,
  half: 0.5,
  raw: Buffer.from([0, 255]),
  note: null,
  price: '-0.05',
  day: new Date('1969-12-31'),
  clock: new Date(45_296_789),
  at: new Date('1969-12-31T23:59:59.5Z'),
  before: null,
  after: { id: 1 },
  rows: [{ id: 2 }],
  names: new Map([[1, 'one']]),
}
const KEEPS_NULL = { 'ignore.default.for.nullables': 'true', 'optional.for.nullables': 'true' }

describe.each([AVRO, JSON_SCHEMA, PROTOBUF])('%s', (name) => {
  it('reads what it has written, with the same types', async () => {
    const { url, asked } = await startRegistry()
    const one = converter(name, url, KEEPS_NULL)
    await one.toBytes('t', { schema: SCHEMA, value: VALUE })
    const { schema, value } = await one.fromBytes('t', await one.toBytes('t', { schema: SCHEMA, value: VALUE }))
    expect(value).toEqual(VALUE)
    const types = (of: typeof schema): unknown => of!.fields!.map((field) => [field.name, field.schema.type])
    expect(types(schema)).toEqual(types(SCHEMA))
    if (name !== PROTOBUF) expect(schema).toEqual(SCHEMA)
    expect(asked).toEqual([
      'GET /subjects/t-value/versions/latest',
      'POST /subjects/t-value/versions',
      'GET /schemas/ids/1',
    ])
  })

  it('writes a single text as a key', async () => {
    const { url, asked } = await startRegistry()
    const one = converter(name, url, { 'basic.auth.user.info': 'anna:p:@' }, 'key')
    const bytes = await one.toBytes('t', { schema: { type: 'string', optional: true }, value: 'a' })
    expect((await one.fromBytes('t', bytes)).value).toBe('a')
    expect(asked[1]).toBe('POST /subjects/t-key/versions anna:p:@')
  })
})

it('writes with the latest schema of a subject that has the name of the struct', async () => {
  const fields = [
    { name: 'more', type: 'int', default: 5 },
    { name: 'id', type: 'long' },
  ]
  const { url, asked } = await startRegistry({ schema: JSON.stringify({ type: 'record', name: 'Row', fields }) })
  const one = converter(AVRO, url, {
    'auto.register.schemas': 'false',
    'use.latest.version': 'true',
    'value.subject.name.strategy': 'io.confluent.kafka.serializers.subject.TopicRecordNameStrategy',
  })
  expect(await one.toBytes('t', { schema: ROW, value: { id: 1 } })).toEqual(Buffer.from([0, 0, 0, 0, 1, 10, 2]))
  expect(asked[0]).toBe('GET /subjects/t-shop.Row/versions/latest')
})

it('distinguishes a bad record from an unavailable registry, and fails over', async () => {
  const [first, second] = [await startRegistry(), await startRegistry()]
  const one = converter(AVRO, `${first.url},${second.url}`)
  const write = async (): Promise<unknown> => await one.toBytes('t', { schema: ROW, value: { id: 1 } })
  first.status = 503
  second.status = 503
  await expect(write()).rejects.toThrow(RetriableError)
  second.status = 409
  await expect(write()).rejects.toThrow(DataError)
  await expect(write()).rejects.toThrow('compatibility to NONE')
  second.status = 401
  await expect(write()).rejects.toThrow(ConfigError)
  await expect(one.fromBytes('t', Buffer.from('{"id":1}'))).rejects.toThrow(/does not begin with a schema id/)
})

it('delivers JSON without a schema if a field may have several types', async () => {
  const schema = JSON.stringify({ type: 'object', properties: { id: { type: ['string', 'integer'] } } })
  const { url } = await startRegistry({ schemaType: 'JSON', schema })
  const bytes = Buffer.from('\0\0\0\0\x01{"id":1}')
  expect(await converter(JSON_SCHEMA, url).fromBytes('t', bytes)).toEqual({ schema: null, value: { id: 1 } })
})

it.each([
  { allOf: [{ type: 'object', properties: { id: { type: 'string' } } }] },
  { type: 'object', properties: { id: { allOf: [{ type: 'string' }] } } },
  { type: 'object', properties: { id: { const: 'a' } } },
  { type: 'object', properties: { id: { enum: [null, 'a'] } } },
  { type: 'object', properties: { id: { type: 'string' } }, anyOf: [{ required: ['id'] }] },
])('delivers undeclared properties, without a schema, for %j', async (schema) => {
  const { url } = await startRegistry({ schemaType: 'JSON', schema: JSON.stringify(schema) })
  const value = { id: 'a', undeclared: 1 }
  const bytes = Buffer.from(`\0\0\0\0\x01${JSON.stringify(value)}`)
  expect(await converter(JSON_SCHEMA, url).fromBytes('t', bytes)).toEqual({ schema: null, value })
})

it('AvroConverter omits the annotations of Connect, and names the members of a union in full', async () => {
  const event = (name: string): object => ({
    type: 'record',
    name,
    namespace: 'shop',
    fields: [{ name: 'id', type: 'int' }],
  })
  const schemas = [{ schema: JSON.stringify({ type: 'array', items: [event('Opened'), 'string'] }) }]
  const { url } = await startRegistry(...schemas)
  const avro = converter(AVRO, url, { 'connect.meta.data': 'false', 'enhanced.avro.schema.support': 'true' })
  const { value } = await avro.fromBytes('a', Buffer.from([0, 0, 0, 0, 1, 2, 0, 14, 0]))
  expect(value).toEqual([{ 'shop.Opened': { id: 7 }, string: null }])
  const schema = struct({ small: { type: 'int8' }, at: timestampSchema }, { name: 'shop.Row', version: 3 })
  await avro.toBytes('a', { schema, value: { small: 1, at: new Date(5) } })
  const stored = (await (await fetch(`${url}/schemas/ids/2`)).json()) as { schema: string }
  expect(JSON.parse(stored.schema)).toEqual({
    type: 'record',
    name: 'Row',
    namespace: 'shop',
    fields: [
      { name: 'small', type: 'int' },
      { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
    ],
  })
})

describe('AvroConverter', () => {
  const LATEST = { 'auto.register.schemas': 'false', 'use.latest.version': 'true' }
  const row = (type: unknown, fallback?: unknown): { schema: string } => ({
    schema: stringifyJson({ type: 'record', name: 'Row', fields: [{ name: 'it', type, default: fallback }] }),
  })
  const state = { type: 'enum', name: 'shop.State', symbols: ['NEW', 'OLD'] }
  const pair = { type: 'record', name: 'Pair', fields: [{ name: 'n', type: ['int', 'double'] }] }

  it.each<[unknown, unknown, string]>([
    [['string', state], undefined, '0202'],
    [['bytes', { type: 'fixed', name: 'Two', size: 2 }], undefined, '02abcd'],
    ['long', 2n ** 63n - 1n, '02'],
    ['double', 'NaN', '000000000000f03f'],
    [pair, { n: 1 }, '02000000000000f03f'],
  ])('writes what it has read, case %#', async (type, fallback, hex) => {
    for (const settings of [{}, LATEST]) {
      const avro = converter(AVRO, (await startRegistry(row(type, fallback))).url, settings)
      const data = await avro.fromBytes('t', Buffer.from(`0000000001${hex}`, 'hex'))
      expect((await avro.toBytes('t', data))!.toString('hex', 5)).toBe(hex)
    }
  })

  it.each([
    [decimalSchema(2), '17.13', { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 4 }, 'the scale 4'],
    [timestampSchema, new Date(5), { type: 'long', logicalType: 'timestamp-micros' }, 'expects timestamp-micros'],
  ])('refuses a latest version with another unit, case %#', async (schema, value, type, message) => {
    const avro = converter(AVRO, (await startRegistry(row(['null', type]))).url, LATEST)
    await expect(avro.toBytes('t', { schema: struct({ it: schema }), value: { it: value } })).rejects.toThrow(message)
  })

  it('refuses a small schema that stands for billions of types', async () => {
    let type: object = { type: 'record', name: 'R0', fields: [] }
    for (let n = 1; n < 40; n++) {
      const fields = [
        { name: 'a', type },
        { name: 'b', type: `R${n - 1}` },
      ]
      type = { type: 'record', name: `R${n}`, fields }
    }
    const avro = converter(AVRO, (await startRegistry(row(['null', type]))).url)
    await expect(avro.fromBytes('t', Buffer.from('000000000100', 'hex'))).rejects.toThrow('more than 200000 types')
  })
})

describe.each([AVRO, JSON_SCHEMA, PROTOBUF])('name conflicts in %s', (name) => {
  const wide = (fullName: string) => struct({ id: { type: 'int32' }, city: { type: 'string' } }, { name: fullName })
  const price = (scale: number) => struct({ amount: decimalSchema(scale) }, { name: 'Price' })
  const b = { id: 2, city: 'Oslo' }

  it.each([
    ['in two namespaces', struct({ a: ROW, b: wide('crm.Row') }), { a: { id: 1 }, b }],
    ['with different fields', struct({ a: ROW, b: wide('shop.Row'), c: wide('shop.Row') }), { a: { id: 1 }, b, c: b }],
    ['with different scales', struct({ a: price(2), b: price(4) }), { a: { amount: '1.50' }, b: { amount: '1.5000' } }],
    ['named like their parent', struct({ a: ROW }, { name: 'shop.Row' }), { a: { id: 1 } }],
    ['named like their field', struct({ address: wide('address') }), { address: b }],
    ['named like a keyword', struct({ b: wide('shop.option') }), { b }],
  ])('keeps the values of structs %s', async (_, schema, value) => {
    const one = converter(name, (await startRegistry()).url)
    expect((await one.fromBytes('t', await one.toBytes('t', { schema, value }))).value).toEqual(value)
  })
})

it.each([' city', 'a = 9; string b', 'zip-code'])('rejects the Protobuf field name "%s"', async (field) => {
  const one = converter(PROTOBUF, (await startRegistry()).url)
  const data = { schema: struct({ [field]: { type: 'string' } }), value: { [field]: 'x' } }
  await expect(async () => await one.toBytes('t', data)).rejects.toThrow('not a valid Protobuf field name')
})

it.each<[object, unknown]>([
  [{ enum: ['auto', 1] }, 1],
  [{ type: 'integer', default: '' }, 1],
  [{ type: 'object', properties: { a: { type: 'string' } }, required: ['a'], default: {} }, { a: 'x' }],
  [{ type: 'array', prefixItems: [{ type: 'string' }], items: { type: 'integer' } }, ['a', 1]],
  [
    { type: 'object', patternProperties: { '^n': { type: 'integer' } }, additionalProperties: { type: 'string' } },
    { n: 1, s: 'a' },
  ],
])('reads a valid value of the JSON Schema %j', async (schema, value) => {
  const { url } = await startRegistry({ schemaType: 'JSON', schema: JSON.stringify(schema) })
  const bytes = Buffer.concat([Buffer.from([0, 0, 0, 0, 1]), Buffer.from(JSON.stringify(value))])
  expect((await converter(JSON_SCHEMA, url).fromBytes('t', bytes)).value).toEqual(value)
})

it('refuses a JSON property that the struct would omit', async () => {
  const lines = { type: 'array', items: { type: 'object', properties: { n: { type: 'integer' } } } }
  const schema = JSON.stringify({ type: 'object', properties: { lines } })
  const { url } = await startRegistry({ schemaType: 'JSON', schema })
  const read = async (json: string, settings = {}): Promise<unknown> =>
    (await converter(JSON_SCHEMA, url, settings).fromBytes('t', Buffer.from(`\0\0\0\0\x01${json}`))).value
  const json = '{"lines":[{"n":1,"unit":"kg"}]}'
  await expect(read(json)).rejects.toThrow(/property lines\.unit .*ottla\.omit\.unknown\.fields/)
  expect(await read(json, { 'ottla.omit.unknown.fields': 'true' })).toEqual({ lines: [{ n: 1 }] })
  expect(await read('{"lines":[{"n":1,"unit":null}]}')).toEqual({ lines: [{ n: 1 }] })
})

it('refuses an unsigned integer that would become negative', async () => {
  const { url } = await startRegistry({
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; message M { uint64 n = 1; }',
  })
  const largest = Buffer.from([0, 0, 0, 0, 1, 0, 8, ...Array<number>(9).fill(0xff), 1])
  const read = async (settings = {}): Promise<unknown> =>
    (await converter(PROTOBUF, url, settings).fromBytes('t', largest)).value
  await expect(read()).rejects.toThrow('ottla.wrap.unsigned.integers')
  expect(await read({ 'ottla.wrap.unsigned.integers': 'true' })).toEqual({ n: -1 })
})

it.each([AVRO, JSON_SCHEMA, PROTOBUF, 'org.apache.kafka.connect.json.JsonConverter'])(
  '%s keeps null by default, and fills in only a required field',
  async (name) => {
    const { url } = await startRegistry()
    const one = converter(name, url)
    const schema = struct({
      note: { type: 'string', optional: true, default: 'none' },
      count: { type: 'int32', optional: true },
      paid: { type: 'boolean', default: true },
    })
    const bytes = await one.toBytes('t', { schema, value: { note: null, count: null, paid: null } })
    expect((await one.fromBytes('t', bytes)).value).toEqual({ note: null, count: null, paid: true })
  },
)

it('gives a missing JSON field its default', async () => {
  const schema = { type: 'struct', fields: [{ field: 'note', type: 'string', optional: true, default: 'none' }] }
  const json = converterOf('org.apache.kafka.connect.json.JsonConverter', 'value.converter', {})
  expect((await json.fromBytes('t', Buffer.from(JSON.stringify({ schema, payload: {} })))).value).toEqual({
    note: 'none',
  })
})

it('keeps the Protobuf schema of keys, whose bytes identify their records', async () => {
  const payloads: Buffer[] = []
  const { url } = await startRegistry()
  for (const settings of [{}, { 'optional.for.nullables': 'false' }]) {
    const data = { schema: struct({ id: { type: 'int32', optional: true } }), value: { id: 0 } }
    payloads.push((await converter(PROTOBUF, url, settings, 'key').toBytes('t', data))!.subarray(5))
  }
  expect(payloads[0]).toEqual(payloads[1])
})

it('refuses a null that Protobuf would turn into another key', async () => {
  const { url } = await startRegistry()
  const schema = struct({ shop: struct({ id: { type: 'int32', optional: true } }) })
  const write = async (id: number | null, settings = {}): Promise<number[]> => {
    const bytes = await converter(PROTOBUF, url, settings, 'key').toBytes('t', { schema, value: { shop: { id } } })
    return [...bytes!.subarray(6)]
  }
  await expect(write(null)).rejects.toThrow("the key's field shop.id is null")
  await expect(write(null, { 'ottla.replace.null.with.empty': 'true' })).rejects.toThrow('is null')
  expect(await write(0)).toEqual([10, 0])
  const tracked = { 'optional.for.nullables': 'true' }
  expect(await write(null, tracked)).not.toEqual(await write(0, tracked))
})

it.each([
  ['a list', { type: 'array', items: { type: 'int32' }, optional: true }, 'repeated int32', []],
  ['a field that is not optional in the registry', { type: 'int32', optional: true }, 'int32', 0],
] as const)('needs an option to lose the null of %s in a Protobuf value', async (_name, type, declared, empty) => {
  const text = `syntax = "proto3"; message M { ${declared} n = 1; }`
  const { url } = await startRegistry({ schemaType: 'PROTOBUF', schema: text })
  const exchange = async (settings = {}): Promise<unknown> => {
    const one = converter(PROTOBUF, url, { 'auto.register.schemas': 'false', 'use.schema.id': '1', ...settings })
    const bytes = await one.toBytes('t', { schema: struct({ n: type }), value: { n: null } })
    return (await one.fromBytes('t', bytes)).value
  }
  await expect(exchange()).rejects.toThrow('the field n is null')
  expect(await exchange({ 'ottla.replace.null.with.empty': 'true' })).toEqual({ n: empty })
})

it('needs an option to cut a Protobuf timestamp to milliseconds', async () => {
  const schema =
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M { google.protobuf.Timestamp at = 1; }'
  const { url } = await startRegistry({ schemaType: 'PROTOBUF', schema })
  const oneSecondAndOneNano = Buffer.from([0, 0, 0, 0, 1, 0, 10, 4, 8, 1, 16, 1])
  const read = async (settings = {}): Promise<unknown> =>
    (await converter(PROTOBUF, url, settings).fromBytes('t', oneSecondAndOneNano)).value
  await expect(read()).rejects.toThrow('ottla.allow.rounding')
  expect(await read({ 'ottla.allow.rounding': 'true' })).toEqual({ at: new Date(1000) })
})
