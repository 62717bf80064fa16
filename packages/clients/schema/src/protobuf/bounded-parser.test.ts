import { expect, it } from 'vitest'
import { protobufFormat } from './protobuf.ts'

const repeat = (count: number, part: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => part(n)).join(' ')
const fields = (count: number): string => repeat(count, (n) => `int32 f${n} = ${20_000 + n};`)
const parse = (text: string) => protobufFormat.parse(`syntax = "proto3"; ${text}`, [])

it('accepts wide messages, and rejects a duplicate number', () => {
  parse(`message M { ${fields(800)} }`)
  parse(`message M { ${repeat(1900, (n) => `int32 f${n} = ${n + 1};`)} }`)
  expect(() => parse(`message M { ${fields(3)} oneof o { int32 x = 20001; } }`)).toThrow('duplicate id')
})

it.each([
  ['fields', `message M { ${fields(9000)} }`],
  ['fields in oneofs', `message M { ${repeat(4500, (n) => `oneof o${n} { int32 f${n} = ${n + 1}; }`)} }`],
  ['unresolved extensions', `extend X { ${fields(100)} } ${repeat(3000, (n) => `message M${n} {}`)}`],
  ['reserved numbers', `message M { reserved ${'1,'.repeat(20_000)} 1; ${fields(500)} }`],
  ['entries of an option', `message M { int32 f = 1 [(o) = { ${'x: "}" '.repeat(8000)} }]; }`],
  ['options', `message M { int32 f = 1 [${repeat(6000, (n) => `(o${n}).x = 1,`)} (o).x = 1]; }`],
  ['unqualified nested names', repeat(1000, (n) => `message M${n} { message N${n} {} N${(n + 1) % 1000} f = 1; }`)],
  ['characters in a name', `package ${'a'.repeat(1000)};`],
])('refuses too many %s', (_what, text) => {
  expect(() => parse(text)).toThrow(expect.objectContaining({ code: 'TOO_COMPLEX' }))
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

it('prefers a type in scope to a nested type of the same name', () => {
  const { normalized } = parse('message T {} message M { message Inner { message T {} } T t = 1; }')
  expect(normalized).not.toContain('Inner.T')
})

it('keeps the declarations and options of an imported file in the same package apart', () => {
  const head = 'syntax = "proto3"; package p;'
  const schema = `${head} option go_package = "other"; message Other {}`
  const { normalized } = protobufFormat.parse(`${head} import "o"; message M { Other o = 1; }`, [{ name: 'o', schema }])
  expect(normalized).not.toMatch(/go_package|message Other/)
})
