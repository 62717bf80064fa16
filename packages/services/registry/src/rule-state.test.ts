import { expect, it } from 'vitest'
import { RuleState } from './rule-state.ts'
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
  expect(() => add(5)).toThrow('insufficient memory for the oldest versions of greedy-value')
  expect(refusalOf(rules, 'greedy', 1)).toContain('rejected')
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

const referringTo = (subjects: readonly string[], id = 1): string =>
  JSON.stringify({
    ...JSON.parse(ENFORCED),
    id,
    references: subjects.map((subject) => ({ name: subject, subject, version: 1 })),
  })

it('charges referenced subjects to the enforced subject that needs them', () => {
  const rules = new SchemaRules()
  rules.apply(key('orders-value'), large(1, 'id'), 0)
  const parts = Array.from({ length: 8 }, (_, at) => `part${at}`)
  rules.apply(key('greedy-value'), referringTo([...parts, 'orders-value'], 2), 0)
  const part = JSON.stringify({ id: 3, schema: ','.repeat(400_000) })
  expect(() => {
    for (const subject of parts) rules.apply(key(subject), part, 0)
  }).toThrow('oldest versions of part')
  expect(refusalOf(rules, 'orders', 1)).toBeNull()
})

it("one subject's references do not use up those of another", () => {
  const state = new RuleState(() => {})
  for (let version = 1; version <= 20; version++) {
    state.apply(
      key('greedy-value', version),
      referringTo(Array.from({ length: 5000 }, (_, at) => `${version}.${at}`)),
      0,
    )
  }
  for (const version of [1, 2]) state.apply(key('filler', version), large(2, 'off'), 0)
  state.apply(key('orders-value'), referringTo(['address']), 0)
  state.apply(key('address'), large(3, 'off'), 0)
  expect(state.subjects.has('address')).toBe(true)
})
