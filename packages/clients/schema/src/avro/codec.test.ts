import { expect, it } from 'vitest'
import { type AvroSchema, avroFormat } from './avro.ts'
import { avroValidationError, decodeAvro } from './decode.ts'
import { encodeAvro } from './encode.ts'

const typeOf = (schema: unknown): AvroSchema['type'] =>
  (avroFormat.parse(JSON.stringify(schema), []) as AvroSchema).type

const order = typeOf({
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'string' },
    { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID', 'SENT'] } },
    { name: 'lines', type: { type: 'array', items: { type: 'map', values: ['null', 'float', 'double', 'bytes'] } } },
    { name: 'at', type: 'long' },
  ],
})

it('resolves the fields once for each pair of schemas, and gives each record its own defaults', () => {
  const recordOf = (...fields: object[]) => typeOf({ type: 'record', name: 'R', fields })
  const [a, b] = [
    { name: 'a', type: 'int' },
    { name: '__proto__', type: 'int' },
  ]
  const reader = recordOf(a, b, { name: 'list', type: { type: 'array', items: 'int' }, default: [] })
  let reads = 0
  const watched = new Proxy(reader, {
    get(target, name) {
      if (name === 'fields') reads++
      return Reflect.get(target, name) as unknown
    },
  })
  const [writer, reversed] = [recordOf(a, b), recordOf(b, a)]
  const read = (from: typeof writer) => decodeAvro(Buffer.of(2, 4), from, watched) as { list: number[] }
  read(writer).list.push(1)
  const once = reads
  expect(JSON.stringify(read(writer))).toBe('{"a":1,"__proto__":2,"list":[]}')
  expect(reads).toBe(once)
  expect(JSON.stringify(read(reversed))).toBe('{"__proto__":1,"a":2,"list":[]}')
})

it('writes a number as it writes the same bigint, and reads it back', () => {
  const long = typeOf('long')
  for (let bits = 0; bits < 53; bits++) {
    for (const value of [2 ** bits - 1, 2 ** bits, -(2 ** bits), -(2 ** bits) - 1]) {
      expect(encodeAvro(long, value)).toEqual(encodeAvro(long, BigInt(value)))
      expect(decodeAvro(encodeAvro(long, value), long)).toBe(value)
    }
  }
})

it('writes the bytes of the specification', () => {
  const value = { id: 'foo', state: 'SENT', lines: [{ a: null }], at: -64 }
  const bytes = encodeAvro(order, value)
  expect(bytes.toString('hex')).toBe('06666f6f04020202610000007f')
  expect(decodeAvro(bytes, order)).toEqual(value)
})

it('reads the values that it has written, also large ones', () => {
  const lines = Array.from({ length: 100 }, (_, n) => ({ price: n + 0.1, half: n + 0.5, raw: Buffer.alloc(n, n) }))
  const value = { id: 'x'.repeat(1000), state: 'PAID', lines, at: 2n ** 62n }
  const named = lines.map(({ price, half, raw }) => ({
    price: { double: price },
    half: { float: half },
    raw: { bytes: raw },
  }))
  expect(decodeAvro(encodeAvro(order, value), order)).toEqual({ ...value, lines: named })
})

it('lists the symbols of an enum that lacks the value', () => {
  expect(() => encodeAvro(order, { id: 'a', state: 'LOST', lines: [], at: 0 })).toThrow(
    'state is "LOST", but the schema expects one of NEW, PAID, SENT',
  )
})

it('reads a long as a double if the reader wants that', () => {
  expect(decodeAvro(encodeAvro(typeOf('long'), 2n ** 60n), typeOf('long'), typeOf('double'))).toBe(2 ** 60)
})

it.each(['', '06', '0666', '06666f6f7e'])('refuses the damaged bytes %j', (hex) => {
  expect(() => decodeAvro(Buffer.from(hex, 'hex'), order)).toThrow(RangeError)
})

it('limits the values without bytes of the whole data, and checks only one of each block', () => {
  const nulls = typeOf({ type: 'array', items: 'null' })
  // Each block has 600,000 items.
  const blocks = (count: number): Buffer => Buffer.from(`${'809f49'.repeat(count)}00`, 'hex')
  expect(() => decodeAvro(blocks(2), nulls)).toThrow('more than 1000000 zero-length values')
  expect(avroValidationError(blocks(1000), nulls)).toBeNull()
})

it('rejects a type that has very many values without bytes', () => {
  let type: unknown = 'null'
  for (let n = 0; n < 40; n++) {
    const inner = n === 0 ? 'null' : `R${n - 1}`
    type = record(`R${n}`, { name: 'a', type }, { name: 'b', type: inner })
  }
  expect(avroValidationError(Buffer.alloc(0), typeOf(type))).toContain('more than 10000 zero-length values')
})

const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
const a = { name: 'a', type: 'int', default: 0 }
const b = { name: 'b', type: 'int' }

it.each([
  ['a type that has only defaults', [record('A', a), record('B', b)], { b: 5 }, '020a'],
  ['a type with more fields', [record('A', a, b), record('B', b)], { b: 5 }, '020a'],
  ['a type with other values', [record('A', { name: 'b', type: 'string' }), record('B', b)], { b: 5 }, '020a'],
  ['a smaller number', ['int', 'long'], 2 ** 31, '028080808010'],
])('finds the right type of a union after %s', (_, union, value, hex) => {
  expect(encodeAvro(typeOf(union), value).toString('hex')).toBe(hex)
})

it.each([
  ['the value has "c", but "B" has no such field', record('B', b), { b: 1, c: 1 }],
  ['the value has "c", but "B" has no such field', ['null', record('B', b)], { b: 1, c: 1 }],
  ['the value is missing "b", which "B" requires', record('B', b), {}],
  ['the value is 2147483648, but the schema expects int', 'int', 2 ** 31],
  ['the value is 9223372036854775808, but the schema expects long', 'long', 2n ** 63n],
  ['above 2^53 as a bigint', 'long', 2 ** 60],
  ['the value is 1e+300, but the schema expects float', 'float', 1e300],
  ['the value is a Map, but the schema expects map as an object', { type: 'map', values: 'int' }, new Map([['a', 1]])],
])('rejects a value: %s', (reason, schema, value) => {
  expect(() => encodeAvro(typeOf(schema), value)).toThrow(reason)
})

it('preserves the precision of a default', () => {
  const text = '{"type":"record","name":"R","fields":[{"name":"a","type":["null","long"],"default":9007199254740993}]}'
  const { type } = avroFormat.parse(text, []) as AvroSchema
  expect(decodeAvro(encodeAvro(type, {}), type)).toEqual({ a: 9007199254740993n })
  expect(decodeAvro(Buffer.alloc(0), typeOf(record('R')), type)).toEqual({ a: 9007199254740993n })
})
