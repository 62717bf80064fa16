import type { RegistryClient } from '../serde/registry-client.ts'
import { enabledRules } from './rule-set.ts'
import { isSensitive } from './secrets.ts'

/** Bounds the requests. With more versions than this, a subject is assumed to have a contract. */
const MAX_VERSIONS = 2000

/**
 * True if deleting the subject could remove masks or rules. As for masks, every version counts, including the later
 * versions of referenced subjects. Rejects with SchemaError, for example if the subject does not exist.
 */
export async function hasContract(client: RegistryClient, subject: string): Promise<boolean> {
  const subjects = new Set([subject])
  let count = 0
  for (const name of subjects) {
    const path = `/subjects/${encodeURIComponent(name)}/versions`
    const versions = await client.request('numbers', 'GET', path)
    count += versions.length
    if (count > MAX_VERSIONS) return true
    for (const version of versions) {
      const known = await client.byVersion(name, version)
      if (isSensitive(known) || enabledRules(known.ruleSet, 'domainRules', 'encodingRules').length > 0) return true
      for (const reference of known.references ?? []) subjects.add(reference.subject)
    }
  }
  return false
}
