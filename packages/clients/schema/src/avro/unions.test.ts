import { Decimal } from '@ottla/base'
import { expect, expectTypeOf, it } from 'vitest'
import { parseAvro } from '../avro.ts'
import type { AvroValue } from '../serde/types.ts'
import { generateTypeScript } from '../typescript.ts'
import { avroFormat } from './avro.ts'
import { decodeAvro } from './decode.ts'
import { encodeAvro } from './encode.ts'

const record = <const Name extends string, const Field extends string>(name: Name, field: Field) =>
  ({ type: 'record', name, fields: [{ name: field, type: 'int' }] }) as const
const events = ['null', record('shop.Opened', 'id'), record('shop.Closed', 'id')] as const
const different = [record('A', 'a'), record('B', 'b'), 'string'] as const
const price = { type: 'bytes', logicalType: 'decimal', precision: 4, scale: 2 } as const
const typeOf = (schema: unknown) => parseAvro(JSON.stringify(schema))

it.each<[unknown, string, unknown]>([
  [events, '0402', { Closed: { id: 1 } }],
  [events, '00', null],
  [different, '0202', { b: 1 }],
  [['int', 'double'], '02000000000000f03f', { double: 1 }],
  [['string', { type: 'enum', name: 'State', symbols: ['NEW'] }], '0200', { State: 'NEW' }],
  [[record('a.Id', 'id'), record('b.Id', 'id')], '0202', { 'b.Id': { id: 1 } }],
  [[record('A', 'a'), { type: 'map', values: 'int' }], '020202610200', { map: { a: 1 } }],
  [['null', price], '020406b1', Decimal.of('17.13')],
])('%j keeps the branch of %s', (schema, hex, value) => {
  expect(decodeAvro(Buffer.from(hex, 'hex'), typeOf(schema), typeOf(schema))).toStrictEqual(value)
  expect(encodeAvro(typeOf(schema), value).toString('hex')).toBe(hex)
})

it('does not guess between two records', () => {
  expect(() => encodeAvro(typeOf(events), { id: 1 })).toThrow(
    'the value is ambiguous: it matches Opened and Closed. Specify its type',
  )
})

it('reads a decimal with the scale of its writer, and rejects one that does not fit', () => {
  const bytes = encodeAvro(typeOf(price), 17.1)
  expect(String(decodeAvro(bytes, typeOf(price), typeOf({ ...price, scale: 3 })))).toBe('17.10')
  for (const wrong of [1.234, 100]) expect(() => encodeAvro(typeOf(price), wrong)).toThrow('at most 4 digits, 2 of')
})

it('has the same form in the TypeScript types', () => {
  expectTypeOf<AvroValue<typeof events>>().toEqualTypeOf<
    null | { Opened: { id: number } } | { Closed: { id: number } }
  >()
  expectTypeOf<AvroValue<typeof different>>().toEqualTypeOf<{ a: number } | { b: number } | string>()
  expectTypeOf<AvroValue<readonly ['int', typeof price]>>().toEqualTypeOf<{ int: number } | { bytes: Decimal }>()
  const types = generateTypeScript(avroFormat.parse(JSON.stringify(events), []), 'Event')
  expect(types).toContain('export type Event = null | { Opened: Opened } | { Closed: Closed }')
})

it('takes comments in a schema, but not inside of strings', () => {
  const { text } = avroFormat.parse('/* "a */ {"type": "int", // b\n "note": "http://c /* d */"}', [])
  expect(JSON.parse(text)).toEqual({ type: 'int', note: 'http://c /* d */' })
})

it('does not read microseconds as milliseconds', () => {
  const [writer, reader] = ['micros', 'millis'].map((unit) =>
    typeOf({ type: 'long', logicalType: `timestamp-${unit}` }),
  )
  expect(() => decodeAvro(Buffer.from([2]), writer!, reader)).toThrow('was written as timestamp-micros')
})
