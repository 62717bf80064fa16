/** Registers schemas and gets them, each only once. */

import { connectRegistry, type RegistryConnection } from '@ottla/base'
import { type Schema, SchemaError } from '../format.ts'
import { formats } from '../formats.ts'
import type { Registered, SchemaName } from './frame.ts'
import { refuseRules, type WithRules, writeRulesOf } from './rules.ts'

interface Reference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** A version of a subject, as a registry responds. */
export interface StoredVersion {
  readonly subject: string
  readonly version: number
  readonly id: number
  /** Default: AVRO. */
  readonly schemaType?: 'AVRO' | 'JSON' | 'PROTOBUF'
  readonly schema: string
  readonly references?: readonly Reference[]
  readonly metadata?: { readonly properties?: Readonly<Record<string, string>> }
}

type Stored = Pick<StoredVersion, 'schema' | 'schemaType' | 'references'> & WithRules

export interface KnownSchema {
  readonly schemaType: string
  readonly schema: Schema
  /** The names of the rules that a writer would have to execute, also those of references. */
  readonly writeRules?: readonly string[]
}

export class RegistryClient {
  readonly #connection: RegistryConnection
  readonly #answers = new Map<string, Promise<unknown>>()

  /** A URL may contain a name and a password: `https://name:password@host`. `timeoutMs` limits a request to it. */
  constructor(registry: string | RegistryConnection, timeoutMs?: number) {
    const timeout = timeoutMs === undefined ? {} : { requestTimeoutMs: timeoutMs }
    this.#connection = typeof registry === 'string' ? connectRegistry({ url: registry, ...timeout }) : registry
  }

  /** Registers a schema if the subject does not have it yet. With `isNew` false, it must be there already. */
  async register(subject: string, schemaType: string, schema: string, isNew: boolean): Promise<Registered> {
    const path = `/subjects/${encodeURIComponent(subject)}${isNew ? '/versions' : ''}`
    return await this.#once(`${path} ${schema}`, () => this.call<Registered>('POST', path, { schemaType, schema }))
  }

  /**
   * Call it before writing with this id. Throws SchemaError if its schema has rules. Those of the subject's latest
   * version count too, because an older version may have the same schema without them.
   */
  async refuseRules(subject: string, id: number): Promise<void> {
    const latest = `/subjects/${encodeURIComponent(subject)}/versions/latest`
    const noVersion = (error: unknown): string[] => {
      if (error instanceof SchemaError && error.status === 404) return []
      throw error
    }
    await this.#once(`rules ${id} ${subject}`, async () => {
      // Each context counts its ids itself.
      const context = subject.startsWith(':.') ? `?subject=${encodeURIComponent(subject)}` : ''
      refuseRules((await this.#schema(`/schemas/ids/${id}${context}`)).writeRules)
      refuseRules(await this.call<Stored>('GET', latest).then(writeRulesOf, noVersion))
    })
  }

  /** The id of the latest version of a subject, as it was at the first call. */
  async latestId(subject: string): Promise<number> {
    const path = `/subjects/${encodeURIComponent(subject)}/versions/latest`
    return (await this.#once(path, () => this.call<Registered>('GET', path))).id
  }

  /** The ids of all versions of a subject, also of the deleted ones. */
  async idsOf(subject: string): Promise<number[]> {
    const path = `/subjects/${encodeURIComponent(subject)}/versions`
    return await this.#once(`ids ${path}`, async () => {
      const ids: number[] = []
      for (const version of await this.call<number[]>('GET', `${path}?deleted=true`))
        ids.push((await this.call<StoredVersion>('GET', `${path}/${version}?deleted=true`)).id)
      return ids
    })
  }

  async byId(id: number): Promise<KnownSchema> {
    return await this.#schema(`/schemas/ids/${id}`)
  }

  /** `version` is a number or `latest`. */
  async byVersion(subject: string, version: number | string): Promise<KnownSchema> {
    return await this.#schema(`/subjects/${encodeURIComponent(subject)}/versions/${encodeURIComponent(version)}`)
  }

  /** Finds the schema that a record names. */
  async schema(name: SchemaName): Promise<KnownSchema> {
    return 'id' in name ? await this.byId(name.id) : await this.#schema(`/schemas/guids/${name.guid}`)
  }

  /** Throws SchemaError if the registry does not answer or refuses. */
  async call<T>(method: string, path: string, body?: unknown): Promise<T> {
    const { url } = this.#connection
    const sent = body === undefined ? undefined : JSON.stringify(body)
    const { status, body: text } = await this.#connection.request(method, path, sent).catch((error: unknown) => {
      const { cause } = error as { readonly cause?: { readonly code?: string } }
      throw new SchemaError(
        `the schema registry at ${url} does not respond (${cause?.code ?? String(error)})`,
        null,
        true,
      )
    })
    if (status >= 200 && status < 300) return JSON.parse(text) as T
    throw new SchemaError(
      `the schema registry at ${url} refuses: ${reasonOf(text)} (${status})`,
      status,
      status >= 500 || status === 408 || status === 429,
      reasonOf(text),
    )
  }

  async #schema(path: string): Promise<KnownSchema> {
    // Other functions keep the response for the same path as it is.
    return await this.#once(`parsed ${path}`, async () => {
      const stored = await this.call<Stored>('GET', path)
      const { schema, schemaType = 'AVRO', references = [] } = stored
      const format = formats[schemaType]
      if (format === undefined) throw new SchemaError(`schemas of the type ${schemaType} are not supported`)
      const needed = new Map<string, Stored>()
      await this.#collect(references, needed)
      const writeRules = [...new Set([stored, ...needed.values()].flatMap(writeRulesOf))]
      const named = Array.from(needed, ([name, one]) => ({ name, schema: one.schema }))
      return { schemaType, schema: format.parse(schema, named, true), writeRules }
    })
  }

  async #collect(references: readonly Reference[], into: Map<string, Stored>): Promise<void> {
    for (const { name, subject, version } of references) {
      if (into.has(name)) continue
      const path = `/subjects/${encodeURIComponent(subject)}/versions/${version}?deleted=true`
      const found = await this.#once(path, () => this.call<Stored>('GET', path))
      await this.#collect(found.references ?? [], into)
      into.set(name, found)
    }
  }

  /** A failure is not kept, so the next call tries again. */
  #once<T>(key: string, ask: () => Promise<T>): Promise<T> {
    const known = this.#answers.get(key) as Promise<T> | undefined
    if (known !== undefined) return known
    const response = ask()
    this.#answers.set(key, response)
    response.catch(() => this.#answers.delete(key))
    return response
  }
}

function reasonOf(text: string): string {
  try {
    return (JSON.parse(text) as { readonly message: string }).message
  } catch {
    return text.slice(0, 200)
  }
}
