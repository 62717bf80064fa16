/** Serializes keys and values from the JSON of a request. */
import { hash } from 'node:crypto'
import { stringifyJson } from '@ottla/base'
import {
  bytesToSend,
  encodeJsonText,
  formats,
  fromAvroJson,
  isObject,
  type KnownSchema,
  type RegistryClient,
  type Schema,
  SchemaError,
  schemaForWriter,
  withBudget,
  writerVersion,
} from '@ottla/schema'
import type { Caller } from '@ottla/service-kit'
import { GatewayError } from '../errors.ts'
import { cachedLookup } from './cached-lookup.ts'
import { type Format, type KeyOrValue, reasonOf } from './to-json.ts'

const MAX_SCHEMA_LENGTH = 256 * 1024

/** A writer schema, resolved for a subject. */
export interface Writer {
  readonly subject: string
  readonly id: number
  readonly known: KnownSchema
}

/** Without `text`, `id` or `version`, selects the latest version. */
export interface SchemaChoice {
  readonly subject: string
  /** The registry's schema type. Required only with `text`. */
  readonly type?: string | undefined
  readonly text?: string | undefined
  readonly id?: number | undefined
  readonly version?: number | undefined
}

/** Registers a `text` that is new. Rejects with GatewayError 42205, or with SchemaError. */
export async function resolveWriter(caller: Caller, choice: SchemaChoice): Promise<Writer> {
  const { subject, type, text, id, version } = choice
  const registry = requireRegistry(caller)
  const cacheKey = `${id} ${version} ${JSON.stringify(subject)} ${text && hash('sha256', type + text)}`
  const writer = await cachedLookup(caller, cacheKey, async (): Promise<Writer> => {
    if (text !== undefined) {
      const own = { schemaType: type!, schema: parseSchemaText(type!, text) }
      return { ...(await writerVersion(registry, subject, own, true)), subject }
    }
    const path = `/subjects/${encodeURIComponent(subject)}/versions/${version ?? 'latest'}`
    const found = id ?? (await registry.request('registered', 'GET', path)).id
    const known = await schemaForWriter(registry, subject, found)
    // Otherwise a caller could avoid the compatibility rules of the subject.
    if (id !== undefined && (await registry.find(subject, known)) === null) {
      throw wrongSchemaError(`${id} is not a version of subject ${subject}`)
    }
    return { subject, id: found, known }
  })
  const actual = writer.known.schemaType
  if (type !== undefined && type !== actual) throw wrongSchemaError(`${writer.id} has type ${actual}, not ${type}`)
  return writer
}

/** Throws GatewayError or SchemaError. */
export function parseSchemaText(type: string, text: string): Schema {
  if (text.length > MAX_SCHEMA_LENGTH) throw wrongSchemaError(`exceeds ${MAX_SCHEMA_LENGTH} characters`)
  return withBudget('parsing the schema', () => formats[type]!.parse(text, []))
}

export async function resolveVersion(caller: Caller, { subject, id, known }: Writer): Promise<number | undefined> {
  return (await cachedLookup(caller, `version ${id} ${subject}`, () => requireRegistry(caller).find(subject, known)))
    ?.version
}

/** The latest version of the subject `TOPIC-PART`. null if there is none. */
export async function writerOfTopic(caller: Caller, topic: string, part: KeyOrValue): Promise<Writer | null> {
  if (caller.registry === null) return null
  return await resolveWriter(caller, { subject: `${topic}-${part}` }).catch((error: unknown) => {
    if (error instanceof SchemaError && error.status === 404) return null
    throw error
  })
}

/**
 * Encodes a value and executes the rules for writers. With `isAvroJson`, Avro's bytes may be strings, as in its own
 * JSON encoding. Rejects with GatewayError 42203 if the value does not fit, or with SchemaError.
 */
export async function encodeWith(
  caller: Caller,
  { subject, id, known }: Writer,
  value: unknown,
  {
    topic,
    part,
    isAvroJson = false,
  }: { readonly topic: string; readonly part: KeyOrValue; readonly isAvroJson?: boolean },
): Promise<Buffer> {
  let unsent: ReturnType<typeof encodeJsonText>
  try {
    unsent = await caller.cpu.run(() =>
      encodeJsonText(stringifyJson(isAvroJson ? fromAvroJson(known.schema, value) : value), id, known),
    )
  } catch (error) {
    throw new GatewayError(42_203, `The ${part} does not match schema ${id}: ${reasonOf(error)}`)
  }
  return await caller.cpu.run(() => bytesToSend(requireRegistry(caller), unsent, { topic, part, subject }))
}

/** The inverse of `partJson` for a key or value without a schema. `name` appears in errors. Throws GatewayError. */
export function plainBytes(value: unknown, format: Format, name: string): Buffer {
  if (format === 'json') return jsonBytes(value)
  if (isBase64Object(value)) return base64Bytes(value.base64, name)
  if (typeof value === 'string' && format !== 'binary') {
    // A lone surrogate would be encoded as U+FFFD, so distinct keys could collide.
    if (!value.isWellFormed()) throw new GatewayError(42_203, `${name} contains an unpaired surrogate`)
    return Buffer.from(value)
  }
  if (format === 'auto') return jsonBytes(value)
  throw new GatewayError(
    42_203,
    `${name} must be ${format === 'string' ? 'a string or ' : ''}an object such as {"base64":"AP8="}`,
  )
}

export function isBase64Object(value: unknown): value is { readonly base64: unknown } {
  return isObject(value) && 'base64' in value && Object.keys(value).length === 1
}

export function jsonBytes(value: unknown): Buffer {
  try {
    return Buffer.from(stringifyJson(value))
  } catch (error) {
    throw new GatewayError(42_203, `The value cannot be serialized as JSON: ${reasonOf(error)}`)
  }
}

/** Strict, because Node silently skips invalid base64 characters. Throws GatewayError 400. */
export function base64Bytes(value: unknown, name: string): Buffer {
  if (typeof value === 'string' && /^[A-Za-z0-9+/]*={0,2}$/.test(value) && value.length % 4 === 0) {
    return Buffer.from(value, 'base64')
  }
  throw new GatewayError(400, `${name} must be base64. For JSON, use another format`)
}

export function requireRegistry({ registry }: Caller): RegistryClient {
  if (registry !== null) return registry
  throw new GatewayError(501, 'This gateway has no schema registry configured. Start it with --registry URL')
}

function wrongSchemaError(what: string): GatewayError {
  return new GatewayError(42_205, `The schema ${what}`)
}
