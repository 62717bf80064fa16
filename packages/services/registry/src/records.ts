/** The records of `_schemas`. Confluent's registry and Karapace read and write the same ones. */
import type { JsonObject } from '@ottla/schema'
import type { Mode, Settings, Version } from './entities.ts'

/** A record to append. A null value is a tombstone. */
export interface SchemaRecord {
  readonly key: JsonObject
  readonly value: JsonObject | null
}

/** Property order matters, because compaction compares keys as bytes. */
export const schemaKey = (subject: string, version: number): JsonObject => ({
  keytype: 'SCHEMA',
  subject,
  version,
  magic: 1,
})

export const schemaRecord = (stored: Omit<Version, 'guid' | 'timestamp'>): SchemaRecord => ({
  key: schemaKey(stored.subject, stored.version),
  value: {
    subject: stored.subject,
    version: stored.version,
    id: stored.id,
    ...(stored.schemaType === 'AVRO' ? {} : { schemaType: stored.schemaType }),
    ...(stored.references.length === 0 ? {} : { references: stored.references }),
    ...(stored.metadata === null ? {} : { metadata: stored.metadata }),
    ...(stored.ruleSet === null ? {} : { ruleSet: stored.ruleSet }),
    schema: stored.schema,
    deleted: stored.deleted,
  },
})

/** `subject` is null for the whole registry. */
const settingKey = (keytype: string, subject: string | null): JsonObject => ({
  keytype,
  ...(subject === null ? {} : { subject }),
  magic: 0,
})

export const configRecord = (subject: string | null, settings: Settings | null): SchemaRecord => ({
  key: settingKey('CONFIG', subject),
  value: settings === null ? null : { ...(subject === null ? {} : { subject }), ...settings },
})

export const modeRecord = (subject: string | null, mode: Mode | null): SchemaRecord => ({
  key: settingKey('MODE', subject),
  value: mode === null ? null : { ...(subject === null ? {} : { subject }), mode },
})

/** Deletes all versions up to `version`. */
export const deleteSubjectRecord = (subject: string, version: number | null): SchemaRecord => ({
  key: settingKey('DELETE_SUBJECT', subject),
  value: version === null ? null : { subject, version },
})

const PROOF_KEY_PATTERN = /^\{"keytype":"NOOP","subject":"(ottla\.[a-z]+\.)([\da-f]{64})","magic":0\}$/

/** The key of a proof between peers. Other registries ignore records of the type NOOP. */
export const proofKey = (kind: string, hash: string): string => JSON.stringify(settingKey('NOOP', kind + hash))

/** Empty if the key is not that of a proof. */
export const parseProofKey = (key: string): [kind?: string, hash?: string] =>
  (PROOF_KEY_PATTERN.exec(key)?.slice(1) ?? []) as [string?, string?]

export const contextRecord = (context: string): SchemaRecord => ({
  key: { keytype: 'CONTEXT', tenant: 'default', context, magic: 0 },
  value: { tenant: 'default', context },
})
