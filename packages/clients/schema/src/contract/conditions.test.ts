import { expect, it } from 'vitest'
import { formats } from '../formats.ts'
import { encodeValue } from '../serde/encode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { compileConditions } from './conditions.ts'
import { throttleRules } from './rule-budget.ts'

const home = {
  type: 'record',
  name: 'Home',
  fields: [
    { name: 'street', type: 'string', 'confluent:tags': ['PII'] },
    { name: 'zip', type: 'int' },
  ],
}
const fields = [
  { name: 'age', type: 'int' },
  { name: 'home', type: home },
]
const schema = formats['AVRO']!.parse(JSON.stringify({ type: 'record', name: 'Person', fields }), [])
const HIDE = { name: 'hide', type: 'ENCRYPT', tags: ['PII'] }
const condition = (expr: string, more = {}): Record<string, unknown> => ({
  name: 'r',
  kind: 'CONDITION',
  type: 'CEL',
  expr,
  ...more,
})
const knownOf = (...domainRules: Record<string, unknown>[]): KnownSchema => ({
  schemaType: 'AVRO',
  schema,
  ruleSet: { domainRules },
})

function check(known: KnownSchema, age: number): string | undefined {
  const schemaRoot = { known, message: null }
  const data = encodeValue(schemaRoot, { age, home: { street: 'secret', zip: 1 } })
  return compileConditions(known).check({ ...schemaRoot, data })?.message
}

it('names the rule that a record breaks', () => {
  const known = knownOf(
    condition('message.age >= 18'),
    condition('false', { name: 'lenient', onFailure: 'NONE' }),
    HIDE,
  )
  expect([check(known, 18), check(known, 3)]).toEqual([undefined, 'the rule "r" is violated: message.age >= 18'])
})

it('counts an error as a broken rule, and shows no value', () => {
  expect(check(knownOf(HIDE, condition('int(message.home.street) > 0')), 1)).toMatch(
    /^the rule "r" failed. The details are hidden/,
  )
  expect(check(knownOf(condition(`[1]${'.map(a, [a, a])'.repeat(60)}.all(a, a == a)`)), 1)).toContain(
    'exceeded the work limit',
  )
  expect(() => compileConditions(knownOf(condition('true', { type: 'WASM' })))).toThrow('WASM')
})

it.each([
  [condition('message.home.zip > 0'), []],
  [condition('message.home.street.size() > 0'), ['r']],
  [condition('message.home["street"] != ""'), ['r']],
  [condition('[message].all(one, one.age > 0)'), ['r']],
  [condition('value != ""', { type: 'CEL_FIELD', tags: ['PII'] }), ['r']],
])('skips a condition only if it may read a field that is encrypted later: %j', (rule, skipped) => {
  expect(compileConditions(knownOf(rule, HIDE))).toMatchObject({
    skipped,
    checked: skipped.length === 0 ? [{ name: 'r' }] : [],
  })
})

const LIST = `[${Array(40).fill(1).join()}]`
const SLOW = condition(`${LIST}.all(a, ${LIST}.all(b, a == b))`)

it('the rules of a record share one budget, and their number is limited', () => {
  const copies = (count: number): KnownSchema => knownOf(...Array.from({ length: count }, () => SLOW))
  expect(check(copies(1), 1)).toBeUndefined()
  expect(check(copies(50), 1)).toContain('exceeded the work limit')
  expect(() => check(copies(5000), 1)).toThrow('exceeds the limit')
})

it('a schema with expensive rules yields between records, and other schemas do not wait', async () => {
  const slow = knownOf(SLOW)
  let checked = 0
  const all = Array.from({ length: 20 }, () => throttleRules(slow, () => check(slow, checked++)))
  expect(await throttleRules(knownOf(), () => checked)).toBeLessThan(5)
  await Promise.all(all)
  expect(checked).toBe(20)
})
