import { expect, it } from 'vitest'
import { SchemaRules } from './rules.ts'

const key = (subject: string): string => JSON.stringify({ keytype: 'SCHEMA', subject, version: 1, magic: 1 })
const ENFORCED = JSON.stringify({ id: 1, schema: '"int"', metadata: { properties: { 'ottla.enforce': 'id' } } })

it('a broker bounds its schema memory, and still learns of new rules', () => {
  const rules = new SchemaRules()
  const withSchema = (length: number, char: string): string => JSON.stringify({ id: 2, schema: char.repeat(length) })
  expect(() => rules.apply(key('huge'), withSchema(3_000_000, 'a'), 0)).toThrow('too large')
  const large = withSchema(1_000_000, '[')
  const fill = (): void => {
    for (let n = 0; n < 10; n++) rules.apply(key(`s${n}`), large, 0)
  }
  expect(fill).toThrow('no room')
  rules.apply(key('orders-value'), ENFORCED, 0)
  expect(rules.checkOf('orders')).not.toBeNull()
  rules.apply(key('s0'), null, 0)
  rules.apply(key('another'), large, 0)
})

it('ignores a property whose name is hidden by escapes, because its writer was not checked', () => {
  const rules = new SchemaRules()
  rules.apply(key('orders-value'), ENFORCED.replace('.', '\\u002e'), 0)
  expect(rules.checkOf('orders')).toBeNull()
})
