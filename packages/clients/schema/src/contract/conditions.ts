/** Checks the conditions of a contract on a record as it is stored. It needs no key and no registry, and loads CEL. */
import { SchemaError } from '../format.ts'
import { decodeValue, type FramedValue } from '../serde/decode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { ruleErrorOf } from './actions.ts'
import { compileCel } from './cel.ts'
import { allFields } from './check.ts'
import type { Field } from './fields.ts'
import { RuleBudget } from './rule-budget.ts'
import { appliesTo, type Rule, RuleError, rulesFor } from './rule-set.ts'
import { redactError } from './secrets.ts'

export interface Conditions {
  /** The conditions that `check` executes. */
  readonly checked: readonly Rule[]
  /** Conditions that cannot be checked, because a later rule may transform or encrypt their input. */
  readonly skipped: readonly string[]
  /**
   * Returns the first condition that the record breaks, or null. An expression that fails or uses up its budget (about
   * 50 ms) is broken. Throws as `decodeValue` does if the data does not match the schema. No RuleError shows a value.
   */
  check(stored: FramedValue): RuleError | null
}

/**
 * Compiles the conditions for writers, except those whose failure is ignored. Throws RuleError if Ottla cannot execute
 * one of the rules, and SchemaError if the schema is too complex.
 */
export function compileConditions(known: KnownSchema): Conditions {
  const rules = rulesFor(known.ruleSet, 'WRITE')
  const all = rules.filter(({ kind, onFailure }) => kind === 'CONDITION' && onFailure !== 'NONE')
  let fields: readonly Field[] | undefined
  const skipped = all.filter((rule) =>
    rules
      .slice(rules.indexOf(rule))
      .some((later) => later.kind === 'TRANSFORM' && mayChange(later, rule, (fields ??= allFields(known)))),
  )
  const steps = all.filter((rule) => !skipped.includes(rule)).map((rule) => ({ rule, run: compileCel(rule) }))
  return {
    checked: steps.map(({ rule }) => rule),
    skipped: skipped.map(({ name }) => name),
    check(stored) {
      const value = steps.length === 0 ? null : valueOf(stored)
      const budget = new RuleBudget(stored)
      for (const { rule, run } of steps) {
        try {
          budget.run(() => run(stored, value))
        } catch (error) {
          if (error instanceof SchemaError) return ruleErrorOf(rule, error, known)
          return new RuleError(
            'RULE_FAILED',
            rule.name,
            'failed. The details are hidden, because they may reveal a value',
          )
        }
      }
      return null
    },
  }
}

function valueOf(stored: FramedValue): unknown {
  try {
    return decodeValue(stored)
  } catch (error) {
    throw redactError(error, stored.known)
  }
}

/** A conservative check based only on the condition's source text. */
function mayChange(transform: Rule, condition: Rule, fields: readonly Field[]): boolean {
  if (transform.type === 'CEL' || transform.type === 'ENCRYPT_PAYLOAD') return true
  const changed = fields.filter((field) => appliesTo(transform, field))
  if (condition.type === 'CEL_FIELD' && changed.some((field) => appliesTo(condition, field))) return true
  const names = new Set(changed.map(({ name }) => name))
  const records = new Set(fields.filter(({ type }) => type === 'RECORD').map(({ name }) => name))
  // A whole record, such as `message` or `message.address`, may have a changed field.
  return Array.from(condition.expr.matchAll(/\bmessage\b((?:\.\w+\b(?!\s*\())*)/g)).some(([, path]) => {
    const parts = path!.split('.').slice(1)
    const last = parts.at(-1)
    return last === undefined || records.has(last) ? changed.length > 0 : parts.some((name) => names.has(name))
  })
}
