/** Keeps the plain values of encrypted fields out of errors and dead letters. */

import { SchemaError } from '../format.ts'
import { isMismatch } from '../mismatch.ts'
import { readableText } from '../serde/decode.ts'
import { mapFields, type SchemaRoot } from './fields.ts'
import { appliesTo, hasSecrets, isEncryption, rulesFor } from './rule-set.ts'

const REDACTED = '<REDACTED>'
export const HIDDEN = 'The details are hidden, because the schema has encrypted data'

/**
 * An error of an encoder, a decoder or a validation may quote a value. If the schema has encrypted data, the result
 * names only the field, and has no cause.
 */
export function redactError(error: unknown, { ruleSet }: Pick<SchemaRoot['known'], 'ruleSet'>): unknown {
  if (error instanceof SchemaError || !hasSecrets(ruleSet)) return error
  if (error instanceof SyntaxError) return new SyntaxError(`the value is not JSON. ${HIDDEN}`)
  if (isMismatch(error) && !error.quotesData) return error
  const location = isMismatch(error) && error.field !== '' ? error.field : 'the value'
  return new TypeError(`${location} does not fit the schema. ${HIDDEN}`)
}

/** The dead letter's value: JSON in which fields that would have been encrypted are redacted. */
export function redactedText(schemaRoot: SchemaRoot, value: unknown): string {
  const rules = rulesFor(schemaRoot.known.ruleSet, 'WRITE').filter(isEncryption)
  if (rules.some(({ type }) => type === 'ENCRYPT_PAYLOAD')) return REDACTED
  const redacted = mapFields(schemaRoot, value, (one, { tags, outerTags }) =>
    one !== null && rules.some((rule) => appliesTo(rule, { tags: [...tags, ...outerTags] })) ? REDACTED : one,
  )
  return readableText(redacted)
}
