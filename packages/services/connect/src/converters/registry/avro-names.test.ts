import { expect, test } from 'vitest'
import { optional, struct } from '../../data/schema.ts'
import { withOriginalNames, withScrubbedNames } from './avro-names.ts'

test('scrubbed names stay distinct, and are restored at any depth', () => {
  const text = { type: 'string' } as const
  const schema = struct({ 'a b': text, a_b: text, '2nd': { type: 'array', items: optional(struct({ 名: text })) } })
  const value = { 'a b': 'x', a_b: 'y', '2nd': [{ 名: 'z' }, null] }
  const scrubbed = withScrubbedNames(schema)
  expect(scrubbed.read(value)).toEqual({ a_b_: 'x', a_b: 'y', _2nd: [{ _u540d: 'z' }, null] })
  const restored = withOriginalNames(scrubbed.schema)
  expect([restored.schema, restored.read(scrubbed.read(value))]).toEqual([schema, value])
})
