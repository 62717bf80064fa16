import protobuf from 'protobufjs'
import { expect, it, vi } from 'vitest'
import { protobufFormat } from './protobuf.ts'

const repeat = (count: number, part: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => part(n)).join(' ')
const fields = (count: number): string => repeat(count, (n) => `int32 f${n} = ${20_000 + n};`)
const parse = (text: string) => protobufFormat.parse(`syntax = "proto3"; ${text}`, [])

it('does not index a message again for each field, and still rejects a duplicate number', () => {
  using keys = vi.spyOn(Object, 'keys')
  parse(`message M { ${fields(500)} }`)
  expect(keys.mock.calls.filter(([object]) => 'f0' in object).length).toBeLessThan(20)
  expect(() => parse(`message M { ${fields(3)} oneof o { int32 x = 20001; } }`)).toThrow('duplicate id')
})

it.each([
  ['reserved numbers', `message M { reserved ${'1,'.repeat(20_000)} 1; ${fields(500)} }`],
  ['entries of an option', `message M { int32 f = 1 [(o) = { ${'x: "}" '.repeat(8000)} }]; }`],
  ['options', `message M { int32 f = 1 [${repeat(6000, (n) => `(o${n}).x = 1,`)} (o).x = 1]; }`],
  ['unqualified nested names', repeat(1000, (n) => `message M${n} { message N${n} {} N${(n + 1) % 1000} f = 1; }`)],
  ['characters in a name', `package ${'a'.repeat(1000)};`],
])('refuses too many %s, and leaves the library unchanged', (_what, text) => {
  const add = Reflect.get(protobuf.Type.prototype, 'add')
  expect(() => parse(text)).toThrow(expect.objectContaining({ code: 'TOO_COMPLEX' }))
  expect(Reflect.get(protobuf.Type.prototype, 'add')).toBe(add)
})

it('accepts a large ordinary file', () => {
  const message = (n: number): string => `message M${n} { a.b.M0 first = 1; M${n} next = 2; ${fields(6)} }`
  expect(parse(`package a.b; option java_package = "${'x'.repeat(2000)}"; ${repeat(1000, message)}`).text).toContain(
    'M999',
  )
})

it('accepts a thousand messages that use hundreds of imported types', () => {
  const schema = `syntax = "proto3"; package acme.common; ${repeat(300, (n) => `message T${n} {}`)}`
  const messages = repeat(1000, (n) => `message M${n} { acme.common.T${n % 300} a = 1; common.T${n % 300} b = 2; }`)
  const text = `syntax = "proto3"; package acme.shop; import "common.proto"; ${messages}`
  expect(protobufFormat.parse(text, [{ name: 'common.proto', schema }]).text).toBe(text)
})
