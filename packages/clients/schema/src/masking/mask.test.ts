import { expect, it } from 'vitest'
import { SchemaError } from '../format.ts'
import { formats } from '../formats.ts'
import type { ProtobufSchema } from '../protobuf/protobuf.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import { MASKED, Mask } from './mask.ts'
import { Masks } from './masks.ts'

const PII = { 'confluent:tags': ['PII'] }

function known(schemaType: string, schema: unknown, ...tagged: string[]): KnownSchema {
  const text = schemaType === 'PROTOBUF' ? (schema as string) : JSON.stringify(schema)
  const tags = Object.fromEntries(tagged.map((name) => [name, ['PII']]))
  return { schemaType, schema: formats[schemaType]!.parse(text, []), metadata: { tags } }
}
const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
const text = (name: string, more = {}): object => ({ name, type: 'string', ...more })

it('masks inside unions, lists and maps, and a tagged map with its keys', () => {
  const schema = record(
    'Order',
    { name: 'buyer', type: [record('Person', text('name', PII)), record('Firm', text('name'))] },
    { name: 'guests', type: { type: 'array', items: 'Person' } },
    { name: 'seats', type: { type: 'map', values: 'Person' } },
    { name: 'points', type: { type: 'map', values: 'int' }, ...PII },
    { name: 'age', type: ['null', 'int'], ...PII },
    text('name'),
  )
  const writer = known('AVRO', schema)
  const order = (name: string, points: unknown): object => {
    const person = { name }
    return { buyer: { Person: person }, guests: [person], seats: { a: person }, points, age: null, name: 'tea' }
  }
  expect(new Mask([writer]).apply(order('Ada', { ada: 1 }), { known: writer })).toEqual(order(MASKED, MASKED))
})

it('the tag of another version applies, even after a field or its record is renamed', () => {
  const old = known('AVRO', record('User', text('mail'), text('id')))
  const later = known('AVRO', record('Customer', text('email', { aliases: ['mail'], ...PII }), text('id')))
  const without = known('AVRO', record('Customer', text('id')))
  const mask = new Mask([old, later, without])
  expect(mask.apply({ mail: 'a', id: 'b' }, { known: old })).toEqual({ mail: MASKED, id: 'b' })

  const proto = (name: string): string => `syntax = "proto3"; message A { string ${name} = 1; string id = 2; }`
  const first = known('PROTOBUF', proto('mail'))
  const message = (first.schema as ProtobufSchema).parsed.file.messageType[0]!
  const renamed = new Mask([first, known('PROTOBUF', proto('email'), 'A.email')])
  expect(renamed.apply({ mail: 'a', id: 'b' }, { known: first, message })).toEqual({ mail: MASKED, id: 'b' })
})

it('in JSON, a value need not fit its schema, and a pattern finds properties that the schema lacks', () => {
  const properties = { card: { oneOf: [{ type: 'integer' }, { type: 'string', ...PII }] } }
  const writer = known('JSON', { type: 'object', properties }, '**.email')
  const value = (secret: unknown): object => ({ card: secret, more: [{ deep: { email: secret, id: 1 } }] })
  expect(new Mask([writer]).apply(value([true]), { known: writer })).toEqual(value(MASKED))
})

it.each([
  [
    'JSON',
    { properties: { street: { type: 'string' } } },
    { properties: { street: PII } },
    '$.street',
    { properties: { home: { $ref: 'Home' } } },
  ],
  [
    'AVRO',
    record('Home', text('street')),
    record('Home', text('street', PII)),
    'Home.street',
    record('User', { name: 'home', type: 'Home' }),
  ],
])('a tag in a later version of a referenced subject applies: %s', (type, home, tagged, name, user) => {
  const schema = formats[type]!.parse(JSON.stringify(user), [{ name: 'Home', schema: JSON.stringify(home) }])
  const writer = { schemaType: type, schema }
  for (const later of [known(type, home, name), known(type, tagged)]) {
    const mask = new Mask([writer], [known(type, home), later])
    expect(mask.apply({ home: { street: 'a' } }, { known: writer })).toEqual({ home: { street: MASKED } })
  }
})

it('without a schema, the name counts at each depth, and what has no fields or is too deep is masked', () => {
  const mask = new Mask([known('AVRO', record('User', text('email', PII)))])
  expect(mask.apply({ payload: { email: 'a', id: 1 } }, null)).toEqual({ payload: { email: MASKED, id: 1 } })
  let deep: object = { email: 'a' }
  for (let at = 0; at < 100_000; at++) deep = { deep }
  for (const value of ['a', ['a'], Buffer.from('a'), deep]) expect(mask.apply(value, null)).toBe(MASKED)
  const plain = known('AVRO', 'string')
  expect(new Mask([plain]).isNeeded).toBe(false)
  const whole = known('AVRO', { type: 'string', ...PII })
  expect(new Mask([plain, whole]).apply('a', { known: plain })).toBe(MASKED)
})

it('a registry failure keeps existing masks and hides topics with unknown tags', async () => {
  let [now, isUp] = [0, false]
  const client = {
    request: async (_expected: string, _method: string, path: string) => {
      if (!isUp) throw new SchemaError('REGISTRY_FAILED', 'it is down')
      return path.endsWith('/versions') ? [1] : { id: 1 }
    },
    byId: async () => known('AVRO', record('User', text('email', PII))),
  }
  const masks = new Masks(client as unknown as RegistryClient, () => now)
  const shown = async (topic: string): Promise<unknown> => {
    now += 10_000
    return (await masks.of({ topics: [topic], part: 'value', schema: null })).apply({ email: 'a' }, null)
  }
  expect(await shown('users')).toBe(MASKED)
  isUp = true
  expect(await shown('users')).toEqual({ email: MASKED })
  isUp = false
  expect([await shown('users'), await shown('others')]).toEqual([{ email: MASKED }, MASKED])
})

it.each([{ properties: { street: { type: 'string' } } }, {}])(
  'applies a later tag of the referenced schema %j although an unrelated tagged field has the same name',
  (home) => {
    const tagged = { properties: { street: PII } }
    const user = { properties: { home: { $ref: 'Home' }, work: tagged } }
    const schema = formats['JSON']!.parse(JSON.stringify(user), [{ name: 'Home', schema: JSON.stringify(home) }])
    const writer = { schemaType: 'JSON', schema }
    const mask = new Mask([writer], [known('JSON', home), known('JSON', tagged)])
    const value = (street: string): object => ({ home: { street }, work: { street } })
    expect(mask.apply(value('a'), { known: writer })).toEqual(value(MASKED))
  },
)

it('masks an undeclared property whose pattern is the only tag, also in an object without a prototype', () => {
  const writer = known('JSON', { type: 'object' }, '**.email')
  const value: unknown = Object.assign(Object.create(null), { email: 'a', id: 1 })
  expect(new Mask([writer]).apply(value, { known: writer })).toEqual({ email: MASKED, id: 1 })
})

it('does not let an empty tag list of a later version lift a mask', () => {
  const writer = known('AVRO', record('User', text('email')), 'User.email')
  const mask = new Mask([writer, { ...writer, metadata: { tags: { 'User.email': [] } } }])
  expect(mask.apply({ email: 'a' }, { known: writer })).toEqual({ email: MASKED })
})

it('applies the tags of a renamed Protobuf message', () => {
  const proto = (name: string): string => `syntax = "proto3"; message ${name} { string email = 1; }`
  const writer = known('PROTOBUF', proto('A'))
  const message = (writer.schema as ProtobufSchema).parsed.file.messageType[0]!
  const mask = new Mask([writer, known('PROTOBUF', proto('B'), 'B.email')])
  expect(mask.apply({ email: 'a' }, { known: writer, message })).toEqual({ email: MASKED })
})

it.each([
  ['top-level', 'message Shop { string owner = 2; } message User { string email = 1; }', 'User.email'],
  ['nested', 'message Shop { string owner = 2; message User { string email = 1; } }', 'Shop.User.email'],
])('applies only the tags of the %s Protobuf message that is named like the written one', (_name, messages, tag) => {
  const writer = known('PROTOBUF', 'syntax = "proto3"; message User { string mail = 1; string id = 2; }')
  const message = (writer.schema as ProtobufSchema).parsed.file.messageType[0]!
  // Fields match by number, so the tag of the unrelated Shop.owner would hide User.id.
  const mask = new Mask([writer, known('PROTOBUF', `syntax = "proto3"; ${messages}`, tag, 'Shop.owner')])
  expect(mask.apply({ mail: 'a', id: 'b' }, { known: writer, message })).toEqual({ mail: MASKED, id: 'b' })
})
