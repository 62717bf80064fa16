/** Format-independent serde logic: registry access, subject naming and schema id framing. */

import { after, type EncryptionObserver, type OptionRules, option, type RegistryConnection, recover } from '@ottla/base'
import { connectRegistry } from '@ottla/http-client'
import type { RuleContext } from '../contract/actions.ts'
import { enabledRules, hasSecrets, RuleError } from '../contract/rule-set.ts'
import { encryptedFields, isSensitive, redactError } from '../contract/secrets.ts'
import type { WriterVersion } from '../contract/writer-version.ts'
import { SchemaError } from '../format.ts'
import type { ProtobufSchema } from '../protobuf/protobuf.ts'
import { type FramedValue, type Headers, messageAt, toFramedValue } from './decode.ts'
import { encodeHeader, headerName, namedSchema, parseFrame, type RegisteredIds, withPrefix } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'
import { type OwnSchema, type SchemaSource, sourceOf } from './schema-source.ts'
import type { SchemaTemplate } from './schema-template.ts'

export interface SerdeOptions {
  /** The URL of a registry for this serde alone. Default: the `registry` of the client that uses the serde. */
  readonly registry?: string
  /** The subject in the registry. Default: `TOPIC-key` or `TOPIC-value`. */
  readonly subject?: string
  /**
   * If false, the subject must already have the schema. Default true. Streams always registers the subjects of its
   * internal topics.
   */
  readonly register?: boolean
  /**
   * Where a record carries its schema id. All clients understand `payload`, the default. Applications without a
   * registry can read the data with `header`. The internal topics of Streams always use `payload`.
   */
  readonly schemaIdLocation?: 'payload' | 'header'
}

/** Separate from `SerdeOptions`, because it changes the type of the values. */
export interface NumberOptions<IsExact extends boolean = boolean> {
  /**
   * Reads an integer beyond 2^53 as a bigint, and any other JSON number that a double cannot hold as a `Decimal`. By
   * default, such a number throws RangeError. With `false`, JSON rounds it as `JSON.parse` does.
   */
  readonly exactNumbers?: IsExact
}

export const SERDE_OPTIONS: OptionRules<SerdeOptions & NumberOptions> = {
  exactNumbers: option.boolean,
  registry: option.knownAs(option.url, 'url', 'schema.registry*'),
  subject: option.string,
  register: option.knownAs(option.boolean, 'auto.register*'),
  schemaIdLocation: option.oneOf('payload', 'header'),
}

/** The part of the client's `SerdeContext` that is needed here. */
export interface Context {
  readonly topic: string
  readonly part: 'key' | 'value'
  readonly registry?: RegistryConnection | undefined
  readonly isInternal?: boolean
  /** @internal */
  readonly encryption?: EncryptionObserver | undefined
  readonly headers?: Headers
  readonly addHeader?: (name: string, value: Buffer) => void
}

/**
 * A serde of the client. It reads values of the type `T`, and `send` takes `Input`. Its functions return promises only
 * if they must ask the registry, or if a validation is async.
 */
export interface SchemaSerde<T, Input = T> {
  /**
   * Encodes a value with the id of its schema. Fails with a TypeError or RangeError if the value does not fit the
   * schema, with SchemaError if the registry rejects the schema or cannot be reached, and with RuleError if a rule of
   * the subject rejects the value.
   */
  serialize(value: T, context: Context): Buffer | Promise<Buffer>
  /**
   * Decodes a value with the schema that wrote it. Fails with a TypeError, RangeError or SyntaxError if the bytes do
   * not fit, and with SchemaError if they name no schema or the registry does not give it. Its `retriable` says
   * whether a later attempt may work. It executes the read rules, and fails with RuleError if one rejects.
   */
  deserialize(bytes: Buffer, context: Context): T | Promise<T>
  /** Registers the schema, and caches all versions of its subject. */
  prepare(context: Context): Promise<void> | undefined
  /** Caches the schema that these bytes name. */
  prepareFor(bytes: Buffer, context: Context): Promise<void> | undefined
  /** @internal For a project file that points to a typed topic. */
  readonly definition: SchemaDefinition
  /** A type-level marker with no runtime value. */
  readonly '~input'?: (value: Input) => void
}

/** What a serde registers. Without a `subject`, the topic gives the name. */
export interface SchemaDefinition {
  readonly schemaType: string
  readonly text: string
  readonly subject: string | undefined
  /** Set for a Standard Schema, whose text then depends on the subject's versions. */
  readonly template?: SchemaTemplate | undefined
}

export interface Format extends OwnSchema {
  /** The path to the message, for Protobuf. */
  readonly indexes: readonly number[] | null
  readonly encode: (value: unknown, context: Context) => Buffer | Promise<Buffer>
  readonly decode: (framed: FramedValue) => unknown
}

export function createSerde<T, Input>(options: SerdeOptions, format: Format): SchemaSerde<T, Input> {
  const override = options.registry === undefined ? undefined : connectRegistry({ url: options.registry })
  const sourceFor = (context: Context): SchemaSource =>
    sourceOf(
      (context.registry?.isInMemory === true ? context.registry : override) ??
        context.registry ??
        throwNoRegistry(context),
    )
  const subjectOf = (context: Context): string => options.subject ?? defaultSubject(context)
  const idFor = (context: Context): WriterVersion | Promise<WriterVersion> => {
    const isInternalSubject = context.isInternal === true && options.subject === undefined
    return sourceFor(context).idOf(subjectOf(context), format, options.register !== false || isInternalSubject)
  }
  const bind = (context: Context): SerdeBinding => ({
    source: sourceFor(context),
    subject: subjectOf(context),
    format,
    context,
  })
  /** The error may quote a value. Only the registry knows whether that is a secret. */
  const throwRedacted = (error: unknown, context: Context): Promise<never> => {
    const hasRegistry = (override ?? context.registry) !== undefined
    const subjectRules = hasRegistry ? sourceFor(context).rulesOf(subjectOf(context), format) : {}
    if (!(subjectRules instanceof Promise)) throw redactError(error, subjectRules)
    return subjectRules.then((found) => Promise.reject(redactError(error, found) as Error))
  }
  return {
    definition: definitionOf(format, options),
    serialize: (value, context) =>
      after(
        recover(
          () => format.encode(value, context),
          (error) => throwRedacted(error, context),
        ),
        (plain) =>
          after(idFor(context), (id) =>
            after(hasRules(id.known) ? withRules(plain, id, bind(context)) : plain, (data) =>
              withId(data, id, context, options, format),
            ),
          ),
      ),
    deserialize(bytes, context) {
      const { part, headers } = context
      const payload = namedSchema(bytes, headers?.[headerName(part)])
      if (payload === null) {
        throw new SchemaError('WRONG_FORMAT', `the ${part} has no schema id, so it was produced without a schema`)
      }
      return after(sourceFor(context).schema(payload.frame.schema, subjectOf(context), context), (known) => {
        if (known.schemaType === format.schemaType) return read(toFramedValue(payload, known), bind(context)) as T
        throw new SchemaError(
          'WRONG_FORMAT',
          `the record's schema has type ${known.schemaType}, but ${format.schemaType} was expected`,
        )
      })
    },
    prepare: (context) =>
      after(idFor(context), (id) =>
        after(prepareRules(id, bind(context)), () => sourceFor(context).loadVersions(subjectOf(context))),
      ) as Promise<void> | undefined,
    prepareFor(bytes, context) {
      const frame = parseFrame(bytes)
      if (frame === null) return undefined
      const source = sourceFor(context)
      return after(source.schema(frame.schema, subjectOf(context), context), (known) =>
        source.contracts?.prepare(known, 'READ'),
      ) as Promise<void> | undefined
    },
  }
}

function definitionOf({ schemaType, schema, template }: Format, { subject }: SerdeOptions): SchemaDefinition {
  return { schemaType, text: schema.text, subject, template }
}

const MAX_CACHED_TOPICS = 1000
const subjectsByTopic = new Map<string, Readonly<Record<Context['part'], string>>>()

/** Cached, because every lookup with a newly built string would have to flatten and hash it. */
function defaultSubject({ topic, part }: Context): string {
  let subjects = subjectsByTopic.get(topic)
  if (subjects === undefined) {
    if (subjectsByTopic.size >= MAX_CACHED_TOPICS) subjectsByTopic.clear()
    subjects = { key: `${topic}-key`, value: `${topic}-value` }
    subjectsByTopic.set(topic, subjects)
  }
  return subjects[part]
}

function withId(data: Buffer, id: RegisteredIds, context: Context, options: SerdeOptions, { indexes }: Format): Buffer {
  const { isInternal, addHeader, part } = context
  if (options.schemaIdLocation !== 'header' || isInternal === true) return withPrefix(id, indexes, data)
  if (addHeader === undefined) {
    throw new SchemaError('INVALID_USAGE', 'record headers are not available here: use `schemaIdLocation: "payload"`')
  }
  addHeader(headerName(part), encodeHeader(id, indexes))
  return data
}

/** A serde bound to a subject and context. */
interface SerdeBinding {
  readonly source: SchemaSource
  readonly subject: string
  readonly format: Format
  readonly context: Context
}

function ruleContext({ subject, context: { topic, part, isInternal, registry } }: SerdeBinding): RuleContext {
  return { topic, part, isInternal, subject, sendDeadLetter: registry?.sendDeadLetter, dlqTopics: registry?.dlqTopics }
}

const hasRules = ({ ruleSet, foreignRules }: KnownSchema): boolean =>
  ruleSet !== undefined || (foreignRules?.length ?? 0) > 0

function withRules(data: Buffer, { known }: WriterVersion, binding: SerdeBinding): Buffer | Promise<Buffer> {
  const { source, format, context } = binding
  if (hasSecrets(known.ruleSet)) context.encryption?.encrypted(context, encryptedFields(known))
  const message = format.indexes && messageAt(known.schema as ProtobufSchema, format.indexes)
  return source.contracts!.write({ known, message, data }, ruleContext(binding))
}

/** Executes the read rules and the migrations, and decodes. */
function read(stored: FramedValue, binding: SerdeBinding): unknown {
  const { source, subject, format, context } = binding
  const { known } = stored
  const migration = context.isInternal === true ? null : source.migration(subject, known, format)
  if (migration === null && known.ruleSet === undefined && !isSensitive(known)) return format.decode(stored)
  const decode = (plain: FramedValue): unknown =>
    recover(
      () => format.decode(plain),
      (error) => {
        throw redactError(error, known)
      },
    )
  if (migration === null && known.ruleSet === undefined) return decode(stored)
  const rules = ruleContext(binding)
  const message = format.indexes && messageAt(format.schema as ProtobufSchema, format.indexes)
  return after(migration, (migrate) =>
    after(source.contracts!.read(stored, rules), (plain) => {
      // Unchanged data means that no rule has run, as for a schema of another subject.
      if (plain.data !== stored.data && hasSecrets(known.ruleSet)) {
        context.encryption?.decrypted(context, encryptedFields(known))
      }
      return migrate === null ? decode(plain) : migrate(plain, { known: format, message }, rules).then(decode)
    }),
  )
}

function prepareRules({ known }: WriterVersion, binding: SerdeBinding): Promise<void> | undefined {
  const { contracts } = binding.source
  const [migration] = binding.context.isInternal === true ? enabledRules(known.ruleSet, 'migrationRules') : []
  if (migration !== undefined) {
    throw new RuleError(
      'INVALID_RULE',
      String(migration['name']),
      'is a migration, but Streams state stores do not support asynchronous rules',
    )
  }
  return after(contracts?.prepare(known, 'WRITE', ruleContext(binding)), () => contracts?.prepare(known, 'READ')) as
    | Promise<void>
    | undefined
}

function throwNoRegistry({ topic, part }: Context): never {
  throw new SchemaError(
    'NO_REGISTRY',
    `the ${part}s of "${topic}" have a schema, but the client has no schema registry. Configure its URL: new Kafka({ brokers, registry: 'http://localhost:8081' })`,
  )
}
