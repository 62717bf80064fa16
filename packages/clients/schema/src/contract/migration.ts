/** Migrates a record between versions of a subject by applying each intermediate version's rules. */

import { pushAll } from '@ottla/base/arrays'
import { SchemaError } from '../format.ts'
import { isJson } from '../json/json.ts'
import { decodeValue, type FramedValue } from '../serde/decode.ts'
import { encodeValue } from '../serde/encode.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import { Actions, type RuleContext } from './actions.ts'
import type { SchemaRoot } from './fields.ts'
import { type Rule, RuleError, rulesFor } from './rule-set.ts'
import { redactError } from './secrets.ts'

/** `plain` is the record after the read rules. A dead letter gets the record as it is stored. */
export type Migration = (plain: FramedValue, reader: SchemaRoot, context: RuleContext) => Promise<FramedValue>

/** null if no migration rule applies, or if either schema is not a version of the subject. */
export async function loadMigration(
  client: RegistryClient,
  subject: string,
  writer: KnownSchema,
  reader: KnownSchema,
): Promise<Migration | null> {
  const to = (await client.find(subject, reader))?.version
  const from = to === undefined ? undefined : (await client.find(subject, writer, true))?.version
  if (from === undefined || to === undefined || from === to) return null
  const path = `/subjects/${encodeURIComponent(subject)}/versions`
  const versions = await client.request('numbers', 'GET', `${path}?deleted=true`)
  const between = versions
    .filter((version) => version > Math.min(from, to) && version <= Math.max(from, to))
    .toSorted((a, b) => (from < to ? a - b : b - a))
  const rules: Rule[] = []
  for (const version of between) pushAll(rules, await ownRules(client, path, versions, version, from < to))
  if (rules.length === 0) return null
  const { compileJsonata } = await import('./jsonata.ts')
  const steps = rules.map((rule) => ({ rule, run: compileJsonata(rule) }))
  return async (plain, { known, message = null }, context) => {
    const actions = new Actions(plain.known, context, () => plain.framedBytes!)
    try {
      let value = decodeValue(plain)
      for (const { rule, run } of steps) {
        const apply = async (): Promise<null> => {
          const result = await run(value)
          if (rule.kind === 'CONDITION' && result !== true) {
            throw new RuleError('RULE_FAILED', rule.name, `is violated: ${rule.expr}`)
          }
          if (result === undefined) throw new SchemaError('RULE_FAILED', 'the migration expression returned no result')
          if (rule.kind === 'TRANSFORM') value = result
          return null
        }
        actions.after(rule, await apply().catch((error: unknown) => error as Error))
      }
      const wrong = isJson(known.schema) ? known.schema.violation(value) : null
      if (wrong !== null) throw new TypeError(`after the migration, ${wrong}`)
      return { known, message, data: encodeValue({ known, message }, value) }
    } catch (error) {
      return await actions.fail(redactError(error, plain.known))
    }
  }
}

/** A version without a rule set of its own inherits that of the version before it. Those rules must not run twice. */
async function ownRules(
  client: RegistryClient,
  path: string,
  versions: readonly number[],
  version: number,
  isUp: boolean,
): Promise<Rule[]> {
  const before = versions.findLast((candidate) => candidate < version)
  const rulesOf = async (number: number): Promise<Rule[]> =>
    rulesFor(
      (await client.cachedVersion(`${path}/${number}?deleted=true`)).ruleSet ?? undefined,
      isUp ? 'UPGRADE' : 'DOWNGRADE',
    )
  const own = await rulesOf(version)
  const inherited = before === undefined ? [] : await rulesOf(before)
  return JSON.stringify(own) === JSON.stringify(inherited) ? [] : own
}
