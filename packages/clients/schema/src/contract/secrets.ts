/** Keeps the plain values of encrypted and tagged fields out of errors and dead letters. */

import type { EncryptedFields } from '@ottla/base'
import { SchemaError } from '../format.ts'
import { isMismatch } from '../mismatch.ts'
import { readableText } from '../serde/decode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { allFields } from './check.ts'
import { mapFields, type SchemaRoot } from './fields.ts'
import { hasTags } from './inline.ts'
import { appliesTo, hasSecrets, isEncryption, rulesFor } from './rule-set.ts'

const REDACTED = '<REDACTED>'
export const HIDDEN_MESSAGE = 'The details are hidden, because the schema has encrypted or tagged data'

const SCALAR_TYPES = new Set(['INT', 'LONG', 'FLOAT', 'DOUBLE', 'BOOLEAN', 'ENUM'])

const sensitivityCache = new WeakMap<object, boolean>()
const encryptedFieldsBySchema = new WeakMap<KnownSchema, EncryptedFields>()

/** True if the schema has encrypted or tagged data, in which case errors must not quote values. */
export function isSensitive(known: Partial<KnownSchema>): boolean {
  let result = sensitivityCache.get(known)
  if (result === undefined) {
    result =
      hasSecrets(known.ruleSet) || known.hasReferencedTags === true || hasTags(known.schema?.text ?? '', known.metadata)
    sensitivityCache.set(known, result)
  }
  return result
}

/** Returns the same object for each call with a schema. */
export function encryptedFields(known: KnownSchema): EncryptedFields {
  const cached = encryptedFieldsBySchema.get(known)
  if (cached !== undefined) return cached
  const rules = rulesFor(known.ruleSet, 'WRITE').filter(isEncryption)
  const isPayload = rules.some(({ type }) => type === 'ENCRYPT_PAYLOAD')
  const result = { isPayload, encrypted: [] as string[], plain: [] as string[], scalar: [] as string[] }
  const textual = new Set<string>()
  for (const field of isPayload ? [] : allFields(known)) {
    if (field.type !== 'RECORD') {
      result[rules.some((rule) => appliesTo(rule, field)) ? 'encrypted' : 'plain'].push(field.name)
    }
    if (!SCALAR_TYPES.has(field.type) && field.logicalType?.kind !== 'decimal') textual.add(field.name)
  }
  result.scalar = result.plain.filter((name) => !textual.has(name))
  encryptedFieldsBySchema.set(known, result)
  return result
}

/**
 * An error of an encoder, a decoder or a validation may quote a value. If the schema is sensitive, the result
 * names only the field, and has no cause.
 */
export function redactError(error: unknown, known: Partial<KnownSchema>): unknown {
  if (error instanceof SchemaError || !isSensitive(known)) return error
  if (error instanceof SyntaxError) return new SyntaxError(`the value is not valid JSON. ${HIDDEN_MESSAGE}`)
  if (isMismatch(error) && !error.quotesData) return error
  const location = isMismatch(error) && error.field !== '' ? error.field : 'the value'
  return new TypeError(`${location} does not match the schema. ${HIDDEN_MESSAGE}`)
}

/** The dead letter's value: JSON in which tagged and encrypted fields are redacted. */
export function redactedText(schemaRoot: SchemaRoot, value: unknown): string {
  const rules = rulesFor(schemaRoot.known.ruleSet, 'WRITE').filter(isEncryption)
  if (rules.some(({ type }) => type === 'ENCRYPT_PAYLOAD')) return REDACTED
  const redacted = mapFields(schemaRoot, value, (fieldValue, { tags, outerTags }) =>
    fieldValue !== null && (tags.length + outerTags.length > 0 || rules.some((rule) => rule.tags.length === 0))
      ? REDACTED
      : fieldValue,
  )
  return readableText(redacted)
}
