/** The responses of a Schema Registry. */
import type { ResponseSchema } from '@ottla/http-client'
import * as v from 'valibot'
import type { Metadata, RuleSet } from '../contract/rule-set.ts'
import type { Registered } from './frame.ts'

export interface Reference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** A subject version as the registry returns it. */
export interface StoredVersion extends Registered {
  readonly subject: string
  readonly version: number
  /** Default: AVRO. */
  readonly schemaType?: 'AVRO' | 'JSON' | 'PROTOBUF'
  readonly schema: string
  readonly references?: readonly Reference[]
  readonly metadata?: Metadata
  readonly ruleSet?: RuleSet
}

export type Stored = Pick<StoredVersion, 'schema' | 'schemaType' | 'references' | 'metadata' | 'ruleSet'>

type Level = 'NONE' | `${'BACKWARD' | 'FORWARD' | 'FULL'}${'' | '_TRANSITIVE'}`

export interface RegistryResponses {
  registered: Registered
  schema: Stored
  version: StoredVersion
  versions: StoredVersion[]
  subjects: string[]
  numbers: number[]
  contextIds: { context: string; id: number }[]
  /** A subject's settings can be empty, unlike the global ones. */
  config: { compatibilityLevel?: Level }
  globalConfig: { compatibilityLevel: Level }
  changedLevel: { compatibility: string }
  /** Registries echo the settings, or only the name of the level. */
  changedConfig: object | string
  compatibility: {
    is_compatible: boolean
    messages?: string[]
    problems?: { message: string; rule?: string; path?: string }[]
  }
  clusterIds: { scope: { clusters: Record<string, string> } }
  kek: { kmsType: string; kmsKeyId: string }
  dek: { version: number; encryptedKeyMaterial: string; ts: number }
  personKey: { keyId: string; encryptedKeyMaterial: string }
  optionalPersonKey: RegistryResponses['personKey'] | { keyId?: never }
  personKeys: { topic: string; keys: { subject: string }[] }
  erasure: { destroyed: unknown[] }
}

const optionalString = v.exactOptional(v.string())
const strings = v.array(v.string())
const level = v.picklist([
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
])
const rules = v.exactOptional(v.array(v.record(v.string(), v.unknown())))
const registered = v.object({ id: v.number(), guid: optionalString })
const schema = v.object({
  schema: v.string(),
  // The caller reports an unsupported type.
  schemaType: v.exactOptional(v.custom<NonNullable<Stored['schemaType']>>((type) => typeof type === 'string')),
  references: v.exactOptional(v.array(v.object({ name: v.string(), subject: v.string(), version: v.number() }))),
  metadata: v.exactOptional(
    v.object({
      tags: v.exactOptional(v.record(v.string(), strings)),
      properties: v.exactOptional(v.record(v.string(), v.string())),
    }),
  ),
  ruleSet: v.exactOptional(v.object({ domainRules: rules, encodingRules: rules, migrationRules: rules })),
})
const version = v.object({ ...registered.entries, ...schema.entries, subject: v.string(), version: v.number() })
const personKey = v.object({ keyId: v.string(), encryptedKeyMaterial: v.string() })

export const responseSchemas: { readonly [Kind in keyof RegistryResponses]: ResponseSchema<RegistryResponses[Kind]> } =
  {
    registered,
    schema,
    version,
    versions: v.array(version),
    subjects: strings,
    numbers: v.array(v.number()),
    contextIds: v.array(v.object({ context: v.string(), id: v.number() })),
    config: v.object({ compatibilityLevel: v.exactOptional(level) }),
    globalConfig: v.object({ compatibilityLevel: level }),
    changedLevel: v.object({ compatibility: v.string() }),
    changedConfig: v.union([v.string(), v.pipe(v.record(v.string(), v.unknown()), v.minEntries(1))]),
    compatibility: v.object({
      is_compatible: v.boolean(),
      messages: v.exactOptional(strings),
      problems: v.exactOptional(v.array(v.object({ message: v.string(), rule: optionalString, path: optionalString }))),
    }),
    clusterIds: v.object({ scope: v.object({ clusters: v.record(v.string(), v.string()) }) }),
    kek: v.object({ kmsType: v.string(), kmsKeyId: v.string() }),
    dek: v.object({ version: v.number(), encryptedKeyMaterial: v.string(), ts: v.number() }),
    personKey,
    optionalPersonKey: v.union([personKey, v.strictObject({})]),
    personKeys: v.object({ topic: v.string(), keys: v.array(v.object({ subject: v.string() })) }),
    erasure: v.object({ destroyed: v.array(v.unknown()) }),
  }
