/** Rejects ineffective data contracts before any record is written with them. */
import { SchemaError } from '../format.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { type Field, fieldsOf } from './fields.ts'
import {
  allRules,
  appliesTo,
  enabledRules,
  isEncryption,
  type Metadata,
  type Rule,
  RuleError,
  rulesFor,
} from './rule-set.ts'

export const encryptsFields = (rule: Rule): boolean => isEncryption(rule) && rule.type !== 'ENCRYPT_PAYLOAD'

/** The fields of all messages of a file. */
export function allFields(known: KnownSchema): Field[] {
  if (!isProtobuf(known.schema)) return fieldsOf({ known })
  return known.schema.parsed.file.messageType.flatMap((message) => fieldsOf({ known, message }))
}

/** Throws RuleError if the rule cannot encrypt this field. */
export function checkEncryptable(rule: Rule, field: Field): void {
  const { type, logicalType, fullName } = field
  if (type === 'RECORD') {
    throw new RuleError('INVALID_RULE', rule.name, `cannot encrypt the record in ${fullName}. Tag its fields`)
  }
  if ((type !== 'STRING' && type !== 'BYTES') || logicalType !== undefined) {
    throw new RuleError(
      'INVALID_RULE',
      rule.name,
      `cannot encrypt ${fullName} (${logicalType?.kind ?? type.toLowerCase()}), only strings and bytes`,
    )
  }
  if (rule.type === 'ENCRYPT_PERSON' && !field.isNullable()) {
    throw new RuleError(
      'INVALID_RULE',
      rule.name,
      `requires a nullable field to support erasure. Allow null for ${fullName}`,
    )
  }
}

/** Throws RuleError if a rule for encryption fits no field, or one that it cannot encrypt. */
export function checkEncryptedFields(known: KnownSchema): void {
  const rules = rulesFor(known.ruleSet, 'WRITE').filter(encryptsFields)
  const fields = rules.length === 0 ? [] : allFields(known)
  for (const rule of rules) {
    const own = fields.filter((field) => appliesTo(rule, field) && (rule.tags.length > 0 || field.type !== 'RECORD'))
    if (own.length === 0) {
      throw new RuleError(
        'INVALID_RULE',
        rule.name,
        `would encrypt nothing, because no field has the tag ${rule.tags.join(' or ')}. Tag a field, or disable the rule`,
      )
    }
    for (const field of own) checkEncryptable(rule, field)
  }
}

/** The names of the rules that a writer executes. */
export function writeRuleNames({ ruleSet }: Pick<KnownSchema, 'ruleSet'>): string[] {
  const rules = enabledRules(ruleSet, 'domainRules', 'encodingRules')
  return rules.filter(({ mode }) => mode !== 'READ').map(({ name }) => String(name))
}

/**
 * Explains how writing with version `own` would bypass the latest version's rules, or returns null. A version with
 * migration rules expects older writers, so only its encryption rules are required.
 */
export function findRuleBypass(own: KnownSchema, latest: KnownSchema): string | null {
  const expectsOlder = enabledRules(latest.ruleSet, 'migrationRules').length > 0
  const demanded = rulesFor(latest.ruleSet, 'WRITE').filter((rule) => !expectsOlder || isEncryption(rule))
  const ownRules = rulesFor(own.ruleSet, 'WRITE')
  const textOf = ({ type, kind, expr }: Rule): string => JSON.stringify([type, kind, expr])
  const missing = demanded.find((rule) => !ownRules.some((candidate) => textOf(candidate) === textOf(rule)))
  if (missing !== undefined) return `lacks the rule "${missing.name}"`
  for (const rule of demanded.filter(encryptsFields)) {
    const plain = findUncoveredField(rule, latest, own, ownRules)
    if (plain !== undefined) {
      return `lacks the tag ${rule.tags.join(' or ')} on ${plain.fullName}, which "${rule.name}" encrypts`
    }
  }
  return null
}

/** Finds a field that `rule` covers in `latest`, but that no equivalent rule covers in `own`. */
export function findUncoveredField(
  rule: Rule,
  latest: KnownSchema,
  own: KnownSchema,
  ownRules: readonly Rule[],
): Field | undefined {
  const ownFields = allFields(own)
  const equal = ownRules.filter(({ type, expr }) => type === rule.type && expr === rule.expr)
  for (const { name, fullName } of allFields(latest).filter((field) => appliesTo(rule, field))) {
    // The record may have been renamed.
    const isKept = ownFields.some((field) => field.fullName === fullName)
    const found = ownFields
      .filter((field) => (isKept ? field.fullName === fullName : field.name === name))
      .find((field) => !equal.some((rule) => appliesTo(rule, field)))
    if (found !== undefined) return found
  }
  return undefined
}

/** The fields that a pattern of `metadata.tags` matches. */
export function fieldsMatching(known: KnownSchema, pattern: string): Field[] {
  return allFields({ ...known, metadata: { tags: { [pattern]: ['\0'] } } }).filter(({ tags }) => tags.includes('\0'))
}

/**
 * Statically validates a schema's rules, without records or keys. Rejects with SchemaError. The patterns of
 * `inheritedTags` may have outlived their fields.
 */
export async function checkContract(known: KnownSchema, inheritedTags: Metadata['tags'] = {}): Promise<void> {
  for (const [pattern, tags] of Object.entries(known.metadata?.tags ?? {})) {
    if (!Object.hasOwn(inheritedTags, pattern) && fieldsMatching(known, pattern).length === 0) {
      const example = allFields(known)[0]?.fullName ?? '**.email'
      throw new SchemaError(
        'INVALID_RULE',
        `the tag ${tags.join(', ')} applies to "${pattern}", which matches no field. Use a fully qualified name such as ${example}`,
      )
    }
  }
  for (const rule of allRules(known.ruleSet ?? {})) {
    if (isEncryption(rule)) (await import('../encryption/settings.ts')).parseSettings(rule)
    else if (rule.type === 'JSONATA') (await import('./jsonata.ts')).compileJsonata(rule)
    else (await import('./cel.ts')).compileCel(rule)
  }
  checkEncryptedFields(known)
}
