import { silentLogger } from '@ottla/base'
import { expect, it } from 'vitest'
import type { Props } from '../config/read.ts'
import { type Data, decimalSchema, NULL_DATA, optional, type Schema, struct } from '../data/schema.ts'
import { tableRow } from './table-row.ts'

const PLACEHOLDER = '__debezium_unavailable_value'
const plain = (value: unknown): Data => ({ schema: null, value })
const typed = (schema: Schema, column: unknown): Data => ({ schema: struct({ column: schema }), value: { column } })
const event = (op: string, after: object | null): Data => plain({ op, source: {}, before: null, after })
const debezium = (type: Schema['type'], name: string): Schema => ({ type, name: `io.debezium.${name}` })
const KEY = plain({ id: 1 })

function transform(key: Data, value: Data, props: Props = {}): { key: Data; value: Data } {
  return tableRow.create(props, silentLogger)({ topic: 'users', partition: 0, timestamp: 0, headers: [], key, value })!
}

it('unwraps change events, and adds the key columns', () => {
  expect(transform(KEY, event('u', { name: 'Ann' })).value.value).toEqual({ id: 1, name: 'Ann' })
  expect(transform(KEY, event('d', null)).value).toEqual(NULL_DATA)
})

it('deletes a row that Debezium has rewritten as deleted', () => {
  expect(transform(KEY, plain({ id: 1, __deleted: 'true' })).value).toEqual(NULL_DATA)
  expect(transform(KEY, plain({ id: 1, __deleted: 'false' })).value.value).toMatchObject({ id: 1 })
})

it('removes the default that could replace a NULL', () => {
  const { schema, value } = transform(KEY, typed(optional({ type: 'boolean', default: true }), null)).value
  expect([schema!.fields![1]!.schema, value]).toEqual([optional({ type: 'boolean' }), { id: 1, column: null }])
})

it.each<[string, Data, Data, Props]>([
  ['a truncate event', NULL_DATA, event('t', null), {}],
  ['has no key', NULL_DATA, plain({ id: 1 }), {}],
  ['a delete without a key', NULL_DATA, event('d', null), { mode: 'stream' }],
  ['has the columns (id, tenant)', plain({ id: 1, tenant: 2 }), NULL_DATA, { 'key.fields': 'id' }],
  ['id differs', KEY, plain({ id: 2 }), {}],
  ['new field added', KEY, plain({ added: 2 }), { 'value.schema': '{"type":"struct","fields":[]}' }],
  ['a placeholder', KEY, event('u', { bio: PLACEHOLDER }), {}],
  ['a placeholder', KEY, typed({ type: 'bytes' }, Buffer.from(PLACEHOLDER)), {}],
  ['a placeholder', KEY, typed({ type: 'array', items: { type: 'int32' } }, [...Buffer.from(PLACEHOLDER)]), {}],
  [
    'a placeholder',
    KEY,
    typed({ type: 'array', items: debezium('string', 'data.Uuid') }, ['b68a35a7-17ad-35b3-af2a-ae46edb4545a']),
    {},
  ],
])('rejects a record that would corrupt the copy: %s', (message, key, value, props) => {
  expect(() => transform(key, value, props)).toThrow(message)
})

it('derives ids that survive a widened key, and fit a search engine', () => {
  const idOf = (key: Data): unknown =>
    transform(key, NULL_DATA, { 'key.format': 'string', 'logical.types': 'text' }).key.value
  expect(idOf(typed(decimalSchema(2), '10.50'))).toBe(idOf(typed(decimalSchema(4), '10.5000')))
  expect(idOf(typed(debezium('int64', 'time.Timestamp'), 1))).toBe(
    idOf(typed(debezium('int64', 'time.MicroTimestamp'), 1000)),
  )
  expect(idOf(plain({ b: 'x,y', a: 1 }))).toBe('["1","x,y"]')
  const hashed = ['', null, 'x'.repeat(600)].map((id) => idOf(plain({ id })))
  expect([...new Set(hashed)]).toEqual(hashed.map(() => expect.stringMatching(/^sha256:/) as unknown))
})

it.each<[Schema, unknown, unknown]>([
  [debezium('int32', 'time.Date'), 2 ** 31 - 1, 'infinity'],
  [debezium('int64', 'time.NanoTimestamp'), -1, '1969-12-31T23:59:59.999999999'],
  [debezium('string', 'time.ZonedTimestamp'), '2024-01-01T01:00:00+01:00', '2024-01-01T00:00:00.000000Z'],
  [debezium('int64', 'time.MicroTime'), -90_000_000_001, '-25:00:00.000001'],
  [{ type: 'array', items: debezium('int32', 'time.Date') }, [-1, null], ['1969-12-31', null]],
])('converts %j to text', (schema, value, column) => {
  expect(transform(KEY, typed(schema, value), { 'logical.types': 'text' }).value.value).toEqual({ id: 1, column })
})

it.each(['keep', 'text'])('matches a variable-scale key with its fixed-scale column (logical.types=%s)', (types) => {
  const key = typed(debezium('struct', 'data.VariableScaleDecimal'), { scale: 2, value: Buffer.of(50) })
  expect(transform(key, typed(decimalSchema(3), '0.500'), { 'logical.types': types }).value.value).toEqual({
    column: '0.500',
  })
})
