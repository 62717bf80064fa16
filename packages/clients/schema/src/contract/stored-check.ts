/** Broker-side contract validation, which sees stored records and has no keys. This module loads CEL. */
import { mayBeCiphertext } from '../encryption/encrypt.ts'
import { parseSettings } from '../encryption/settings.ts'
import { SchemaError } from '../format.ts'
import { decodeValue, type FramedValue } from '../serde/decode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { withBudget } from '../work.ts'
import { checkEncryptedFields, encryptsFields, findRuleBypass, findUncoveredField } from './check.ts'
import { compileConditions } from './conditions.ts'
import { mapFields } from './fields.ts'
import { compileRuleBypassCheck } from './hidden-fields.ts'
import { appliesTo, isEncryption, type Rule, RuleError, rulesFor } from './rule-set.ts'

export interface Versions {
  /** The version that the record names. */
  readonly own: KnownSchema
  /** The last version before the next migration. Its conditions are for records of the same shape. */
  readonly lastBeforeMigration: KnownSchema
  readonly latest: KnownSchema
}

/**
 * The result returns the first rule that a record breaks, or null, within about half a second. Its data must fit the
 * schema. It throws SchemaError for a value that the rules cannot see. No error shows a value.
 * Throws SchemaError if no record of this version can be accepted.
 */
export function compileStoredCheck({
  own,
  lastBeforeMigration,
  latest,
}: Versions): (stored: FramedValue) => RuleError | null {
  const conditions = compileConditions(own)
  const required = own === lastBeforeMigration ? [] : compileConditions(lastBeforeMigration).checked
  const bypass =
    findRuleBypass(own, latest) ?? findMissingCondition(own, conditions.checked, lastBeforeMigration, required)
  if (bypass !== null) throw new SchemaError('RULE_FAILED', `it ${bypass}. Write with the latest version`)
  checkEncryptedFields(own)
  const findPlaintext = compilePlainCheck(own)
  const ofFields = (rules: readonly Rule[]): Rule[] => rules.filter(({ type }) => type === 'CEL_FIELD')
  const encrypting = (known: KnownSchema): Rule[] => rulesFor(known.ruleSet, 'WRITE').filter(encryptsFields)
  const isOpaque = rulesFor(own.ruleSet, 'WRITE').some(({ type }) => type === 'ENCRYPT_PAYLOAD')
  const refuseHidden = compileRuleBypassCheck(
    { known: own, rules: [...ofFields(conditions.checked), ...encrypting(own)] },
    [
      { known: lastBeforeMigration, rules: ofFields(required) },
      { known: latest, rules: encrypting(latest) },
    ],
  )
  return (stored) =>
    withBudget('it', () => {
      const broken = findPlaintext(stored) ?? conditions.check(stored)
      if (broken === null && !isOpaque) refuseHidden(stored)
      return broken
    })
}

function findMissingCondition(
  own: KnownSchema,
  checked: readonly Rule[],
  newer: KnownSchema,
  required: readonly Rule[],
): string | null {
  for (const rule of required) {
    if (!checked.some(({ type, expr }) => type === rule.type && expr === rule.expr)) {
      return `lacks the rule "${rule.name}"`
    }
    const field = rule.type === 'CEL_FIELD' ? findUncoveredField(rule, newer, own, checked) : undefined
    if (field !== undefined) return `lacks the tag on ${field.fullName} that the rule "${rule.name}" needs`
  }
  return null
}

/** The last transform determines a value's stored form. */
function compilePlainCheck(known: KnownSchema): (stored: FramedValue) => RuleError | null {
  const transforms = rulesFor(known.ruleSet, 'WRITE').filter(({ kind }) => kind === 'TRANSFORM')
  const settings = new Map(transforms.filter(isEncryption).map((rule) => [rule, parseSettings(rule)]))
  if (settings.size === 0) return () => null
  const errorOf = (rule: Rule | undefined, value: unknown, location: string): RuleError | null =>
    rule === undefined || !settings.has(rule) || value === null || mayBeCiphertext(value, settings.get(rule)!)
      ? null
      : new RuleError('RULE_FAILED', rule.name, `is violated: ${location} is not encrypted`)
  const last = transforms.at(-1)!
  if (last.type === 'ENCRYPT_PAYLOAD') return ({ data }) => errorOf(last, data, 'the value')
  return (stored) => {
    let error: RuleError | null = null
    mapFields(stored, decodeValue(stored), (value, field) => {
      const rule = transforms.findLast((transform) => transform.type === 'CEL' || appliesTo(transform, field))
      error ??= errorOf(rule, value, field.fullName)
      return value
    })
    return error
  }
}
