/** The responses of a Schema Registry. */
import type { ResponseSchema } from '@ottla/http-client'
import * as v from 'valibot'
import type { Metadata, RuleSet } from '../contract/rule-set.ts'
import type { RegisteredIds } from './frame.ts'

export interface Reference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** A subject version as the registry returns it. */
export interface StoredVersion extends RegisteredIds {
  readonly subject: string
  readonly version: number
  /** Default: AVRO. */
  readonly schemaType?: 'AVRO' | 'JSON' | 'PROTOBUF'
  readonly schema: string
  readonly references?: readonly Reference[]
  readonly metadata?: Metadata
  readonly ruleSet?: RuleSet
}

export type StoredSchema = Pick<StoredVersion, 'schema' | 'schemaType' | 'references' | 'metadata' | 'ruleSet'>

type Level = 'NONE' | `${'BACKWARD' | 'FORWARD' | 'FULL'}${'' | '_TRANSITIVE'}`

export interface RegistryResponses {
  registered: RegisteredIds
  schema: StoredSchema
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
const stringsSchema = v.array(v.string())
const levelSchema = v.picklist([
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
])
const rulesSchema = v.exactOptional(v.array(v.record(v.string(), v.unknown())))
const registeredIdsSchema = v.object({ id: v.number(), guid: optionalString })
const schema = v.object({
  schema: v.string(),
  // The caller reports an unsupported type.
  schemaType: v.exactOptional(v.custom<NonNullable<StoredSchema['schemaType']>>((type) => typeof type === 'string')),
  references: v.exactOptional(v.array(v.object({ name: v.string(), subject: v.string(), version: v.number() }))),
  metadata: v.exactOptional(
    v.object({
      tags: v.exactOptional(v.record(v.string(), stringsSchema)),
      properties: v.exactOptional(v.record(v.string(), v.string())),
    }),
  ),
  ruleSet: v.exactOptional(
    v.object({ domainRules: rulesSchema, encodingRules: rulesSchema, migrationRules: rulesSchema }),
  ),
})
const versionSchema = v.object({
  ...registeredIdsSchema.entries,
  ...schema.entries,
  subject: v.string(),
  version: v.number(),
})
const personKeySchema = v.object({ keyId: v.string(), encryptedKeyMaterial: v.string() })

export const responseSchemas: { readonly [Kind in keyof RegistryResponses]: ResponseSchema<RegistryResponses[Kind]> } =
  {
    registered: registeredIdsSchema,
    schema,
    version: versionSchema,
    versions: v.array(versionSchema),
    subjects: stringsSchema,
    numbers: v.array(v.number()),
    contextIds: v.array(v.object({ context: v.string(), id: v.number() })),
    config: v.object({ compatibilityLevel: v.exactOptional(levelSchema) }),
    globalConfig: v.object({ compatibilityLevel: levelSchema }),
    changedLevel: v.object({ compatibility: v.string() }),
    changedConfig: v.union([v.string(), v.pipe(v.record(v.string(), v.unknown()), v.minEntries(1))]),
    compatibility: v.object({
      is_compatible: v.boolean(),
      messages: v.exactOptional(stringsSchema),
      problems: v.exactOptional(v.array(v.object({ message: v.string(), rule: optionalString, path: optionalString }))),
    }),
    clusterIds: v.object({ scope: v.object({ clusters: v.record(v.string(), v.string()) }) }),
    kek: v.object({ kmsType: v.string(), kmsKeyId: v.string() }),
    dek: v.object({ version: v.number(), encryptedKeyMaterial: v.string(), ts: v.number() }),
    personKey: personKeySchema,
    optionalPersonKey: v.union([personKeySchema, v.strictObject({})]),
    personKeys: v.object({ topic: v.string(), keys: v.array(v.object({ subject: v.string() })) }),
    erasure: v.object({ destroyed: v.array(v.unknown()) }),
  }
