/** Changes a subject's tags and rules. Versions are immutable, so each change registers a new one. */
import { SchemaError } from '../format.ts'
import { sortedJson } from '../json-text.ts'
import type { RegistryClient, StoredVersion } from '../serde/registry-client.ts'
import { allRules, isEncryption, type Metadata, type RuleSet } from './rule-set.ts'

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
 * Registers a schema with a contract, which `checkContract` has accepted. It also registers the KEKs, because a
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
  const same = await client.call<StoredVersion>('POST', path, body).catch(orNull)
  if (same !== null && same.version === latest?.version) return
  // Without a number, the registry would return an older version with this content, and the latest would stay.
  const all = same === null ? null : await client.call<number[]>('GET', `${path}/versions?deleted=true`)
  await client.call('POST', `${path}/versions`, { ...body, version: all && all.at(-1)! + 1 })
}
