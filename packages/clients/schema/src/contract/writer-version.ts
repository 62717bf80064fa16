/**
 * Chooses the version of a subject with which a writer sends. Readers execute the rules of that version, so it must
 * have the rules of the latest one. Otherwise an old version, or the same schema without its tags, would send plain
 * text.
 */
import { SchemaError } from '../format.ts'
import type { RegisteredIds } from '../serde/frame.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import { findRuleBypass, writeRuleNames } from './check.ts'
import { rejectRenamedFields } from './renamed-fields.ts'

export interface WriterVersion extends RegisteredIds {
  /** With the tags and rules that the registry has for the id. */
  readonly known: KnownSchema
}

function rejectRuleBypass(subject: string, writerSchema: KnownSchema, latest: KnownSchema | null): void {
  const bypass = latest === null ? null : findRuleBypass(writerSchema, latest)
  if (bypass === null) return
  throw new SchemaError(
    'RULE_FAILED',
    `the record was not written: unlike the latest version of ${subject}, its schema ${bypass}. Write with that version`,
  )
}

/** The schema of an id, for a writer. Rejects with SchemaError if its rules are not those of the subject. */
export async function schemaForWriter(client: RegistryClient, subject: string, id: number): Promise<KnownSchema> {
  const known = await client.byId(id, subject)
  rejectRuleBypass(subject, known, await client.latestContract(subject))
  await rejectRenamedFields(client, subject, known, 'encrypted')
  if (writeRuleNames(known).length === 0 || (await client.isVersionOf(subject, known))) return known
  throw new SchemaError(
    'FOREIGN_SCHEMA',
    `cannot write the record: schema ${id} has rules, but is not a version of subject ${subject}`,
  )
}

/** Without `autoRegister`, the schema must already be registered under the subject. Rejects with SchemaError. */
export async function writerVersion(
  client: RegistryClient,
  subject: string,
  writerSchema: KnownSchema,
  autoRegister: boolean,
): Promise<WriterVersion> {
  const version = await findOrRegister(client, subject, writerSchema, autoRegister)
  await rejectRenamedFields(client, subject, version.known, 'encrypted')
  return version
}

async function findOrRegister(
  client: RegistryClient,
  subject: string,
  writerSchema: KnownSchema,
  autoRegister: boolean,
): Promise<WriterVersion> {
  const latest = await client.latestContract(subject)
  if (autoRegister && latest !== null) {
    // A new registration would inherit the latest rules, which may be for another major version.
    const found = await client.find(subject, writerSchema)
    if (found !== null) {
      const known = await client.byId(found.id, subject)
      if (findRuleBypass(known, latest) === null) return { id: found.id, guid: found.guid, known }
    }
    // Once it is registered, it would be the latest version itself.
    rejectRuleBypass(subject, { ...latest, schemaType: writerSchema.schemaType, schema: writerSchema.schema }, latest)
  }
  const { id, guid } = await client.register(subject, writerSchema.schemaType, writerSchema.schema.text, autoRegister)
  const known = await client.byId(id, subject)
  rejectRuleBypass(subject, known, latest)
  return { id, guid, known }
}
