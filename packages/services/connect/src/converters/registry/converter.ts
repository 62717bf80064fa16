/** The base of Confluent's converters, whose records refer to a schema in the registry by id. */
import { type RegistryConnection, readFailureCause } from '@ottla/base'
import type { ConsumerRecord } from '@ottla/client'
import type { SchemaReference } from '@ottla/platform'
import {
  encodePrefix,
  type FramedValue,
  formats,
  headerName,
  isSensitive,
  type KnownSchema,
  loadMigration,
  type MaskSource,
  Masks,
  type Migration,
  messageAt,
  namedSchema,
  type ProtobufSchema,
  RegistryClient,
  type RuleContext,
  RuleError,
  recordNameOf,
  redactError,
  rejectRenamedFields,
  SchemaError,
  schemaForWriter,
  throttleRules,
  toFramedValue,
  writerVersion,
} from '@ottla/schema'
import { type Data, NULL_DATA, type Schema } from '../../data/schema.ts'
import { ConfigError, DataError, RetriableError, RuleFailedError } from '../../errors.ts'
import type { Converter } from '../converter.ts'
import { allowMigrations } from './allow-migrations.ts'
import { type RegistryConfig, registryUrls, subjectOf, usesTopicSubject } from './config.ts'

/** Avro, JSON Schema or Protobuf. */
export interface Format {
  /** The registry's name for the format. */
  readonly schemaType: string
  /** Generates the schema text to register. */
  readonly textOf: (schema: Schema) => string
  /**
   * Returns an encoder for values of `schema` under the registered schema `known`. `indexes` locates a Protobuf
   * message.
   */
  readonly writer: (schema: Schema, known: KnownSchema) => Writer
  /** Returns a decoder for all values with the same schema as `first`. */
  readonly reader: (first: FramedValue) => (value: FramedValue) => Data
}

interface Writer {
  readonly indexes: readonly number[] | null
  readonly encode: (value: unknown) => Buffer
}

type Write = (value: unknown) => Buffer | Promise<Buffer>

const INCOMPATIBLE_SCHEMA_ADVICE =
  "To allow the change, set the subject's compatibility to NONE, and restart the connector. A table capture sets it itself if its registry user has ALTER_CONFIGS on the topic"

export class RegistryConverter implements Converter {
  hasSecrets = false
  sendDeadLetter: Converter['sendDeadLetter'] = undefined
  sampleTopic: Converter['sampleTopic'] = undefined
  readonly #format: Format
  readonly #config: RegistryConfig
  readonly #part: 'key' | 'value'
  #client: RegistryClient
  #masks: Masks | undefined
  /** The schema of the last record that was read, for subjects that are not named after the topic. */
  #lastSchema: MaskSource['schema'] = null
  /** Keyed by schema and topic. */
  #writers = new WeakMap<Schema, Map<string, Write>>()
  /** By topic: the last result of `loadContract`. */
  readonly #contracts = new Map<string, string>()
  /** Keyed by registry schema, or by Protobuf message. */
  readonly #readers = new WeakMap<object, (value: FramedValue) => Data>()
  /** Keyed by writer schema and subject. */
  readonly #migrations = new WeakMap<KnownSchema, Map<string, Migration | null>>()

  constructor(format: Format, config: RegistryConfig, part: 'key' | 'value') {
    this.#format = format
    this.#config = config
    this.#part = part
    this.#client = new RegistryClient(registryUrls(config).join())
  }

  useRegistry(connection: RegistryConnection): void {
    this.#client = new RegistryClient(connection)
  }

  async isMasked(topic: string): Promise<boolean> {
    this.#masks ??= new Masks(this.#client, () => performance.now())
    return (await this.#masks.of({ topics: [topic], part: this.#part, schema: this.#lastSchema })).isNeeded
  }

  async allowMigrations(topic: string): Promise<void> {
    if (usesTopicSubject(this.#config, this.#part)) await allowMigrations(this.#client, `${topic}-${this.#part}`)
  }

  async loadContract(topic: string): Promise<string> {
    if (!usesTopicSubject(this.#config, this.#part)) return ''
    const latest = await this.#withRegistry((client) => client.latestVersion(`${topic}-${this.#part}`))
    const contract = latest?.ruleSet ? String(latest.id) : ''
    if (contract !== (this.#contracts.get(topic) ?? contract)) {
      this.#client = new RegistryClient(registryUrls(this.#config).join())
      this.#writers = new WeakMap()
    }
    this.#contracts.set(topic, contract)
    return contract
  }

  async referenceTo(topic: string, schema: Schema): Promise<SchemaReference> {
    const subject = subjectOf(this.#config, this.#part, topic, schema)
    return { id: await this.#withRegistry((client) => this.#idOf(client, subject, schema)) }
  }

  toBytes(topic: string, { schema, value }: Data): Buffer | null | Promise<Buffer> {
    if ((value ?? null) === null) return null
    if (schema === null) {
      throw new DataError(`the ${this.#part} has no schema. For such data, use JsonConverter or StringConverter`)
    }
    const write = this.#writers.get(schema)?.get(topic)
    return (
      write?.(value) ??
      this.#withRegistry((client) => this.#createWriter(client, topic, schema)).then((writeValue) => writeValue(value))
    )
  }

  async fromBytes(topic: string, bytes: Buffer | null, headers: ConsumerRecord['headers'] = {}): Promise<Data> {
    if (bytes === null) return NULL_DATA
    const named = namedSchema(bytes, headers[headerName(this.#part)])
    if (named === null) {
      throw new DataError(
        `the ${this.#part} does not begin with a schema id. Set ${this.#part}.converter to the format in which it was written`,
      )
    }
    const known = await this.#withRegistry((client) =>
      client.schema(named.frame.schema).catch(async (error: unknown) => {
        const subject = `${topic}-${this.#part}`
        // The other strategies need access to all subjects, so a refusal is never the record's fault.
        const failure = usesTopicSubject(this.#config, this.#part)
          ? await client.lookupFailure(error, named.frame.schema, subject)
          : error
        throw await client.confirmMiss(failure, subject, { topic, part: this.#part, sampleTopic: this.sampleTopic })
      }),
    )
    this.#checkType(known)
    const stored = toFramedValue(named, known)
    this.hasSecrets ||= isSensitive(known)
    this.#lastSchema = named.frame.schema
    const hasRules = known.ruleSet !== undefined || this.#config['use.latest.version']
    const value = hasRules ? await this.#withRegistry((client) => this.#applyRules(client, topic, stored)) : stored
    return this.#toData(value)
  }

  #toData(value: FramedValue): Data {
    const key = value.message ?? value.known
    const read = this.#readers.get(key) ?? this.#format.reader(value)
    this.#readers.set(key, read)
    return read(value)
  }

  /** With `use.latest.version`, the migration rules turn each record into the latest version. */
  async #applyRules(client: RegistryClient, topic: string, stored: FramedValue): Promise<FramedValue> {
    const subject = subjectOf(this.#config, this.#part, topic, { name: recordNameOf(stored) })
    const context = this.#context(topic, subject)
    const plain = await throttleRules(stored.known, () => client.contracts.read(stored, context))
    const latest = this.#config['use.latest.version'] ? await client.latestContract(subject) : null
    if (latest === null) return plain
    const bySubject = this.#migrations.get(stored.known) ?? new Map<string, Migration | null>()
    this.#migrations.set(stored.known, bySubject)
    if (!bySubject.has(subject)) bySubject.set(subject, await loadMigration(client, subject, stored.known, latest))
    const message = stored.message && messageAt(latest.schema as ProtobufSchema, [0])
    return (await bySubject.get(subject)?.(plain, { known: latest, message }, context)) ?? plain
  }

  #context(topic: string, subject: string): RuleContext {
    return {
      topic,
      part: this.#part,
      subject,
      sendDeadLetter: this.sendDeadLetter,
      dlqTopics: this.#config['dlq.topics'],
    }
  }

  async #createWriter(client: RegistryClient, topic: string, schema: Schema): Promise<Write> {
    // A writer that is created for an outdated contract must not enter the new cache.
    const writers = this.#writers
    const subject = subjectOf(this.#config, this.#part, topic, schema)
    const id = await this.#idOf(client, subject, schema)
    const known = await schemaForWriter(client, subject, id)
    await rejectRenamedFields(client, subject, known, 'all')
    this.#checkType(known)
    this.hasSecrets ||= isSensitive(known)
    const { indexes, encode } = this.#format.writer(schema, known)
    const before = encodePrefix({ id }, indexes)
    const message = indexes && messageAt(known.schema as ProtobufSchema, indexes)
    const withRules = async (value: unknown): Promise<Buffer> => {
      let data: Buffer
      try {
        data = encode(value)
      } catch (error) {
        throw redactError(error, known)
      }
      const context = this.#context(topic, subject)
      return Buffer.concat([
        before,
        await this.#withRegistry((registry) =>
          throttleRules(known, () => registry.contracts.write({ known, message, data }, context)),
        ),
      ])
    }
    const hasRules = known.ruleSet !== undefined || (known.foreignRules?.length ?? 0) > 0
    const write: Write = hasRules ? withRules : (value) => Buffer.concat([before, encode(value)])
    writers.set(schema, (writers.get(schema) ?? new Map<string, Write>()).set(topic, write))
    return write
  }

  async #idOf(client: RegistryClient, subject: string, schema: Schema): Promise<number> {
    const { 'auto.register.schemas': registers, 'use.schema.id': id, 'use.latest.version': usesLatest } = this.#config
    if (!registers && id >= 0) return id
    if (!registers && usesLatest) return await client.latestId(subject)
    const { schemaType, textOf } = this.#format
    const own = { schemaType, schema: formats[schemaType]!.parse(textOf(schema), []) }
    return (await writerVersion(client, subject, own, registers)).id
  }

  #checkType({ schemaType }: KnownSchema): void {
    if (schemaType === this.#format.schemaType) return
    throw new DataError(
      `the schema has type ${schemaType}, but ${this.#part}.converter expects ${this.#format.schemaType}`,
    )
  }

  /** If a registry is unavailable, the next attempt fails over to the next one. */
  async #withRegistry<T>(request: (client: RegistryClient) => Promise<T>): Promise<T> {
    try {
      return await request(this.#client)
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error
      if (error.status === 401 || error.status === 403) {
        throw new ConfigError(`${error.message}. Check ${this.#part}.converter.basic.auth.user.info`)
      }
      // A missing encryption key must fail the task, or error tolerance would drop every record.
      if (readFailureCause(error) === 'setup') throw new ConfigError(error.message)
      if (error instanceof RuleError) throw new RuleFailedError(error.message)
      if (error.status === 409) throw new DataError(`${error.message}. ${INCOMPATIBLE_SCHEMA_ADVICE}`)
      if (!error.retriable) throw new DataError(error.message)
      throw new RetriableError(error.message)
    }
  }
}
