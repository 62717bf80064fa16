/** Where serdes get ids and schemas. What is cached is returned at once, because state stores cannot wait. */
import type { RegistryConnection } from '@ottla/base'
import { SchemaError } from '../format.ts'
import type { Registered, SchemaName } from './frame.ts'
import { type KnownSchema, RegistryClient } from './registry-client.ts'

export interface SchemaSource {
  /** The id with which a subject's records are written. With `register` false, the subject must have the schema. */
  idOf(subject: string, own: KnownSchema, register: boolean): Registered | Promise<Registered>
  schema(name: SchemaName): KnownSchema | Promise<KnownSchema>
  /** Caches the schemas of all versions of a subject. Returns undefined if that is done. */
  loadVersions(subject: string): Promise<void> | undefined
}

const sources = new WeakMap<RegistryConnection, SchemaSource>()

/** Ids mean something only in their registry. So each connection has its own cache, which all serdes share. */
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
  readonly #client: RegistryClient
  readonly #ids = new WeakMap<KnownSchema, Map<string, Registered>>()
  readonly #schemas = new Map<number | string, KnownSchema>()
  readonly #loaded = new Set<string>()

  constructor(client: RegistryClient) {
    this.#client = client
  }

  idOf(subject: string, own: KnownSchema, register: boolean): Registered | Promise<Registered> {
    return this.#ids.get(own)?.get(subject) ?? this.#register(subject, own, register)
  }

  schema(name: SchemaName): KnownSchema | Promise<KnownSchema> {
    return this.#schemas.get(keyOf(name)) ?? this.#load(name)
  }

  loadVersions(subject: string): Promise<void> | undefined {
    return this.#loaded.has(subject) ? undefined : this.#loadVersions(subject)
  }

  async #register(subject: string, own: KnownSchema, register: boolean): Promise<Registered> {
    const registered = await this.#client.register(subject, own.schemaType, own.schema.text, register)
    await this.#client.refuseRules(subject, registered.id)
    this.#ids.set(own, (this.#ids.get(own) ?? new Map<string, Registered>()).set(subject, registered))
    return registered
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
  readonly #ids = new Map<string, Registered>()
  readonly #schemas = new Map<number | string, KnownSchema>()

  idOf(_subject: string, own: KnownSchema): Registered {
    const key = `${own.schemaType} ${own.schema.text}`
    const found = this.#ids.get(key)
    if (found !== undefined) return found
    const id = this.#ids.size + 1
    const registered = { id, guid: `00000000-0000-0000-0000-${id.toString(16).padStart(12, '0')}` }
    this.#ids.set(key, registered)
    this.#schemas.set(id, own).set(registered.guid, own)
    return registered
  }

  schema(name: SchemaName): KnownSchema {
    const known = this.#schemas.get(keyOf(name))
    if (known !== undefined) return known
    throw new SchemaError(`the registry in memory has no schema with the id ${keyOf(name)}`, 404)
  }

  loadVersions(): undefined {}
}
