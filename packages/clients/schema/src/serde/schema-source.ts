/** Supplies ids and schemas to serdes. Cache hits are synchronous, because state stores cannot await. */
import type { RegistryConnection } from '@ottla/base'
import type { Contracts } from '../contract/contracts.ts'
import { loadMigration, type Migration } from '../contract/migration.ts'
import { type WriterVersion, writerVersion } from '../contract/writer-version.ts'
import { type Schema, SchemaError } from '../format.ts'
import type { SchemaName } from './frame.ts'
import { type KnownSchema, RegistryClient } from './registry-client.ts'
import type { SchemaTemplate } from './schema-template.ts'
import { schemaForSubject } from './subject-schema.ts'
import type { ProbeTarget } from './topic-probe.ts'

export interface OwnSchema extends KnownSchema {
  /** Set for a Standard Schema. `schema` is then only its form in a new subject. */
  readonly template?: SchemaTemplate | undefined
}

export interface SchemaSource {
  /** null in memory, where schemas have no rules. */
  readonly contracts: Contracts | null
  /** The rules and tags of a subject, for a writer that may not have an id yet. */
  rulesOf(subject: string, own: KnownSchema): SubjectRules | Promise<SubjectRules>
  /** null if a reader with the schema `own` needs no migration for the records of `writer`. */
  migration(subject: string, writer: KnownSchema, own: KnownSchema): Migration | null | Promise<Migration | null>
  /** The id with which a subject's records are written. With `register` false, the subject must have the schema. */
  idOf(subject: string, own: OwnSchema, register: boolean): WriterVersion | Promise<WriterVersion>
  /** The schema that a record of this subject names. */
  schema(name: SchemaName, subject: string, target: ProbeTarget): KnownSchema | Promise<KnownSchema>
  /** Caches the schemas of all versions of a subject. Returns undefined if that is done. */
  loadVersions(subject: string): Promise<void> | undefined
}

type SubjectRules = Partial<KnownSchema>

const sources = new WeakMap<RegistryConnection, SchemaSource>()

/** Ids are specific to a registry, so all serdes share one cache per connection. */
export function sourceOf(connection: RegistryConnection): SchemaSource {
  let source = sources.get(connection)
  if (source === undefined) {
    source = connection.isInMemory === true ? new MemorySource() : new RegistrySource(new RegistryClient(connection))
    sources.set(connection, source)
  }
  return source
}

const keyOf = (name: SchemaName): number | string => ('id' in name ? name.id : name.guid)

class RegistrySource implements SchemaSource {
  readonly contracts: Contracts
  readonly #client: RegistryClient
  readonly #migrations = new WeakMap<
    KnownSchema,
    Map<KnownSchema, Map<string, Migration | null | Promise<Migration | null>>>
  >()
  readonly #ids = new WeakMap<KnownSchema, Map<string, WriterVersion>>()
  readonly #fitted = new WeakMap<OwnSchema, Map<string, Promise<Schema>>>()
  readonly #schemas = new Map<number | string, KnownSchema>()
  readonly #loaded = new Set<string>()

  constructor(client: RegistryClient) {
    this.#client = client
    this.contracts = client.contracts
  }

  rulesOf(subject: string, own: KnownSchema): SubjectRules | Promise<SubjectRules> {
    return (
      this.#ids.get(own)?.get(subject)?.known ??
      this.#client
        .latestVersion(subject)
        .then((latest) => ({ ...own, metadata: latest?.metadata, ruleSet: latest?.ruleSet }))
    )
  }

  migration(subject: string, writer: KnownSchema, own: KnownSchema): Migration | null | Promise<Migration | null> {
    if (writer.schema.text === own.schema.text) return null
    if (!this.#migrations.has(own)) this.#migrations.set(own, new Map())
    const byWriter = this.#migrations.get(own)!
    if (!byWriter.has(writer)) byWriter.set(writer, new Map())
    const bySubject = byWriter.get(writer)!
    if (!bySubject.has(subject)) {
      const loading = this.#loadMigration(subject, writer, own)
      bySubject.set(subject, loading)
      loading.then(
        (found) => bySubject.set(subject, found),
        () => bySubject.delete(subject),
      )
    }
    return bySubject.get(subject) ?? null
  }

  idOf(subject: string, own: OwnSchema, register: boolean): WriterVersion | Promise<WriterVersion> {
    return this.#ids.get(own)?.get(subject) ?? this.#register(subject, own, register)
  }

  schema(name: SchemaName, subject: string, target: ProbeTarget): KnownSchema | Promise<KnownSchema> {
    return (
      this.#schemas.get(keyOf(name)) ??
      this.#load(name).catch(async (error: unknown) => {
        throw await this.#client.confirmMiss(await this.#client.lookupFailure(error, name, subject), subject, target)
      })
    )
  }

  loadVersions(subject: string): Promise<void> | undefined {
    return this.#loaded.has(subject) ? undefined : this.#loadVersions(subject)
  }

  async #register(subject: string, own: OwnSchema, register: boolean): Promise<WriterVersion> {
    const registered = await writerVersion(this.#client, subject, await this.#inSubject(subject, own), register)
    this.#ids.set(own, (this.#ids.get(own) ?? new Map<string, WriterVersion>()).set(subject, registered))
    return registered
  }

  /** Concurrent calls share a lookup, because a batch of records can wait for the same id. */
  async #inSubject(subject: string, own: OwnSchema): Promise<KnownSchema> {
    if (own.template === undefined) return own
    const bySubject = this.#fitted.get(own) ?? new Map<string, Promise<Schema>>()
    this.#fitted.set(own, bySubject)
    if (!bySubject.has(subject)) {
      const loading = schemaForSubject(this.#client, subject, own.template)
      bySubject.set(
        subject,
        loading.finally(() => bySubject.delete(subject)),
      )
    }
    return { schemaType: own.schemaType, schema: await bySubject.get(subject)! }
  }

  async #loadMigration(subject: string, writer: KnownSchema, own: OwnSchema): Promise<Migration | null> {
    return await loadMigration(this.#client, subject, writer, await this.#inSubject(subject, own))
  }

  async #load(name: SchemaName): Promise<KnownSchema> {
    const known = await this.#client.schema(name)
    this.#schemas.set(keyOf(name), known)
    return known
  }

  async #loadVersions(subject: string): Promise<void> {
    for (const id of await this.#client.idsOf(subject)) {
      // A version that cannot be used is an error only for a record that needs it.
      await this.#load({ id }).catch((error: unknown) => {
        if (!(error instanceof SchemaError) || error.retriable) throw error
      })
    }
    this.#loaded.add(subject)
  }
}

/** For tests. It has no subjects, and so checks no compatibility. */
class MemorySource implements SchemaSource {
  readonly contracts = null
  readonly #ids = new Map<string, WriterVersion>()
  readonly #schemas = new Map<number | string, KnownSchema>()

  idOf(_subject: string, own: KnownSchema): WriterVersion {
    const key = `${own.schemaType} ${own.schema.text}`
    const found = this.#ids.get(key)
    if (found !== undefined) return found
    const id = this.#ids.size + 1
    const registered = { id, guid: `00000000-0000-0000-0000-${id.toString(16).padStart(12, '0')}`, known: own }
    this.#ids.set(key, registered)
    this.#schemas.set(id, own).set(registered.guid, own)
    return registered
  }

  schema(name: SchemaName): KnownSchema {
    const known = this.#schemas.get(keyOf(name))
    if (known !== undefined) return known
    throw new SchemaError('REGISTRY_FAILED', `schema id ${keyOf(name)} does not exist in the in-memory registry`, 404)
  }

  loadVersions(): undefined {}

  rulesOf(): SubjectRules {
    return {}
  }

  migration(): null {
    return null
  }
}
