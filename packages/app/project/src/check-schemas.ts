/** Finds what new schemas would break. It needs only the registry, and changes nothing. */
import { describeIncompatibility, findIncompatibilities } from '@ottla/registry/compatibility'
import type { RegistryClient } from '@ottla/schema'
import { Subjects } from './plan/schemas.ts'
import type { DeclaredSchema } from './read/schemas.ts'

export interface SchemaCheck {
  readonly declared: DeclaredSchema
  /** The latest version of the subject. null if the subject is new. */
  readonly latest: number | null
  /** The version that has this schema already, or null. */
  readonly sameAs: number | null
  /** Why the registry would refuse the schema, with the compatibility level. null if it would accept it. */
  readonly refusal: string | null
  /** Why a consumer with the latest version cannot read the new records, whatever the level is. */
  readonly oldReaders: readonly string[]
  /** Why a consumer with the new schema cannot read the records of the latest version. */
  readonly newReaders: readonly string[]
}

/** Rejects with SchemaError. */
export async function checkSchemas(schemas: readonly DeclaredSchema[], client: RegistryClient): Promise<SchemaCheck[]> {
  const subjects = new Subjects(client)
  const checks: SchemaCheck[] = []
  for (const given of schemas) {
    const declared = await subjects.fit(given)
    const versions = await subjects.versions(declared.subject)
    const latest = versions.at(-1) ?? null
    const sameAs = await subjects.versionOf(declared)
    if (latest === null || sameAs !== null) {
      checks.push({ declared, latest, sameAs, refusal: null, oldReaders: [], newReaders: [] })
      continue
    }
    const old = { version: latest, ...(await client.byVersion(declared.subject, latest)) }
    const [oldReaders, newReaders] = (['FORWARD', 'BACKWARD'] as const).map((direction) =>
      findIncompatibilities(declared, [old], direction, ({ schema }) => schema).map(describeIncompatibility),
    )
    const refusal = await subjects.refusal(declared, versions, await subjects.ownLevel(declared.subject))
    checks.push({ declared, latest, sameAs, refusal, oldReaders: oldReaders!, newReaders: newReaders! })
  }
  return checks
}
