/** Determines the rules that apply to each version of a subject. */
import { enabledRules, sortedJson } from '@ottla/schema'
import type { SchemaContent, Version } from '../entities.ts'
import type { Schemas } from '../schemas.ts'
import type { Contract } from './batch.ts'
import type { Definition } from './checker.ts'

export const hasWriteRules = (content: Pick<SchemaContent, 'ruleSet'> | undefined): boolean =>
  enabledRules(content?.ruleSet ?? undefined, 'domainRules', 'encodingRules').length > 0

const versionTokens = new WeakMap<Version, number>()
let lastToken = 0

function definitionOf(version: Version, schemas: Schemas): Definition {
  if (!versionTokens.has(version)) versionTokens.set(version, ++lastToken)
  const { schemaType, schema: text, references, subject, metadata, ruleSet } = version
  const needed = schemas.needed(references, subject)
  const token = versionTokens.get(version)!
  return { token, schemaType, text, needed, metadata: metadata ?? undefined, ruleSet: ruleSet ?? undefined }
}

/** `versions` is sorted newest first. `refused` is the prefix of error messages. */
export function contractsOf(versions: readonly Version[], schemas: Schemas, refused: string): Map<Version, Contract> {
  const contracts = new Map<Version, Contract>()
  const migrationOf = (stored: Version): string =>
    sortedJson(enabledRules(stored.ruleSet ?? undefined, 'migrationRules'))
  const latest = versions[0]!
  let alike = latest
  for (const [index, own] of versions.entries()) {
    // Later versions inherit migration rules, so only new rules indicate a change of structure.
    const after = index === 0 ? '[]' : migrationOf(versions[index - 1]!)
    if (after !== '[]' && after !== migrationOf(own)) alike = own
    const lastBeforeMigration = alike
    contracts.set(own, {
      versions: () => ({
        own: definitionOf(own, schemas),
        lastBeforeMigration: definitionOf(lastBeforeMigration, schemas),
        latest: definitionOf(latest, schemas),
      }),
      refusal: (reason) => `${refused} with version ${own.version} of ${own.subject}: ${reason}`,
    })
  }
  return contracts
}
