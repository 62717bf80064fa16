/** How `ottla produce` encodes keys and values: with the newest schemas of the topic's subjects. */

import { shellQuote } from '@ottla/base/escape'
import { type Encoded, type Kafka, KafkaError, type Producer, type ProducerRecord } from '@ottla/client'
import { defaultRegistryUrl } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import {
  checkedWrite,
  findDeclaredSubjects,
  findWriteConflict,
  inspectStoredRecords,
  type WriteConflict,
} from '@ottla/platform'
import {
  bytesToSend,
  encodeJsonText,
  encodeReadableText,
  formatJsonKey,
  headerName,
  isAvro,
  isProtobuf,
  type KnownSchema,
  messageNamed,
  namedSchema,
  type PendingWrite,
  RegistryClient,
  type RuleContext,
  RuleError,
  SchemaError,
} from '@ottla/schema'
import type { Avro } from '@ottla/schema/avro'
import { resolveNamedRegistry, servesCluster } from '../connection/registry-address.ts'
import { type RegistryOption, registryOf } from '../connection/registry-options.ts'
import { columnsOf, isStringSchema } from './column-types.ts'
import type { SchemaColumn } from './csv-rows.ts'

type KeyOrValue = 'key' | 'value'
type Encode = (text: string) => Promise<Buffer>

const RAW_FLAG_HINT = 'To send the bytes as they are, add --raw'

interface EncodingOptions extends RegistryOption {
  readonly json?: boolean
  /** Whether the input format guarantees that values are JSON, so that top-level strings are quoted. */
  readonly hasJsonValues: boolean
  readonly keyField?: string
  readonly message?: string
  readonly dlqTopic?: string
}

interface Target {
  readonly kafka: Kafka
  readonly registry: RegistryClient
  readonly topic: string
  readonly options: EncodingOptions
}

interface Encoder {
  readonly encode: Encode
  readonly known: KnownSchema
  readonly columns: TopicSchemas['columns']
}

export interface TopicSchemas {
  /** For example `orders-value`. */
  readonly subjects: readonly string[]
  /** The CSV columns that the value schema describes. */
  readonly columns: ReadonlyMap<string, SchemaColumn>
  readonly avroType?: Avro | undefined
  readonly valueSchemaType?: string | undefined
  /** Throws CliError if a key or value does not match its schema. */
  encode(record: ProducerRecord): ProducerRecord | Promise<ProducerRecord>
}

/** With `json`, input bytes that already carry a schema id are passed through. */
export async function schemasOf(kafka: Kafka, topic: string, options: EncodingOptions): Promise<TopicSchemas> {
  const [registry, stored] = await Promise.all([
    registryFor(kafka, topic, options),
    inspectStoredRecords(kafka, topic).catch((error: unknown) => {
      if (error instanceof KafkaError) return error
      throw error
    }),
  ])
  const encoders = new Map<KeyOrValue, Encoder>()
  if (registry !== null) {
    const target = { kafka, registry, topic, options }
    for (const part of ['key', 'value'] as const) {
      const id = await latestIdOf(target, part)
      if (id !== null) encoders.set(part, await createEncoder(target, part, id))
    }
  }
  const valueEncoder = encoders.get('value')
  const encodePart = (record: ProducerRecord, part: KeyOrValue): Encoded | null | Promise<Encoded> => {
    const given = record[part] ?? null
    const encode = encoders.get(part)?.encode
    if (given === null || encode === undefined) return given
    const bytes = Buffer.from(given)
    const hasId = record.headers?.[headerName(part)] !== undefined || namedSchema(bytes, null) !== null
    if (options.json === true && hasId) return given
    return encode(typeof given === 'string' ? given : JSON.stringify({ base64: bytes.toString('base64') }))
  }
  const encodingOf = (part: KeyOrValue, given: unknown, sent: unknown): string => {
    if (sent === given) return typeof given === 'string' ? 'text' : 'exact'
    return part === 'value' && options.message !== undefined ? 'exact' : encoders.get(part)!.known.schemaType
  }
  const check = (given: ProducerRecord, record: ProducerRecord): ProducerRecord => {
    const valueEncoding = encodingOf('value', given.value, record.value)
    if (stored instanceof KafkaError) {
      if (record.value != null && valueEncoding === 'PROTOBUF' && hasSeveralMessages(valueEncoder!.known)) {
        throw new CliError(`cannot determine the Protobuf message of ${topic}: ${stored.message}. Add --message NAME`)
      }
      if (record.value != null || record.key == null) return record
      throw new CliError(`cannot check that this tombstone would find its key: ${stored.message}. ${RAW_FLAG_HINT}`)
    }
    const keyEncoding = encodingOf('key', given.key, record.key)
    const conflict = stored && findWriteConflict(stored, checkedWrite(record, keyEncoding, valueEncoding))
    if (conflict === null) return record
    const remedy = remedyOf(conflict, topic, registry !== null)
    throw new CliError(`in ${topic}, ${conflict.problem}. ${remedy}. ${RAW_FLAG_HINT}`, { exitCode: 2 })
  }
  return {
    subjects: Array.from(encoders.keys(), (part) => `${topic}-${part}`),
    columns: valueEncoder?.columns ?? new Map(),
    avroType: valueEncoder && isAvro(valueEncoder.known.schema) ? valueEncoder.known.schema.type : undefined,
    valueSchemaType: valueEncoder?.known.schemaType,
    encode:
      encoders.size === 0
        ? (record) => check(record, record)
        : async (record) => {
            const [key, value] = [await encodePart(record, 'key'), await encodePart(record, 'value')]
            return check(record, { ...record, key, value })
          },
  }
}

function hasSeveralMessages({ schema }: KnownSchema): boolean {
  return isProtobuf(schema) && schema.parsed.file.messageType.length > 1
}

function remedyOf({ kind }: WriteConflict, topic: string, hasRegistry: boolean): string {
  if (kind === 'message') return 'Specify the message type with --message NAME'
  if (kind !== 'text') return 'To delete the key of a stored record, use --tombstone-of PARTITION:OFFSET'
  return hasRegistry
    ? `Register their schema under the subject ${topic}-key or ${topic}-value`
    : 'Specify their registry with --registry URL'
}

/**
 * Resolves to null if no registry serves this cluster. Rejects if the cluster declares a schema for the topic anyway,
 * because a write would then bypass its rules and encryption.
 */
export async function registryFor(
  kafka: Kafka,
  topic: string,
  options: RegistryOption,
): Promise<RegistryClient | null> {
  if ((await resolveNamedRegistry(options)) !== undefined) return await registryOf(options)
  if (await servesCluster(defaultRegistryUrl(), kafka)) {
    return new RegistryClient(defaultRegistryUrl())
  }
  const [subject] = await findDeclaredSubjects(kafka, [`${topic}-key`, `${topic}-value`])
  if (subject === undefined) return null
  throw new CliError(
    `this cluster has the subject ${subject}, but its registry is not at ${defaultRegistryUrl()}. Specify it with --registry URL`,
    { exitCode: 2 },
  )
}

export async function latestIdOf(
  { registry, topic }: Pick<Target, 'registry' | 'topic'>,
  part: KeyOrValue,
): Promise<number | null> {
  try {
    return await registry.latestId(`${topic}-${part}`)
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error
    if (error.status === 404) return null
    throw new CliError(`${error.message}, so the schema of ${topic} is unknown. ${RAW_FLAG_HINT}`, { cause: error })
  }
}

async function createEncoder(target: Target, part: KeyOrValue, id: number): Promise<Encoder> {
  const { kafka, registry, topic, options } = target
  const message = part === 'value' ? options.message : undefined
  const dlqTopics = options.dlqTopic === undefined ? [] : [options.dlqTopic]
  const subject = `${topic}-${part}`
  const known = await registry.byId(id)
  const { schema } = known
  const root = isProtobuf(schema) ? messageNamed(schema.parsed.file.messageType, message)?.message : null
  // The encoder reports an unknown message.
  const columns: Encoder['columns'] = root === undefined ? new Map() : columnsOf({ known, message: root })
  const isString = root !== undefined && isStringSchema({ known, message: root })
  const encodeText = (text: string): PendingWrite => {
    // A field that is null gives the record no key, so this text comes from a string.
    if (part === 'key' && options.keyField !== undefined && text === 'null') {
      return encodeJsonText('"null"', id, known, message)
    }
    // A union, or a JSON Schema without `type`, would accept an invalid object as a string.
    const isJson = text.trimStart().startsWith('{') ? !isString : part === 'value' && options.hasJsonValues
    const formatted = part === 'key' ? formatJsonKey(text, known) : text
    return (isJson ? encodeJsonText : encodeReadableText)(formatted, id, known, message)
  }
  // With --raw, a secret would be sent as plain text.
  const raw =
    known.ruleSet === undefined ? RAW_FLAG_HINT : `To see the schema, run: ottla schema get ${shellQuote(subject)}`
  const remedy =
    isProtobuf(schema) && part === 'value' ? `To select another message type, add --message NAME. ${raw}` : raw
  let deadLetters: Producer | undefined
  const sendDeadLetter: RuleContext['sendDeadLetter'] = ({ topic: to, ...letter }) => {
    deadLetters ??= kafka.producer()
    return deadLetters.send(to, letter)
  }
  const encode: Encode = async (text) => {
    try {
      return await bytesToSend(registry, encodeText(text), {
        topic,
        part,
        sendDeadLetter,
        dlqTopics,
      })
    } catch (error) {
      if (error instanceof SchemaError) {
        throw new CliError(`the ${part} was not sent: ${error.message}`, {
          exitCode: error instanceof RuleError ? 2 : 1,
        })
      }
      const hint = text === '' && part === 'value' ? 'For tombstones, add -Z' : remedy
      const reason = error instanceof SyntaxError ? 'it is not valid JSON' : (error as Error).message
      throw new CliError(`the ${part} does not match the schema of ${subject}: ${reason}. ${hint}`, { exitCode: 2 })
    }
  }
  return { encode, known, columns }
}
