/** A new version inherits the tag patterns of the previous one, so a renamed field would silently lose its tags. */
import { SchemaError } from '../format.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import { allFields, encryptsFields, fieldsMatching } from './check.ts'
import { rulesFor } from './rule-set.ts'

/**
 * Rejects with SchemaError if a version of the subject replaced a tagged field with one that lacks the tag in `known`.
 * Masks follow aliases and field numbers, so the scope `all` is for generated schemas, which keep neither.
 */
export async function rejectRenamedFields(
  client: RegistryClient,
  subject: string,
  known: KnownSchema,
  scope: 'encrypted' | 'all',
): Promise<void> {
  const encrypted = rulesFor(known.ruleSet, 'WRITE').flatMap((rule) => (encryptsFields(rule) ? rule.tags : []))
  for (const [pattern, given] of Object.entries(known.metadata?.tags ?? {})) {
    const tags = given.filter((tag) => scope === 'all' || encrypted.includes(tag))
    if (tags.length === 0 || fieldsMatching(known, pattern).length > 0) continue
    const successors = await successorsOf(client, subject, pattern)
    const untagged = allFields(known).find(
      (field) => successors.has(field.fullName) && !tags.every((tag) => field.tags.includes(tag)),
    )
    if (untagged === undefined) continue
    throw new SchemaError(
      'RULE_FAILED',
      `the record was not written: ${untagged.fullName} lacks the tag ${tags.join(', ')} of "${pattern}", which it may have replaced. If the field was renamed, tag it with \`ottla schema tag\`. Otherwise, remove "${pattern}" from the tags of ${subject}. Then restart the producer`,
    )
  }
}

/** The full names of the fields that appeared in the version in which the pattern stopped matching. */
async function successorsOf(client: RegistryClient, subject: string, pattern: string): Promise<Set<string>> {
  let next: KnownSchema | undefined
  for (const id of (await client.idsOf(subject)).toReversed()) {
    const version = await client.byId(id, subject)
    if (fieldsMatching(version, pattern).length > 0) {
      const earlier = fullNamesOf(version)
      return new Set([...fullNamesOf(next)].filter((name) => !earlier.has(name)))
    }
    next = version
  }
  return new Set()
}

function fullNamesOf(known: KnownSchema | undefined): Set<string> {
  const fields = known === undefined ? [] : allFields(known)
  return new Set(fields.filter(({ type }) => type !== 'RECORD').map(({ fullName }) => fullName))
}
