import { expect, it } from 'vitest'
import type { AvroSchema } from '../avro/avro.ts'
import { encodeAvro } from '../avro/encode.ts'
import { formats } from '../index.ts'
import { HIDDEN_MESSAGE, redactError } from './secrets.ts'

const ruleSet = { encodingRules: [{ name: 'all', type: 'ENCRYPT_PAYLOAD' }] }
const fields = [
  { name: 'pin', type: 'int' },
  { name: 'cards', type: { type: 'map', values: { type: 'map', values: 'int' } }, default: {} },
]
const schema = formats['AVRO']!.parse(JSON.stringify({ type: 'record', name: 'User', fields }), []) as AvroSchema

it.each([
  [{ pin: 'secret' }, `pin does not match the schema. ${HIDDEN_MESSAGE}`],
  [{ pin: 1, cards: { secret: { secret: 'secret' } } }, `cards does not match the schema. ${HIDDEN_MESSAGE}`],
  [{ pin: 1, secret: 1 }, `the value does not match the schema. ${HIDDEN_MESSAGE}`],
  [{}, 'the value is missing "pin", which "User" requires'],
])('reports only names from the schema for %j', (value, message) => {
  const encode = (): Buffer => {
    try {
      return encodeAvro(schema.type, value)
    } catch (error) {
      throw redactError(error, { ruleSet })
    }
  }
  expect(encode).toThrow(expect.objectContaining({ message }) as Error)
})

it.each(['secret is 1, but the schema expects 2', 'the value is missing "secret", which "User" requires'])(
  'redacts a foreign error with the wording of an encoder: %s',
  (message) => {
    expect(String(redactError(new TypeError(message), { ruleSet }))).not.toContain('secret')
  },
)
