import { expect, it } from 'vitest'
import { decodeProto, encodeProto } from './codec.ts'
import { parseProto } from './parse.ts'
import { type ProtobufSchema, protobufFormat } from './protobuf.ts'

const text =
  'syntax = "proto3"; message M { map<int64, string> names = 1; int32 small = 2; uint64 large = 3; float price = 4; }'
const { parsed } = protobufFormat.parse(text, []) as ProtobufSchema
const message = parsed.file.messageType[0]!

it('preserves the precision of large numbers', () => {
  const value = { names: { '-9007199254740993': 'a', '7': 'b' }, small: -(2 ** 31), large: 2n ** 64n - 1n, price: 0.5 }
  expect(decodeProto(parsed, message, encodeProto(parsed, message, value))).toEqual(value)
})

it('takes a Date for a Timestamp, also before 1970', () => {
  const file =
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message T { google.protobuf.Timestamp at = 1; }'
  const times = (protobufFormat.parse(file, []) as ProtobufSchema).parsed
  const type = times.file.messageType[0]!
  const bytes = encodeProto(times, type, { at: new Date(-1250) })
  expect(decodeProto(times, type, bytes)).toEqual({ at: { seconds: -2, nanos: 750_000_000 } })
  expect(() => encodeProto(times, type, { at: new Date(NaN) })).toThrow(TypeError)
})

it.each([
  ['', {}],
  ['', { text: '', count: 0n, data: Buffer.alloc(0), kind: 'NONE', list: [], price: 0, flag: false }],
  ['08011201 61', { text: 'a', count: 1 }],
  ['2a020001', { list: [0, 1] }],
  ['31 0000000000000080', { price: -0 }],
  ['4000 4800 52040a001000 5800', { maybe: 0, one: 0, map: { '': 0 }, loose: [0] }],
])('writes the bytes of Google, so that equal keys have equal bytes: %s', (hex, value) => {
  const file = `syntax = "proto3"; enum Kind { NONE = 0; } message K { string text = 2; int64 count = 1; bytes data = 3;
    Kind kind = 4; repeated int32 list = 5; double price = 6; bool flag = 7; optional int32 maybe = 8;
    oneof choice { int32 one = 9; } map<string, int32> map = 10; repeated int32 loose = 11 [packed = false]; }`
  const keys = (protobufFormat.parse(file, []) as ProtobufSchema).parsed
  const type = keys.file.messageType[0]!
  const bytes = encodeProto(keys, type, value)
  expect(bytes.toString('hex')).toBe(hex.replaceAll(' ', ''))
  expect(encodeProto(keys, type, decodeProto(keys, type, bytes))).toEqual(bytes)
})

it('keeps a zero in a message of proto2 that a file of proto3 imports', () => {
  const old = {
    name: 'old.proto',
    schema: 'syntax = "proto2"; message Old { required int32 a = 1; optional int32 b = 2; }',
  }
  const file = `syntax = "proto3"; import "old.proto"; import "google/protobuf/timestamp.proto";
    message New { Old old = 1; Inner inner = 2; google.protobuf.Timestamp at = 3; message Inner { int32 n = 1; } }`
  const mixed = parseProto(file, [old])
  const value = { old: { a: 0 }, inner: { n: 0 }, at: { seconds: 0, nanos: 0 } }
  const bytes = encodeProto(mixed, mixed.file.messageType[0]!, value)
  expect(bytes.toString('hex')).toBe('0a02080012001a00')
  expect(decodeProto(mixed, mixed.file.messageType[0]!, bytes)).toEqual(value)
})

it('does not take a string for a list of its characters', () => {
  const tags = (
    protobufFormat.parse('syntax = "proto3"; message T { repeated string tags = 1; }', []) as ProtobufSchema
  ).parsed
  expect(() => encodeProto(tags, tags.file.messageType[0]!, { tags: 'new' })).toThrow('the schema expects a list')
})

it.each([
  ['small is 3000000000, but the schema expects int32', { small: 3_000_000_000 }],
  ['small is 1.5, but the schema expects int32', { small: 1.5 }],
  ['large is -1, but the schema expects uint64', { large: -1 }],
  ['above 2^53 as a bigint', { large: 2 ** 60 }],
  ['price is 1e+300, but the schema expects float', { price: 1e300 }],
  ['names.key is a string, but the schema expects int64', { names: { one: 'a' } }],
  ['names must be an object', { names: new Map([[1, 'a']]) }],
])('rejects a value: %s', (reason, value) => {
  expect(() => encodeProto(parsed, message, value)).toThrow(reason)
})

it('reads a large map in one pass, and the last value of a key counts', () => {
  const names = Object.fromEntries(Array.from({ length: 10_000 }, (_, n) => [`${-n}`, `name ${n}`]))
  const bytes = Buffer.concat([{ names }, { names: { '-7': 'new' } }].map((one) => encodeProto(parsed, message, one)))
  expect(decodeProto(parsed, message, bytes)).toMatchObject({ names: { ...names, '-7': 'new' } })
})

it('has at most one member of a oneof', () => {
  const schema = 'syntax = "proto3"; message M { oneof way { string mail = 1; int32 phone = 2; } string name = 3; }'
  const { parsed: one } = protobufFormat.parse(schema, []) as ProtobufSchema
  const type = one.file.messageType[0]!
  const encode = (value: object): Buffer => encodeProto(one, type, value)
  expect(decodeProto(one, type, encode({ phone: 0, name: 'a' }))).toEqual({ phone: 0, name: 'a' })
  expect(() => encode({ mail: 'a', phone: 1 })).toThrow(
    'phone and mail are both set, but oneof way allows only one field',
  )
  const both = Buffer.concat([encode({ mail: 'a' }), encode({ phone: 1 })])
  expect(decodeProto(one, type, both)).toEqual({ phone: 1, name: '' })
})

const nested = protobufFormat.parse(
  'syntax = "proto3"; message M { message In { int32 a = 1; repeated int32 b = 2; In in = 3; } In in = 1; int32 c = 2; }',
  [],
) as ProtobufSchema
const decodeNested = (hex: string): object =>
  decodeProto(nested.parsed, nested.parsed.file.messageType[0]!, Buffer.from(hex.replaceAll(' ', ''), 'hex'))

it("merges the parts of a message that comes twice, as Google's libraries do", () => {
  expect(decodeNested('0a08 0807 1001 1a020805  0a06 1002 1a021003')).toEqual({
    in: { a: 7, b: [1, 2], in: { a: 5, b: [3] } },
    c: 0,
  })
})

it.each(['0a01 08 1001', '0a04 1201 8101'])('refuses a value that reaches beyond its message or list: %s', (hex) => {
  expect(() => decodeNested(hex)).toThrow('beyond the end')
})
