import { expect, it } from 'vitest'
import { SchemaRules } from './rules.ts'

const key = (subject: string, version = 1): string => JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 })
const ENFORCED = JSON.stringify({ id: 1, schema: '"int"', metadata: { properties: { 'ottla.enforce': 'id' } } })

const large = (id: number, level: string): string =>
  JSON.stringify({ id, schema: '"int"', metadata: { properties: { 'ottla.enforce': level, n: ','.repeat(800_000) } } })
const refusalOf = (rules: SchemaRules, topic: string, id: number): string | null =>
  rules.checkOf(topic)!.check({ key: null, value: Buffer.of(0, 0, 0, 0, id, 0), headers: [] }, 0)

it('when enforced subjects exceed the memory budget, only the largest loses versions', () => {
  const rules = new SchemaRules()
  rules.apply(key('orders-value'), ENFORCED, 0)
  const add = (n: number): void => rules.apply(key('greedy-value', n), large(n, 'id'), 0)
  for (const n of [1, 2, 3, 4]) add(n)
  expect(() => add(5)).toThrow('no room for the oldest versions of greedy-value')
  expect(refusalOf(rules, 'greedy', 1)).toContain('refuses')
  expect(refusalOf(rules, 'greedy', 5)).toBeNull()
  expect(refusalOf(rules, 'orders', 1)).toBeNull()
})

it('refuses the records of a subject whose newest version cannot be loaded, until it is replaced', () => {
  const rules = new SchemaRules()
  expect(() => rules.apply(key('orders-value'), ENFORCED + ' '.repeat(3_000_000), 0)).toThrow('too large')
  expect(refusalOf(rules, 'orders', 1)).toContain('too large')
  expect(rules.checkedTopics()).toEqual(['orders'])
  rules.apply(key('orders-value', 2), ENFORCED, 0)
  expect(refusalOf(rules, 'orders', 1)).toBeNull()
})

it('ignores a property whose name is hidden by escapes, because its writer was not checked', () => {
  const rules = new SchemaRules()
  rules.apply(key('orders-value'), ENFORCED.replace('.', '\\u002e'), 0)
  expect(rules.checkOf('orders')).toBeNull()
})
