import { type Awaitable, after, type RegistryConnection, readFailureCause } from '@ottla/base'
import type { ConsumerRecord, RecordHeaders } from '@ottla/client'
import { originOf, quotesRecord } from '@ottla/client/dead-letter-headers'
import { CAPTURE_TIME_HEADER } from '@ottla/platform'
import {
  type DecodeResult,
  decodeValue,
  detectSchema,
  enabledRules,
  type FramedValue,
  headerName,
  type KnownSchema,
  MASKED,
  type Mask,
  type Masks,
  type RecordDecoder,
  type RegistryClient,
  type RuleError,
  type SchemaPayload,
  toFramedValue,
} from '@ottla/schema'
import { decodeSchemaless } from '@ottla/schema/schemaless'
import type { Format } from '../catalog/source.ts'
import { BadRecord, SqlError } from '../errors.ts'
import { withDatabaseTypes } from '../formats/database-types.ts'
import type { JsonFields } from '../formats/json-fields.ts'
import { typeOfSchema } from '../formats/schema-types.ts'
import { SCHEMA_TYPES } from '../formats/schemas.ts'
import { digestOf } from '../functions/distinct-sets.ts'
import { equalityKey } from '../functions/json.ts'
import { asText, stringOrBytes } from '../functions/text.ts'
import { Time } from '../functions/time.ts'
import { mentionsColumn, type Select, type Value } from '../language/syntax.ts'
import { ANY, type Field, type SqlType } from '../types/type.ts'
import { SchemaEvolution } from './schema-evolution.ts'

export type RawRecord = Pick<
  ConsumerRecord,
  'topic' | 'key' | 'value' | 'timestamp' | 'partition' | 'offset' | 'headers'
>

export interface MaskLookup {
  of(source: Parameters<Masks['of']>[0]): Awaitable<Mask>
}

type KeyOrValue = 'key' | 'value'

const UNMASK_HINT = 'It has tagged fields, so the details require --unmask'

export interface ReaderOptions {
  /** Tells the topic's own schemas from those that only a record names. */
  readonly registry?: Pick<RegistryClient, 'isVersionOf' | 'idsOf' | 'byId'>
  readonly sampleTopic?: RegistryConnection['sampleTopic']
  /** Fails instead of masking, because masks must not be written as data. */
  readonly refusesMasks?: boolean
  readonly keepsCiphertext?: boolean
  /** For state that identifies the rows of a table by the fields that their keys were written with. */
  readonly identifiesKeysByName?: boolean
  /** Receives the schema of each decoded key or value, and may throw. */
  readonly checkSchema?: ((known: KnownSchema) => void) | undefined
  /** Called before each key or value is decoded. Rejects once the user may no longer unmask. */
  readonly authorize?: () => Promise<void>
  /** null shows classified fields. */
  readonly masks: MaskLookup | null
  /** Called for each masked key or value. */
  readonly onMask?: ((topic: string, mask: Mask) => void) | undefined
}

interface PayloadContext {
  readonly topic: string
  readonly part: KeyOrValue
  readonly headers: RecordHeaders
  /** The declared format, if there is one. */
  readonly format?: Format | undefined
  /** If set, a reader that refuses masks applies one instead, and calls this. */
  readonly onMasked?: (() => void) | undefined
}

/** Reads keys and values: JSON, strings, bytes, and the formats of a schema registry. */
export class RecordReader {
  /** True if the query names `_headers` or `_size`. */
  readonly needsHeadersOrSize: boolean
  readonly select: Select | null
  readonly #decoder: RecordDecoder
  readonly #readsKeys: boolean
  readonly #options: ReaderOptions
  readonly #evolution: SchemaEvolution | undefined
  readonly #types = new Map<unknown, SqlType>()
  /** Holds only for the current synchronous run of records, during which no news of a tag can arrive. */
  readonly #unmaskedTopics: Record<KeyOrValue, string | null> = { key: null, value: null }
  /** Records without headers share one object. */
  #emptyHeaders: RecordHeaders | undefined

  /** Most queries do not use the keys, which then need no registry. Without `select`, only values are read. */
  constructor(decoder: RecordDecoder, select: Select | null, options: ReaderOptions) {
    this.#options = options
    this.select = select
    this.#decoder = decoder
    this.#evolution = options.registry && new SchemaEvolution(options.registry, select)
    this.needsHeadersOrSize = select !== null && mentionsColumn(select, ['_HEADERS', '_SIZE'])
    this.#readsKeys = select !== null && mentionsColumn(select, ['_KEY'])
  }

  /** See `SchemaEvolution.limitTo`. */
  limitTo(topic: string, columns: readonly Field[]): void {
    this.#evolution?.limitTo(`${topic}-value`, columns)
  }

  /** Decodes a value or, if `part` is 'key', the key of a declared source. */
  value(
    topic: string,
    bytes: Buffer,
    headers: RecordHeaders,
    part: KeyOrValue = 'value',
    format?: Format,
    onMasked?: () => void,
  ): Awaitable<Value> {
    if (this.#isPlain(topic, bytes, headers, part)) return plainValue(bytes)
    const payload = detectSchema(bytes, headers[headerName(part)])
    const source = { topic, part, headers, format, onMasked }
    return after(payload === null ? undefined : this.#decode(source, payload, false), (value) => {
      if (value !== undefined) return value
      return after(this.#maskOf(source, null), (mask) => (mask === null ? plainValue(bytes) : maskedPlain(bytes, mask)))
    })
  }

  /** Like `value`, except that a plain object may come with only the fields that `selected` reads. */
  fields(topic: string, bytes: Buffer, headers: RecordHeaders, selected?: JsonFields | null): Awaitable<Value> {
    const isPlain = selected != null && this.#isPlain(topic, bytes, headers, 'value')
    return (isPlain ? selected.read(bytes) : null) ?? this.value(topic, bytes, headers)
  }

  /** True if the bytes are known to have neither a schema nor a mask. */
  #isPlain(topic: string, bytes: Buffer, headers: RecordHeaders, part: KeyOrValue): boolean {
    const hasHeaders = headers !== this.#emptyHeaders && Object.keys(headers).length > 0
    if (!hasHeaders) this.#emptyHeaders = headers
    if (detectSchema(bytes, hasHeaders ? headers[headerName(part)] : undefined) !== null) return false
    if (!hasHeaders && this.#unmaskedTopics[part] === topic) return true
    const mask = this.#options.masks?.of({ topics: topicsOf({ topic, headers }), part, schema: null })
    if (mask instanceof Promise || mask?.isNeeded === true) return false
    if (this.#unmaskedTopics[part] === null) void Promise.resolve().then(() => (this.#unmaskedTopics[part] = null))
    this.#unmaskedTopics[part] = topic
    return true
  }

  /** True if a tag masks these bytes. If `bytes` is null, checks the tags of the topic. */
  isMasked(topic: string, bytes: Buffer | null, headers: RecordHeaders, part: KeyOrValue): Awaitable<boolean> {
    const source = { topic, part, headers }
    const payload = bytes && detectSchema(bytes, headers[headerName(part)])
    return after(payload === null ? undefined : this.#decode(source, payload, true), (value) =>
      after(this.#maskOf(source, value === undefined ? null : payload), (mask) => mask !== null),
    )
  }

  /** The full names of the tagged fields of a topic's values, or null without tags. Rejects if they are unknown. */
  async taggedFields(topic: string): Promise<readonly string[] | null> {
    return (await this.#maskOf({ topic, part: 'value', headers: {}, onMasked: () => {} }, null))?.fields ?? null
  }

  /** Rejects if the key is masked, because declaring a window would otherwise expose its last bytes. */
  async checkWindowedKey(topic: string, bytes: Buffer, headers: RecordHeaders, format: Format): Promise<void> {
    const { masks } = this.#options
    if (masks === null || !(await this.isMasked(topic, bytes, headers, 'key'))) return
    const payload = detectSchema(bytes, headers[headerName('key')])
    const { isNeeded } = await this.#ownMask(masks, { topic, part: 'key', headers, format }, payload)
    const message =
      'cannot read the window: the key has tagged fields, and its window is a part of it. To read it, add --unmask'
    throw isNeeded ? new SqlError(message) : new BadRecord(message)
  }

  /** Masks the dead-letter error headers of tagged records, because they can quote the record. */
  async maskedHeaders({ topic, key, value, headers }: RawRecord): Promise<RecordHeaders> {
    const all = Object.entries(headers)
    const quotes = ([name, values]: (typeof all)[number]): boolean =>
      [values].flat().some((value) => quotesRecord({ key: name, value }))
    if (!all.some(quotes)) return headers
    const isTagged =
      (await this.isMasked(topic, value, headers, 'value')) || (await this.isMasked(topic, key, headers, 'key'))
    if (!isTagged) return headers
    return Object.fromEntries(all.map((header) => (quotes(header) ? [header[0], Buffer.from(MASKED)] : header)))
  }

  /** The type of the schema of a value that was read. `ANY` if it has none. */
  async schemaType(bytes: Buffer, headers: RecordHeaders, part: 'key' | 'value' = 'value'): Promise<SqlType> {
    const payload = detectSchema(bytes, headers[headerName(part)])
    if (payload === null) return ANY
    const known = await this.#decoder.lookup(payload)
    if (known instanceof Error) return ANY
    try {
      const writerSchema = toFramedValue(payload, known)
      const schema = writerSchema.message ?? writerSchema.known
      if (!this.#types.has(schema)) this.#types.set(schema, typeOfSchema(writerSchema))
      return this.#types.get(schema)!
    } catch {
      // `value` succeeded, so the bytes only resemble the wire format, or the schema is too large to map.
      return ANY
    }
  }

  /** The key of an undeclared topic. null if the query does not use it. */
  key(topic: string, bytes: Buffer, headers: RecordHeaders): Awaitable<Value> {
    if (!this.#readsKeys) return null
    const payload = detectSchema(bytes, headers[headerName('key')])
    const source = { topic, part: 'key', headers } as const
    return after(payload === null ? undefined : this.#decode(source, payload, true), (value): Awaitable<Value> => {
      if (value !== undefined) return value === null ? null : asText(value)
      return after(this.#maskOf(source, null), (mask) =>
        mask === null ? stringOrBytes(bytes) : asText(maskedPlain(bytes, mask) ?? MASKED),
      )
    })
  }

  /** A digest of the decoded key, or null if it has no schema. It is never shown, so masks do not apply. */
  keyIdentity({ topic, key, headers }: RawRecord): Awaitable<string | null> {
    const payload = key && detectSchema(key, headers[headerName('key')])
    if (payload === null) return null
    const { sampleTopic } = this.#options
    const options = { topic, part: 'key', keepsCiphertext: true, mayBeBinary: true, sampleTopic, read } as const
    return after(this.#decoder.decode(payload, options), (result) => {
      if (result.kind === 'lookup-failed') throw this.#lookupFailure(result.error)
      if (result.kind !== 'decoded') return null
      const evolution = this.#options.identifiesKeysByName === true ? undefined : this.#evolution
      const identity = evolution?.identityOf(result.value as Value, `${topic}-key`, result.writer)
      return after(identity ?? (result.value as Value), (value) => digestOf(equalityKey(value)))
    })
  }

  /** null if no tag applies. */
  #maskOf(source: PayloadContext, payload: SchemaPayload | null): Awaitable<Mask | null> {
    const { topic, part } = source
    const { masks, onMask } = this.#options
    if (masks === null) return null
    return after(masks.of({ topics: topicsOf(source), part, schema: payload?.frame.schema ?? null }), (mask) => {
      if (!mask.isNeeded) return null
      const refusal = source.onMasked !== undefined && mask.problem === null ? null : this.#refusalOf(topic, mask)
      if (refusal === null) {
        source.onMasked?.()
        onMask?.(topic, mask)
        return mask
      }
      if (mask.isOutage) throw new SqlError(refusal)
      return this.#ownMask(masks, source, payload).then((ownMask) => {
        throw this.#refusalOf(topic, ownMask) === null ? new BadRecord(refusal) : new SqlError(refusal)
      })
    })
  }

  /** Any writer can name a foreign schema or origin, so only the topic's own tags may stop a query. */
  async #ownMask(masks: MaskLookup, source: PayloadContext, payload: SchemaPayload | null): Promise<Mask> {
    const isOwn = payload !== null && (await this.#ownSchema(source, payload)) !== null
    return await masks.of({ topics: [source.topic], part: source.part, schema: isOwn ? payload.frame.schema : null })
  }

  #refusalOf(topic: string, { isNeeded, problem }: Mask): string | null {
    if (problem !== null) return `cannot determine the tags of ${topic}, because ${problem}`
    if (!isNeeded || this.#options.refusesMasks !== true) return null
    return `${topic} may have tagged fields that the query uses, and the new topic would contain them without their tags. To allow that, add --unmask`
  }

  /** The schema that a record names, if it is a version of the topic's subject. */
  async #ownSchema({ topic, part, format }: PayloadContext, payload: SchemaPayload): Promise<KnownSchema | null> {
    const known = await this.#decoder.lookup(payload)
    if (known instanceof Error) return null
    const { registry } = this.#options
    const subject = `${topic}-${part}`
    if (registry === undefined || (await registry.isVersionOf(subject, known))) return known
    // With RecordNameStrategy, and in a topic of copied records, all valid records have schemas of other subjects.
    return usesSchemas(format) && (await registry.idsOf(subject)).length === 0 ? known : null
  }

  #lookupFailure(error: Error): SqlError {
    const message = `the record has a schema, but ${error.message}`
    if (readFailureCause(error) === 'record') return new BadRecord(message)
    return new SqlError(`${message}. Specify the registry with --registry URL`)
  }

  /** If the topic's own contract cannot be executed, no record is readable, and skipping would hide the reason. */
  async #ruleFailure(
    source: PayloadContext,
    payload: SchemaPayload,
    error: RuleError,
    message: string,
  ): Promise<SqlError> {
    if (readFailureCause(error) !== 'record') return new SqlError(message)
    if (error.code === 'FOREIGN_SCHEMA' && (await this.#ownSchema(source, payload)) !== null) {
      return new SqlError(message)
    }
    const own = this.#options.keepsCiphertext === false ? null : await this.#ownSchema(source, payload)
    if (enabledRules(own?.ruleSet, 'encodingRules').length === 0) return new BadRecord(message)
    return new SqlError(`the whole ${source.part} is encrypted, and only a "select" with --unmask decrypts it`)
  }

  /** Returns undefined if the bytes only look as if they had a schema. */
  #decode(source: PayloadContext, payload: SchemaPayload, mayBeBinary: boolean): Awaitable<Value | undefined> {
    const { topic, part } = source
    const { keepsCiphertext = true, authorize, sampleTopic } = this.#options
    const options = {
      topic,
      part,
      keepsCiphertext,
      mayBeBinary,
      skipsBadRecords: source.format !== undefined,
      expectsSchema: usesSchemas(source.format),
      sampleTopic,
      read,
    }
    const decoded = after(authorize?.(), () => this.#decoder.decodeEagerly(payload, options))
    return after(decoded, (result) => {
      if (result.kind === 'lookup-failed') throw this.#lookupFailure(result.error)
      if (result.kind === 'plain' && !result.schemaExists) return undefined
      return after(this.#maskOf(source, payload), (mask) => this.#masked(source, payload, mayBeBinary, result, mask))
    })
  }

  #masked(
    source: PayloadContext,
    payload: SchemaPayload,
    mayBeBinary: boolean,
    result: Exclude<DecodeResult<unknown>, { kind: 'lookup-failed' }>,
    mask: Mask | null,
  ): Awaitable<Value | undefined> {
    // The errors of decoders and rules may quote the record, so they are hidden wherever a mask applies.
    switch (result.kind) {
      case 'decoded': {
        this.#options.checkSchema?.(result.writer.known)
        const value = (mask === null ? result.value : mask.apply(result.value, result.writer)) as Value
        if (mayBeBinary) return value
        const { topic, part, format, headers } = source
        const typed = format === undefined ? withDatabaseTypes(value, result.writer.known) : value
        // A generated schema numbers its fields by position, so a number says nothing about a rename.
        if (this.#evolution === undefined || headers[CAPTURE_TIME_HEADER] !== undefined) return typed
        const subject = `${topic}-${part}`
        const evolved = this.#evolution.apply(typed, subject, result.writer, format !== undefined)
        if (part === 'value' || this.#options.identifiesKeysByName === true) return evolved
        return after(evolved, (key) => this.#evolution!.completeKey(key, subject, result.writer))
      }
      case 'plain':
        return mask === null ? undefined : MASKED
      case 'rule-failed':
        return this.#ruleFailure(
          source,
          payload,
          result.error,
          mask === null ? result.error.message : `the rule "${result.error.rule}" failed. ${UNMASK_HINT}`,
        ).then((error) => Promise.reject(error))
      case 'malformed':
        throw new BadRecord(
          `the record does not match its schema${mask === null ? `: ${result.error.message}` : `. ${UNMASK_HINT}`}`,
        )
    }
  }
}

/** The topic, and for a dead letter also its original topic. */
function topicsOf({ topic, headers }: Pick<PayloadContext, 'topic' | 'headers'>): string[] {
  const lastValues = []
  for (const key in headers) lastValues.push({ key, value: [headers[key]].flat().at(-1) ?? null })
  const origin = lastValues.length === 0 ? null : originOf(lastValues)
  return origin === null ? [topic] : [topic, origin]
}

function usesSchemas(format: Format | undefined): boolean {
  return format !== undefined && format in SCHEMA_TYPES
}

function read(writer: FramedValue): unknown {
  return decodeValue(writer, (kind, nanos) => new Time(kind, nanos))
}

function plainValue(bytes: Buffer): Value {
  const decoded = decodeSchemaless(bytes)
  if (decoded.kind === 'malformed') throw new BadRecord(`the record is ${decoded.reason}`)
  return decoded.kind === 'json'
    ? (decoded.value as Value)
    : decoded.kind === 'text'
      ? decoded.text
      : Buffer.from(bytes)
}

function maskedPlain(bytes: Buffer, mask: Mask): Value {
  try {
    return mask.apply(plainValue(bytes), null) as Value
  } catch {
    return MASKED
  }
}
