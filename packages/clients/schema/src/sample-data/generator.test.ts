import type { Decimal } from '@ottla/base'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { PRIMITIVES } from '../avro/types.ts'
import type { NamedSchema } from '../format.ts'
import { formats } from '../formats.ts'
import { decodeValue, findMismatch } from '../serde/decode.ts'
import { encodeJsonText } from '../serde/encode.ts'
import { sampleGenerator } from './generator.ts'

const NOW = Date.UTC(2026, 1, 14)
type Type = 'AVRO' | 'JSON' | 'PROTOBUF'
type Fields = Record<string, unknown>

/**
 * Makes up values, writes their texts, checks the bytes as a broker does, and reads them again. The first value is a
 * complete example.
 */
function valuesOf(schemaType: Type, schema: unknown, references: NamedSchema[] = [], count = 100): Fields[] {
  const source = schemaType === 'PROTOBUF' ? String(schema) : JSON.stringify(schema)
  const known = { schemaType, schema: formats[schemaType]!.parse(source, references) }
  const make = sampleGenerator(7, known)
  let state = 1
  const random = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
  return Array.from({ length: count }, (_, at) => {
    const { text } = make({ random, now: NOW, isComplete: at === 0 })
    expect(text.length).toBeLessThan(300_000)
    const record = encodeJsonText(text, 7, known)
    expect(findMismatch(record)).toBeNull()
    return decodeValue(record) as Fields
  })
}

const record = (name: string, fields: Fields): object => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})
const logical = (type: string, logicalType: string, more = {}): object => ({ type, logicalType, ...more })
const object = (properties: Fields, more = {}): object => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  ...more,
})
const like = (pattern: RegExp): unknown => expect.stringMatching(pattern)
const UUID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-a[\da-f]{3}-[\da-f]{12}$/

describe('Avro', () => {
  it('fills fields by their names and logical types', () => {
    const schema = record('Customer', {
      id: 'string',
      firstName: 'string',
      email: ['null', 'string'],
      country: 'string',
      age: 'int',
      created_at: 'long',
      seen: logical('long', 'timestamp-nanos'),
      day: logical('int', 'date'),
      price: logical('bytes', 'decimal', { precision: 4, scale: 2 }),
      cost: logical('fixed', 'decimal', { name: 'Cost', size: 16, precision: 38, scale: 18 }),
    })
    const values = valuesOf('AVRO', schema)
    const [first] = values as [Fields]
    expect(first).toMatchObject({ id: like(UUID), country: like(/^[A-Z]{2}$/), day: NOW / 86_400_000 - 1 })
    expect(first['email']).toMatch(new RegExp(`^${String(first['firstName'])}\\.\\w+@example.com$`, 'i'))
    for (const { age, created_at: created, seen, price, cost } of values) {
      expect(age).toSatisfy((years: number) => years >= 18 && years <= 80)
      for (const ms of [created as number, Number(seen) / 1e6]) expect(Math.abs(NOW - ms)).toBeLessThan(61_000)
      expect(Number((price as Decimal).unscaled)).toSatisfy((n: number) => n >= 0 && n < 10_000)
      expect((cost as Decimal).unscaled / 10n ** 18n).toSatisfy((n: bigint) => n >= 5 && n <= 500)
    }
    expect(new Set(values.map(({ id }) => id)).size).toBe(values.length)
    expect(values.some(({ email }) => email === null)).toBe(true)
  })

  it('uses references, and ends recursion', () => {
    const references = [{ name: 'Address', schema: JSON.stringify(record('Address', { city: 'string' })) }]
    const tree = record('Tree', {
      home: 'Address',
      next: ['Tree', 'null'],
      children: { type: 'array', items: 'Tree' },
      named: { type: 'map', values: 'Tree' },
      term: record('Sum', { left: ['Sum', record('Leaf', { a: 'int', b: 'int' })], right: ['Sum', 'Leaf'] }),
    })
    expect(valuesOf('AVRO', tree, references)[0]).toMatchObject({ next: { home: { city: like(/^[A-Z]/) } } })
  })

  it('fits random schemas', async () => {
    let names = 0
    const simple = fc.constantFrom<unknown>(
      ...PRIMITIVES,
      ...['time-micros', 'timestamp-millis', 'local-timestamp-micros'].map((name) => logical('long', name)),
      logical('int', 'time-millis'),
      logical('string', 'uuid'),
      logical('bytes', 'big-decimal'),
    )
    const field = fc.constantFrom('id', 'lat', 'time', 'price', 'name', 'birth_date', 'constructor', 'x')
    const { type } = fc.letrec<{ type: unknown; single: unknown }>((tie) => ({
      type: fc.oneof(
        tie('single'),
        tie('single').map((one) => (one === 'null' ? one : ['null', one])),
        fc
          .tuple(fc.dictionary(field, simple), fc.dictionary(field, simple))
          .map((both) => ['string', 'double', ...both.map((fields) => record(`R${names++}`, fields))]),
      ),
      single: fc.oneof(
        { maxDepth: 4 },
        simple,
        fc.nat(20).map((size) => ({ type: 'fixed', name: `F${names++}`, size })),
        fc.nat().map(() => ({ type: 'enum', name: `E${names++}`, symbols: ['A', 'B'] })),
        tie('type').map((items) => ({ type: 'array', items })),
        tie('type').map((values) => ({ type: 'map', values })),
        fc.dictionary(field, tie('type'), { maxKeys: 4 }).map((fields) => record(`R${names++}`, fields)),
      ),
    }))
    await fc.assert(
      fc.property(type, (schema) => void valuesOf('AVRO', schema, [], 5)),
      { numRuns: 500, seed: 1 },
    )
  })
})

describe('Protobuf', () => {
  it('fills all simple types, maps, one field of a oneof, imports and well-known types, and ends recursion', () => {
    const simple =
      'double float int64 uint64 int32 fixed64 fixed32 bool string bytes uint32 sfixed32 sfixed64 sint32 sint64'
    const known = ['timestamp', 'duration', 'wrappers', 'struct', 'any', 'field_mask', 'empty']
    const schema = `syntax = "proto3"; package shop;
      import "address.proto"; import "google/type/date.proto"; import "confluent/type/decimal.proto";
      ${known.map((name) => `import "google/protobuf/${name}.proto";`).join(' ')}
      message Order {
        ${simple.replace(/\w+/g, (type, at: number) => `${type} ${type}_lat = ${at + 100}; repeated ${type} ${type}_time = ${at + 300};`)}
        enum Status { STATUS_UNSPECIFIED = 0; PAID = 1; }
        Status status = 1; Address home = 2; optional string note = 3;
        oneof payment { string card = 4; Order other = 5; }
        map<string, Order> parts = 6; map<uint64, Status> states = 7; map<bool, bytes> flags = 8; repeated Order more = 9;
        google.protobuf.Timestamp at = 10; google.protobuf.Duration took = 11; google.protobuf.StringValue email = 12;
        google.protobuf.Struct extra = 13; google.protobuf.Any any = 14; google.protobuf.FieldMask mask = 15;
        google.protobuf.Empty none = 16; google.type.Date day = 17; confluent.type.Decimal price = 18;
      }`
    const address = 'syntax = "proto3"; package shop; message Address { string country = 1; }'
    const values = valuesOf('PROTOBUF', schema, [{ name: 'address.proto', schema: address }], 30)
    for (const value of values) {
      expect(value).toMatchObject({
        status: 'PAID',
        home: { country: like(/^[A-Z]{2}$/) },
        email: { value: like(/@example.com$/) },
        at: { seconds: expect.closeTo(NOW / 1000, -3) as unknown },
      })
    }
    expect(new Set(values.map((one) => `${'card' in one} ${'other' in one}`))).toEqual(
      new Set(['true false', 'false true']),
    )
  })

  it('sets the required fields of proto2 on every level', () => {
    const schema = 'message A { required B b = 1; optional A next = 2; } message B { required int32 n = 1; }'
    for (let one = valuesOf('PROTOBUF', schema)[0]; one !== undefined; one = one['next'] as Fields | undefined) {
      expect(one).toHaveProperty('b.n')
    }
  })
})

describe('JSON Schema', () => {
  const [text, whole, self] = [{ type: 'string' }, { type: 'integer' }, { $ref: '#' }]
  const list = (items: unknown, more = {}): object => ({ type: 'array', items, ...more })
  const patterns = [
    '^[A-Z]{3}-\\d{4}$',
    '^(?:ab|c+)?\\.[^a-z]\\w*$',
    '^\\+[1-9]\\d{1,14}$',
    '^\\p{Lu}[äö]\\s.$',
    'x{2,}',
  ]

  it.each<unknown>([
    true,
    {},
    { type: ['null', 'boolean', 'string'] },
    { enum: [null, 1, { a: [] }] },
    { const: false },
    { ...text, minLength: 50, maxLength: 50 },
    { ...text, pattern: '^[a-f0-9]+$', minLength: 40, maxLength: 40 },
    ...patterns.map((pattern) => ({ ...text, pattern })),
    { ...whole, exclusiveMinimum: 5, exclusiveMaximum: 7 },
    { ...whole, maximum: -1e6, multipleOf: 7 },
    { ...whole, minimum: 1e15 },
    { ...whole, multipleOf: 2.5 },
    { type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 0.0001 },
    { type: 'number', minimum: 0.3, maximum: 0.3, multipleOf: 0.1 },
    { type: 'number', minimum: 0.123_45, maximum: 0.123_45 },
    { allOf: [{ type: 'number', multipleOf: 3 }, { ...whole, multipleOf: 5 }, { minimum: 2000 }] },
    { not: { type: ['string', 'number'] } },
    { oneOf: [whole, { type: 'number' }] },
    list({ enum: [1, 2, 3, 4] }, { minItems: 4, uniqueItems: true }),
    object({ counts: list(whole, { minItems: 20, uniqueItems: true }) }),
    list(whole, { contains: { const: 5 } }),
    list([text, whole], { additionalItems: false }),
    list(false, { prefixItems: [text, whole], minItems: 2 }),
    list(self),
    { type: 'object', additionalProperties: whole, minProperties: 5, propertyNames: { pattern: '^[A-Z]{4}$' } },
    { type: 'object', patternProperties: { '^x-': whole }, additionalProperties: false, minProperties: 1 },
    { properties: { a: text, b: text, c: false }, maxProperties: 1 },
    { properties: { a: text }, required: ['a'], dependentRequired: { a: ['b'] } },
    { properties: { a: text, b: text }, oneOf: [{ required: ['a'] }, { required: ['b'] }] },
    { allOf: [object({ a: text }), object({ a: { minLength: 30 }, b: whole })] },
    JSON.parse('{"required":["a"],"if":{"properties":{"a":{"const":1}}},"then":{"required":["b"]},"else":false}'),
    { properties: { left: self, right: self, all: list(self), odd: { pattern: '(?<=a)' } } },
    { oneOf: [object({ sum: self, and: self }), object({ product: self, by: self }), object({ number: whole })] },
  ])('fits %j', (schema) => {
    expect(valuesOf('JSON', schema)).toHaveLength(100)
  })

  it('uses formats, examples and references', () => {
    const format = (name: string): object => ({ ...text, format: name })
    const schema = object({
      a: format('uuid'),
      b: format('date-time'),
      c: format('ipv4'),
      d: { ...text, examples: ['espresso'] },
      product: { $ref: 'product.json' },
    })
    const references = [{ name: 'product.json', schema: JSON.stringify(object({ price: { type: 'number' } })) }]
    for (const value of valuesOf('JSON', schema, references)) {
      expect(value).toMatchObject({ a: like(UUID), b: like(/^2026-.*Z$/), c: like(/^192\.0\.2\./), d: 'espresso' })
      expect(JSON.stringify(value['product'])).toMatch(/^{"price":\d{1,3}(\.\d\d?)?}$/)
    }
  })
})

const doubled = (levels: number): object =>
  record(`R${levels}`, levels === 0 ? { n: 'int' } : { a: doubled(levels - 1), b: `R${levels - 1}` })

it.each<[Type, unknown, RegExp]>([
  ['AVRO', record('A', { next: 'A' }), /^the field next is infinitely recursive$/],
  [
    'AVRO',
    record('A', { blob: { type: 'fixed', name: 'F', size: 1e9 } }),
    /^the field blob exceeds the size limit for a generated value$/,
  ],
  ['AVRO', doubled(40), /^the field a\.a\..* exceeds the size limit for a generated value$/],
  ['PROTOBUF', 'message A { required A next = 1; }', /^the field next\.next.* needs more than 60 levels of nesting$/],
  ['PROTOBUF', 'enum A { B = 0; }', /the schema has none$/],
  [
    'JSON',
    object({ user: object({ pin: { pattern: '^(?<=1)' } }) }),
    /^the field user\.pin .*pattern \^\(\?<=1\) is not/,
  ],
  ['JSON', object({ code: { type: 'string', pattern: '^a{5}$', maxLength: 2 } }), /^the field code .*does not match/],
  ['JSON', object({ n: { type: 'integer', minimum: 2, maximum: 1 } }), /^the field n .*violates m..imum/],
  [
    'JSON',
    object({ all: { type: 'array', minItems: 1e9 } }),
    /^the field all\[\d+\] exceeds the size limit for a generated value$/,
  ],
  ['JSON', object({ next: { $ref: '#' } }), /^the field next\.next.* needs more than 60 levels of nesting$/],
])('names the field if it finds no value: %s %#', (type, schema, message) => {
  expect(() => valuesOf(type, schema)).toThrow(message)
})

const LONG = 'x'.repeat(20_000)
const many = (items: object): object => ({ type: 'array', minItems: 200, items })
const hundred = Array.from({ length: 100 }, (_, at) => at + 1)
const repeating = (type: object): object =>
  record('A', { first: type, ...Object.fromEntries(hundred.map((at) => [`f${at}`, 'B'])) })
// Protobuf names are limited to 500 characters, so they need more repetitions.
const LONGEST_NAME = 'x'.repeat(500)
const usingB = `message A { ${Array.from({ length: 3000 }, (_, at) => `required B f${at} = ${at + 1};`).join(' ')} }`

// Larger schemas of this kind need more memory than a thread has, and that ends the whole process.
it.each<[string, Type, unknown]>([
  ['constant', 'JSON', many({ const: LONG })],
  ['example', 'JSON', many({ type: 'string', examples: [LONG] })],
  ['name', 'JSON', many({ type: 'object', required: [LONG] })],
  ['pattern', 'JSON', many({ type: 'string', pattern: `^(${'x'.repeat(30)}){300}$` })],
  ['name', 'AVRO', repeating(record('B', { [LONG]: 'int' }))],
  ['symbol', 'AVRO', repeating({ type: 'enum', name: 'B', symbols: [LONG] })],
  ['name', 'PROTOBUF', `${usingB} message B { required int32 ${LONGEST_NAME} = 1; }`],
  ['symbol', 'PROTOBUF', `${usingB} enum B { ${LONGEST_NAME} = 0; }`],
])('rejects a value that repeats a long %s of its schema: %s', { tags: 'long' }, (_, type, schema) => {
  expect(() => valuesOf(type, schema, [], 1)).toThrow(/exceeds the size limit for a generated value$/)
})
