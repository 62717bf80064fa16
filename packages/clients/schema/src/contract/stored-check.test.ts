import { expect, it } from 'vitest'
import { formats } from '../formats.ts'
import { toFramedValue } from '../serde/decode.ts'
import { encodePrefix, namedSchema } from '../serde/frame.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { compileStoredCheck } from './stored-check.ts'

const HIDE = { name: 'hide', type: 'ENCRYPT', tags: ['PII'], params: { 'encrypt.kek.name': 'k' } }
const SHORT = { name: 'short', kind: 'CONDITION', type: 'CEL_FIELD', tags: ['PII'], expr: 'size(value) != 6' }
const SEALED = 'A'.repeat(40)

const knownOf = (schemaType: string, text: string, rule: Record<string, unknown>): KnownSchema => ({
  schemaType,
  schema: formats[schemaType]!.parse(text, []),
  ruleSet: { domainRules: [rule] },
})

function refusal(own: KnownSchema, latest: KnownSchema, data: string, indexes: number[] | null = null): string | null {
  const stored = toFramedValue(
    namedSchema(Buffer.concat([encodePrefix({ id: 1 }, indexes), Buffer.from(data)]), null)!,
    own,
  )
  const check = compileStoredCheck({ own, lastBeforeMigration: latest, latest })
  try {
    return check(stored)?.message ?? null
  } catch (error) {
    return (error as Error).message
  }
}

it.each([HIDE, SHORT])('an older JSON Schema lets no field pass that only the latest one tags: $type', (rule) => {
  const tagged = { type: 'string', 'confluent:tags': ['PII'] }
  const old = knownOf('JSON', JSON.stringify({ properties: { name: tagged } }), rule)
  const latest = knownOf('JSON', JSON.stringify({ properties: { name: tagged, email: tagged } }), rule)
  expect(refusal(old, latest, JSON.stringify({ name: SEALED, other: 'secret' }))).toBeNull()
  expect(refusal(old, latest, JSON.stringify({ name: SEALED, email: 'secret' }))).toContain('lacks the tag on $.email')
})

it.each([HIDE, SHORT])('Protobuf hides no value in an unknown field, or behind another message: $type', (rule) => {
  const known = knownOf(
    'PROTOBUF',
    `syntax = "proto3"; import "confluent/meta.proto";
     message Person { string email = 1 [(confluent.field_meta).tags = "PII"]; Town town = 3; message More { string text = 1; } More more = 4; }
     message Town { string name = 1; }
     message Ping { string text = 1; }`,
    rule,
  )
  const field = (number: number, text: string): string => String.fromCharCode(8 * number + 2, text.length) + text
  const of = (data: string, ...indexes: number[]): string | null => refusal(known, known, data, indexes)
  expect([of(field(1, SEALED), 0), of(field(1, 'secret'), 2)]).toEqual([null, null])
  expect(of(field(1, SEALED) + field(2, 'secret'), 0)).toContain('Person has no field with the number 2')
  expect(of(field(1, 'secret'), 1)).toContain('Town is embedded')
  expect(of(field(1, 'secret'), 0, 0)).toContain('More is embedded')
})
