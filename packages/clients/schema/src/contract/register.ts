/** Changes a subject's tags and rules. Versions are immutable, so each change registers a new one. */
import { SchemaError } from '../format.ts'
import { sortedJson } from '../json-text.ts'
import type { RegistryClient, StoredVersion } from '../serde/registry-client.ts'
import { allRules, hasSecrets, isEncryption, type Metadata, type RuleSet } from './rule-set.ts'

/** Undefined properties are inherited from the latest version. */
export interface Contract {
  readonly tags?: Metadata['tags'] | undefined
  readonly ruleSet?: RuleSet | undefined
}

/** Lists which of `tags` and `rules` differ from `version`. */
export function contractChanges({ tags, ruleSet }: Contract, version: StoredVersion | null): string[] {
  const differs = (desired: object | undefined, found: object | undefined): boolean =>
    desired !== undefined && sortedJson(desired) !== sortedJson(found ?? {})
  return [
    ...(differs(tags, version?.metadata?.tags) ? ['tags'] : []),
    ...(differs(ruleSet, version?.ruleSet) ? ['rules'] : []),
  ]
}

/**
 * Registers a schema with a contract, which `checkContract` has accepted. It also creates the keys, because a
 * producer may lack the permission for that. Rejects with SchemaError.
 */
export async function registerContract(
  client: RegistryClient,
  subject: string,
  { schema, schemaType, references }: Pick<StoredVersion, 'schema' | 'schemaType' | 'references'>,
  contract: Contract,
): Promise<void> {
  const path = `/subjects/${encodeURIComponent(subject)}`
  const orNull = (error: unknown): null => {
    if (error instanceof SchemaError && error.status === 404) return null
    throw error
  }
  const latest = await client.latestVersion(subject)
  const { tags, ruleSet } = contract
  for (const rule of allRules(ruleSet ?? {}).filter(isEncryption)) {
    const [{ resolveKek }, { parseSettings }] = await Promise.all([
      import('../encryption/keys.ts'),
      import('../encryption/settings.ts'),
    ])
    await resolveKek(client, parseSettings(rule), true)
  }
  const body = { schema, schemaType, references, ruleSet, metadata: tags && { ...latest?.metadata, tags } }
  const same = await client.request('version', 'POST', path, body).catch(orNull)
  if (same === null || same.version !== latest?.version) {
    // Without a number, the registry would return an older version with this content, and the latest would stay.
    const all = same === null ? null : await client.request('numbers', 'GET', `${path}/versions?deleted=true`)
    await client.request('registered', 'POST', `${path}/versions`, { ...body, version: all && all.at(-1)! + 1 })
  }
  await createDataKeys(client, subject).catch((error: unknown) => {
    // The owner may have no access to the KMS here. A producer's error then names the command that creates the keys.
    if (!(error instanceof SchemaError)) throw error
  })
}

/**
 * Creates the data keys that the latest version needs, and rotates expired ones. Resolves to false if it encrypts
 * nothing. Needs access to the KMS. Rejects with SchemaError.
 */
export async function createDataKeys(client: RegistryClient, subject: string): Promise<boolean> {
  const latest = await client.latestVersion(subject)
  if (latest === null || !hasSecrets(latest.ruleSet)) return false
  await client.contracts.prepare(await client.byId(latest.id, subject), 'WRITE', { topic: '', part: 'value', subject })
  return true
}
