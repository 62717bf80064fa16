/** Reads and changes the subjects of a schema registry: of Ottla, or of Confluent. */
import type { CpuQuota } from '@ottla/base'
import type { RegistryResponses } from '@ottla/schema'
import {
  errorLocation,
  formats,
  generateTypeScript,
  hasContract,
  hasSecrets,
  lineDiff,
  RegistryClient,
  readableSchema,
  SchemaError,
  type StoredVersion,
  typeNameOf,
} from '@ottla/schema'
import { ApiError } from '../http/route.ts'
import type {
  SchemaChanges,
  SchemaLocation,
  SchemaProblem,
  SchemaReference,
  SchemaVerdict,
  SchemaVersion,
  SubjectPage,
  SubjectRow,
} from '../schema-types.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'
import { REGISTRY_TIMEOUT_MS } from './timeout.ts'

export interface NewSchema {
  readonly schemaType: string
  readonly schema: string
  readonly references: readonly SchemaReference[]
}

const HTTP_NOT_FOUND = 404
const HTTP_UNPROCESSABLE = 422
/** Parsing blocks the event loop that all users of the console share. */
const MAX_LOCATED_CHARS = 100_000

/** Create one per request, because it caches parsed schemas. All methods may reject with SchemaError. */
export class Subjects {
  readonly #registry: RegistryClient
  readonly #hasTopic: (name: string) => boolean
  readonly #cpu: CpuQuota

  constructor(address: ServiceAddress, hasTopic: (name: string) => boolean, cpu: CpuQuota) {
    this.#registry = new RegistryClient(registryConnection(address, REGISTRY_TIMEOUT_MS))
    this.#hasTopic = hasTopic
    this.#cpu = cpu
  }

  async list(): Promise<SubjectRow[]> {
    const newest = await this.#registry.request('versions', 'GET', '/schemas?latestOnly=true')
    return newest.map((version) => this.#row(version)).sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  async defaultLevel(): Promise<string> {
    return (await this.#registry.request('globalConfig', 'GET', '/config')).compatibilityLevel
  }

  async page(subject: string): Promise<Omit<SubjectPage, 'mayChange'>> {
    const [newest, versions, own, defaultLevel] = await Promise.all([
      this.#fetchVersion(subject, 'latest'),
      this.#versions(subject),
      this.#find('config', 'GET', `/config/${encodeURIComponent(subject)}`),
      this.defaultLevel(),
    ])
    return { subject: this.#row(newest), versions, ownLevel: own?.compatibilityLevel ?? null, defaultLevel }
  }

  /** `requested` is a number or `latest`. */
  async version(subject: string, requested: string): Promise<SchemaVersion> {
    return versionOf(await this.#fetchVersion(subject, requested))
  }

  /** Resolves to null if the registry has no such subject. */
  async newest(subject: string): Promise<SchemaVersion | null> {
    const stored = await this.#find('version', 'GET', `${pathOf(subject)}/versions/latest`)
    return stored === null ? null : versionOf(stored)
  }

  async typeScript(subject: string, version: string): Promise<string> {
    const { schema } = await this.#registry.byVersion(subject, version)
    return await this.#cpu.run(() => generateTypeScript(schema, typeNameOf(subject)))
  }

  /** Without `from`, it takes the version before `to`. The first version is compared with itself. */
  async changes(subject: string, from: string | null, to: string): Promise<SchemaChanges> {
    const now = await this.version(subject, to)
    const before = from ?? (await this.#versions(subject)).findLast((version) => version < now.version) ?? now.version
    const old = await this.version(subject, String(before))
    const [backward, forward] = await Promise.all([
      this.#incompatibilities(subject, now, old),
      this.#incompatibilities(subject, old, now),
    ])
    const lines = await this.#cpu.run(() => lineDiff(old.text, now.text))
    return { from: old.version, to: now.version, lines, backward, forward }
  }

  /** Delegates to the registry, so that the result matches an actual registration. */
  async check(subject: string, schema: NewSchema): Promise<SchemaVerdict> {
    try {
      const same = await this.#find('version', 'POST', pathOf(subject), schema)
      if (same !== null) return { mistake: null, problems: [], sameAs: same.version }
      const path = `/compatibility${pathOf(subject)}/versions?verbose=true&problems=true`
      const response = await this.#registry.request('compatibility', 'POST', path, schema)
      const messages = response.is_compatible ? [] : (response.messages ?? ['the registry gave no reason'])
      const problems = response.problems?.map((problem) => ({ rule: null, path: null, ...problem }))
      return { mistake: null, problems: problems ?? messages.map(parseProblem), sameAs: null }
    } catch (error) {
      if (!(error instanceof SchemaError) || error.status !== HTTP_UNPROCESSABLE) throw error
      const location = await this.#locateError(schema)
      return { mistake: error.reason, problems: [], sameAs: null, ...(location !== null && { location }) }
    }
  }

  /** The registry's API reports no positions, so a rejected schema is parsed again here. */
  async #locateError({ schemaType, schema, references }: NewSchema): Promise<SchemaLocation | null> {
    if (!Object.hasOwn(formats, schemaType)) return null
    try {
      const referenced = await this.#registry.referencedSchemas(references)
      const length = referenced.reduce((total, other) => total + other.schema.length, schema.length)
      if (length <= MAX_LOCATED_CHARS) await this.#cpu.run(() => formats[schemaType]!.parse(schema, referenced))
      return null
    } catch (error) {
      return error instanceof SchemaError ? errorLocation(error) : null
    }
  }

  async register(subject: string, schema: NewSchema): Promise<void> {
    await this.#registry.request('registered', 'POST', `${pathOf(subject)}/versions`, schema)
  }

  /** With null, the subject gets the level of the registry. Its other settings stay. */
  async setLevel(subject: string, level: string | null): Promise<void> {
    const path = `/config/${encodeURIComponent(subject)}`
    if (level !== null) {
      await this.#registry.request('changedLevel', 'PUT', path, { compatibility: level })
      return
    }
    const { compatibilityLevel, ...others } = (await this.#find('config', 'GET', path)) ?? {}
    if (compatibilityLevel === undefined) return
    // A registry can only delete all settings of a subject.
    await this.#registry.request('changedConfig', 'DELETE', path)
    if (Object.keys(others).length > 0) await this.#registry.request('changedConfig', 'PUT', path, others)
  }

  async hasContract(subject: string): Promise<boolean> {
    return await hasContract(this.#registry, subject)
  }

  async isEncrypted(subject: string): Promise<boolean> {
    return hasSecrets((await this.#find('version', 'GET', `${pathOf(subject)}/versions/latest`))?.ruleSet)
  }

  async delete(subject: string): Promise<void> {
    await this.#registry.request('numbers', 'DELETE', pathOf(subject))
  }

  async #incompatibilities(
    subject: string,
    reader: SchemaVersion,
    writer: SchemaVersion,
  ): Promise<readonly SchemaProblem[]> {
    if (reader.type !== writer.type) return [parseProblem(`schema type ${reader.type} cannot read ${writer.type} data`)]
    const parsed = async ({ version }: SchemaVersion) => (await this.#registry.byVersion(subject, version)).schema
    const [readerSchema, writerSchema] = [await parsed(reader), await parsed(writer)]
    return await this.#cpu.run(() => readerSchema.problemsReading(writerSchema))
  }

  async #fetchVersion(subject: string, version: string): Promise<StoredVersion> {
    return await this.#registry.request('version', 'GET', `${pathOf(subject)}/versions/${encodeURIComponent(version)}`)
  }

  async #versions(subject: string): Promise<number[]> {
    return await this.#registry.request('numbers', 'GET', `${pathOf(subject)}/versions`)
  }

  /** Resolves to null if the registry does not have it. */
  async #find<Kind extends keyof RegistryResponses>(
    expected: Kind,
    method: string,
    path: string,
    body?: object,
  ): Promise<RegistryResponses[Kind] | null> {
    try {
      return await this.#registry.request(expected, method, path, body)
    } catch (error) {
      if (error instanceof SchemaError && error.status === HTTP_NOT_FOUND) return null
      throw error
    }
  }

  #row({ subject, schemaType = 'AVRO', version, id, metadata }: StoredVersion): SubjectRow {
    const topic = /^(.+)-(?:key|value)$/.exec(subject)?.[1]
    return {
      name: subject,
      type: schemaType,
      version,
      id,
      topic: topic !== undefined && this.#hasTopic(topic) ? topic : null,
      isEnforced: (metadata?.properties?.['ottla.enforce'] ?? 'off') !== 'off',
    }
  }
}

export function asApiError(error: unknown): unknown {
  if (!(error instanceof SchemaError)) return error
  if (error.retriable) {
    return new ApiError(502, error.status === null ? 'REGISTRY_UNREACHABLE' : 'UNAVAILABLE', error.message)
  }
  if (error.status === HTTP_NOT_FOUND) return new ApiError(404, 'NOT_FOUND', error.reason)
  if (error.status !== 401) return new ApiError(400, 'REGISTRY_REFUSES', error.reason)
  return new ApiError(
    502,
    'REGISTRY_REFUSES',
    `${error.message}. Add a user name and password to its URL in OTTLA_REGISTRY`,
  )
}

function versionOf({ version, id, schemaType: type = 'AVRO', schema, references = [] }: StoredVersion): SchemaVersion {
  return { version, id, type, text: readableSchema(type, schema), references }
}

function pathOf(subject: string): string {
  return `/subjects/${encodeURIComponent(subject)}`
}

function parseProblem(message: string): SchemaProblem {
  return { message, rule: null, path: null }
}
