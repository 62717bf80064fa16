/**
 * The rules of a data contract, such as encryption and CEL conditions. Ottla does not execute them. A writer that
 * ignored them would send a secret as plain text.
 */
import { SchemaError } from '../format.ts'

interface Rule {
  readonly name: string
  readonly mode?: string
  readonly disabled?: boolean
}

export interface WithRules {
  readonly schema: string
  readonly ruleSet?: {
    readonly domainRules?: readonly Rule[] | null
    readonly encodingRules?: readonly Rule[] | null
  } | null
}

/** The names of the rules that a writer would have to execute. */
export function writeRulesOf({ schema, ruleSet }: WithRules): string[] {
  const rules = [...(ruleSet?.domainRules ?? []), ...(ruleSet?.encodingRules ?? [])]
  const names = rules.filter(({ mode, disabled }) => mode !== 'READ' && disabled !== true).map(({ name }) => name)
  const isInProtobuf = schema.includes('_meta)') && /\brules ?[:=]/.test(schema)
  return isInProtobuf || schema.includes('"confluent:rules"') ? [...names, 'confluent:rules'] : names
}

/** Throws SchemaError if there are rules. */
export function refuseRules(rules: readonly string[] = []): void {
  if (rules.length === 0) return
  throw new SchemaError(
    `the schema has rules that Ottla does not execute (${rules.join(', ')}), so the record is not written. Use a client that executes them, or register a version without rules`,
  )
}
