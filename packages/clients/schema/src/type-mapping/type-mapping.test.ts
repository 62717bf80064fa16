import { expect, it } from 'vitest'
import { parseAvro } from '../avro.ts'
import { formats } from '../formats.ts'
import type { JsonSchema } from '../json/json.ts'
import type { ProtobufSchema } from '../protobuf/protobuf.ts'
import type { Schema } from './connect-schema.ts'
import { type DataType, fromAvro, fromJsonSchema, fromProtobuf } from './index.ts'
import { toAvroSchema } from './to-avro.ts'
import { toProtobufSchema } from './to-protobuf.ts'

function summary(type: DataType): string {
  const suffix = type.annotations?.optional === true ? '?' : ''
  if (type.kind === 'array') return `[${summary(type.items)}]${suffix}`
  if (type.kind === 'map') return `<${summary(type.keys)} ${summary(type.values)}>${suffix}`
  if (type.kind !== 'struct') return (type.logical?.kind ?? type.kind) + suffix
  const fields = type.fields.map((field) => `${field.name} ${summary(field.type)}`)
  return `{${fields.join(', ')}${type.isPartial === true ? ' ...' : ''}}${suffix}`
}

const json = (schema: object): string =>
  summary(fromJsonSchema((formats['JSON']!.parse(JSON.stringify(schema), []) as JsonSchema).document, 1000))
const object = (properties: object): object => ({ type: 'object', properties })
const BASE = { $ref: '#/$defs/base' }
const $defs = { base: { ...object({ id: { type: 'integer' } }), required: ['id'] }, loop: { $ref: '#/$defs/loop' } }
const EXTRA = { properties: { a: { type: 'string' } } }

it.each<[object, string]>([
  [object({ a: BASE, b: BASE }), '{a {id int64}?, b {id int64}?}'],
  [{ anyOf: [BASE, { type: 'null' }] }, '{id int64}?'],
  [{ allOf: [BASE, object({ child: BASE })] }, '{id int64, child {id int64}?}'],
  [{ allOf: [BASE, { properties: { id: { minimum: 1 } } }] }, '{id int64}'],
  [{ allOf: [BASE, { if: EXTRA, else: EXTRA }] }, '{id int64, a string?}'],
  [{ ...object({}), dependentSchemas: { a: BASE, b: BASE } }, '{id int64?}'],
  [{ ...object({}), if: {}, else: { oneOf: [EXTRA, object({ a: BASE })] } }, '{a any?}'],
  [{ ...object({ b: BASE }), if: {}, else: object({ b: EXTRA, c: false }) }, '{b {id int64, a string?}?}'],
  [{ type: 'array', items: BASE, if: {}, else: { items: EXTRA } }, '[{id int64, a string?}]'],
  [EXTRA, '{a string? ...}'],
  [{ type: 'integer', allOf: [{ type: 'number' }] }, 'int64'],
  [{ type: 'string', allOf: [{ type: ['string', 'boolean'] }] }, 'string'],
  [{ type: 'string', allOf: [BASE] }, 'any'],
  [{ enum: [1, 2, null] }, 'int64?'],
  [{ const: 1 }, 'int64'],
  [{ enum: [1, 1.5] }, 'double'],
  [{ const: 1e19 }, 'double'],
  [{ ...BASE, ...EXTRA }, '{id int64}'],
  [{ $schema: 'https://json-schema.org/draft/2020-12/schema', ...BASE, ...EXTRA }, '{a string?, id int64}'],
  [object({ children: { type: 'array', items: { $ref: '#' } } }), '{children [any]?}'],
  [{ $ref: '#/$defs/loop' }, 'any'],
  [{ oneOf: [BASE, { type: 'string' }] }, 'any'],
  [{ type: 'object', ...EXTRA, allOf: [{ anyOf: [{ required: ['a'] }, { required: ['b'] }] }] }, '{a string?}'],
  [{ type: 'string', allOf: [{ oneOf: [{ format: 'ipv4' }, { format: 'ipv6' }] }] }, 'string'],
  [{ allOf: [BASE, { anyOf: [EXTRA, { required: ['b'] }] }] }, 'any'],
  [{ enum: [null, 'a'] }, 'string?'],
  [{ enum: ['a', 1] }, 'any'],
  [{ type: 'array', prefixItems: [{ type: 'integer' }], items: { type: 'number' } }, '[double]'],
  [
    {
      type: 'array',
      prefixItems: [object({ a: { type: 'string', description: 'x' } })],
      items: object(EXTRA.properties),
    },
    '[{a string?}]',
  ],
  [{ enum: [[1], [2]] }, '[any]'],
  [{ type: 'array', prefixItems: [{ type: 'number' }], items: { type: 'integer' } }, '[any]'],
  [{ type: 'array', prefixItems: [{ type: ['integer', 'null'] }], items: { type: 'integer' } }, '[int64?]'],
  [{ type: 'integer', title: 'org.apache.kafka.connect.data.Date' }, 'date'],
])('maps the JSON Schema %j', (schema, expected) => {
  expect(json({ ...schema, $defs })).toBe(expected)
})

it('gives up on references that stand for billions of types', () => {
  const next = (level: number): object => (level < 40 ? { $ref: `#/$defs/${level}` } : { type: 'string' })
  const levels = Array.from({ length: 40 }, (_, level) => [level, object({ a: next(level + 1), b: next(level + 1) })])
  expect(json({ ...next(0), $defs: Object.fromEntries(levels) as object })).toBe('any')
})

it.each([
  ['allOf', { type: 'string', allOf: Array.from({ length: 1000 }, () => ({ type: 'string' })) }],
  ['required', { ...object({}), required: Array.from({ length: 20_000 }, (_, index) => `p${index}`) }],
])('gives up on many references to a wide %s', (_, wide) => {
  const properties = Array.from({ length: 500 }, (_, index) => [`p${index}`, { $ref: '#/$defs/wide' }])
  expect(json({ ...object(Object.fromEntries(properties) as object), $defs: { wide } })).toBe('any')
})

it('cuts off the recursion of Avro and Protobuf, and limits their size', () => {
  const avro = parseAvro('{"type":"record","name":"A","fields":[{"name":"next","type":["null","A"]}]}')
  expect(summary(fromAvro(avro, 10))).toBe('{next any?}')
  expect(() => fromAvro(avro, 2)).toThrow('more than 2 types')
  const text = 'syntax = "proto3"; message A { A next = 1; map<uint32, sint32> counts = 2; }'
  const { parsed } = formats['PROTOBUF']!.parse(text, []) as ProtobufSchema
  expect(summary(fromProtobuf(parsed, parsed.message('.A')!, 10))).toBe('{next any?, counts <int64 int32?>?}')
  expect(() => fromProtobuf(parsed, parsed.message('.A')!, 1)).toThrow('more than 1 types')
})

it.each([
  { first: true, second: false, isShared: true },
  { first: false, second: true, isShared: false },
])('reuses a type name only if its definition fits: optional $first, then $second', ({ first, second, isShared }) => {
  const row = (optional: boolean): Schema => ({
    type: 'struct',
    name: 'Row',
    fields: [{ name: 'id', schema: { type: 'string', optional } }],
  })
  const schema: Schema = {
    type: 'struct',
    fields: [
      { name: 'a', schema: row(first) },
      { name: 'b', schema: row(second) },
    ],
  }
  expect(toAvroSchema(schema, { hasMetadata: false }).includes('Row_2')).toBe(!isShared)
  expect(toProtobufSchema(schema, { nulls: 'optional' }).text.includes('Row_2')).toBe(!isShared)
  expect(toProtobufSchema(schema, { nulls: 'lost' }).text).not.toContain('Row_2')
})
