/** Small schemas and records that would take minutes or gigabytes. Without a budget, these tests do not end in time. */
import { expect, it } from 'vitest'
import { formats } from './formats.ts'
import { isProtobuf } from './protobuf/protobuf.ts'
import { decodeValue, type FramedValue, findMismatch } from './serde/decode.ts'
import { generateTypeScript } from './typescript.ts'

const many = <T>(length: number, make: (n: number) => T): T[] => Array.from({ length }, (_, n) => make(n))
const parse = (type: string, schema: unknown) =>
  formats[type]!.parse(typeof schema === 'string' ? schema : JSON.stringify(schema), [])
const proto = (fields: number): string =>
  `syntax = "proto3"; message A { repeated A a = 1; ${many(fields, (n) => `int32 f${n} = ${20_000 + n};`).join('')}}`

function record(schemaType: string, text: unknown, data: Buffer): FramedValue {
  const schema = parse(schemaType, text)
  return {
    known: { schemaType, schema },
    data,
    message: isProtobuf(schema) ? schema.parsed.file.messageType[0]! : null,
  }
}

it('refuses to parse huge schemas', () => {
  const symbols = many(200_000, (n) => `s${n}`)
  expect(() => parse('AVRO', { type: 'enum', name: 'A', symbols })).toThrow(/too large/)
  expect(() => parse('JSON', { enum: symbols })).toThrow(/too large/)
  expect(() => parse('PROTOBUF', proto(60_000))).toThrow(/too large/)
})

it('compares a large enum in linear time', () => {
  const schema = () => parse('AVRO', { type: 'enum', name: 'A', symbols: many(90_000, (n) => `s${n}`) })
  expect(schema().problemsReading(schema())).toEqual([])
})

it('has one budget for all patterns of a comparison', () => {
  const patternProperties = Object.fromEntries(many(300, (n) => [`x${n}${'[a-z]{1000}'.repeat(60)}`, {}]))
  const old = parse('JSON', { type: 'object', properties: { a: { type: 'string' } } })
  expect(() => parse('JSON', { type: 'object', patternProperties }).problemsReading(old)).toThrow(
    /exceeded the work limit/,
  )
})

it('aborts type generation for a schema that expands exponentially', () => {
  const part = (n: number) => ({ $ref: `#/$defs/d${n}` })
  const $defs = Object.fromEntries(many(40, (n) => [`d${n}`, { allOf: [part(n + 1), part(n + 1)] }])) as object
  const schema = parse('JSON', { type: 'object', properties: { a: part(0) }, $defs: { ...$defs, d40: {} } })
  expect(() => generateTypeScript(schema, 'Deep')).toThrow(/exceeded the work limit/)
})

it('aborts a small record that is expensive to decode', () => {
  const empty = Buffer.alloc(200_000, Buffer.from([0x0a, 0]))
  expect(findMismatch(record('PROTOBUF', proto(1000), empty))).toMatch(/exceeded the work limit/)
  const items = { anyOf: many(20_000, (n) => ({ const: 20_000 - n })) }
  const ones = Buffer.from(JSON.stringify(many(100_000, () => 1)))
  expect(findMismatch(record('JSON', { type: 'array', items }, ones))).toMatch(/exceeded the work limit/)
  expect(findMismatch(record('JSON', {}, Buffer.from(`[${'1e100,'.repeat(500_000)}1]`)))).toMatch(
    /exceeded the work limit/,
  )
  expect(() => decodeValue(record('JSON', {}, Buffer.from(`[${'0,'.repeat(1_000_001)}0]`)))).toThrow(/1000000 values/)
})

it('compares two large Avro unions without comparing every pair of branches', () => {
  const branches = Array.from({ length: 3000 }, (_, n) => ({ type: 'fixed', name: `F${n}`, size: 1 }))
  const parse = (union: object[]) => formats['AVRO']!.parse(JSON.stringify(union), [])
  const renamed = { type: 'fixed', name: 'Renamed', aliases: ['F0'], size: 1 }
  expect(parse([...branches.slice(1), renamed]).problemsReading(parse(branches))).toEqual([])
  expect(parse(branches.slice(1)).problemsReading(parse(branches))).toMatchObject([{ rule: 'MISSING_UNION_BRANCH' }])
})
