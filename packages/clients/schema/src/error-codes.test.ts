import { expect, test } from 'vitest'
import { avroFormat } from './avro/avro.ts'
import { ruleErrorOf } from './contract/actions.ts'
import { allRules } from './contract/rule-set.ts'
import { SchemaError } from './format.ts'
import { avro, protobuf } from './serde/serdes.ts'

const context = { topic: 'orders', part: 'value' } as const
const unreachable = { registry: 'http://127.0.0.1:1' }

test.each<[string, () => unknown]>([
  ['INVALID_SCHEMA', () => avro({ type: 'unknown' })],
  ['TOO_COMPLEX', () => avro({ type: 'string', doc: 'x'.repeat(4_000_000) })],
  ['INVALID_USAGE', () => protobuf('syntax = "proto3"; message A {}', { message: 'B' })],
  ['NO_REGISTRY', () => avro('"string"').serialize('a', context)],
  ['REGISTRY_FAILED', () => avro('"string"', unreachable).serialize('a', context)],
  ['WRONG_FORMAT', () => avro('"string"', unreachable).deserialize(Buffer.from('plain'), context)],
  ['INVALID_RULE', () => allRules({ domainRules: [{ name: 'check', type: 'UNKNOWN' }] })],
])('reports %s', async (code, run) => {
  await expect(Promise.resolve().then(run)).rejects.toMatchObject({ name: 'SchemaError', code })
})

test('a failed rule inherits only NO_KEY from its cause', () => {
  const [rule] = allRules({ domainRules: [{ name: 'check', type: 'CEL', expr: 'true' }] })
  const known = { schemaType: 'AVRO', schema: avroFormat.parse('"string"', []) }
  const codeAfter = (cause: Error): string => ruleErrorOf(rule!, cause, known).code
  expect(codeAfter(new SchemaError('NO_KEY', 'access denied'))).toBe('NO_KEY')
  expect(codeAfter(new SchemaError('ENCRYPTION_FAILED', 'corrupt ciphertext'))).toBe('RULE_FAILED')
  expect(codeAfter(Object.assign(new Error('a JSONata error'), { code: 'T2001' }))).toBe('RULE_FAILED')
})
