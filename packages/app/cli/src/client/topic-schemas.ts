/** How `ottla produce` encodes keys and values: with the newest schemas of the topic's subjects. */

import { type Encoded, type Kafka, type Producer, type ProducerRecord } from '@ottla/client'
import { defaultRegistryUrl } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import { hasBinaryKeys, inferKeyPlacement, isBinaryKey, sampleTopic, type TopicSample } from '@ottla/platform'
import {
  bytesToSend,
  encodeJsonText,
  encodeReadableText,
  formatJsonKey,
  hasSeveralMessages,
  headerName,
  isAvro,
  isProtobuf,
  type KnownSchema,
  messageNamed,
  messageNameOf,
  namedSchema,
  type PendingWrite,
  RegistryClient,
  type RuleContext,
  RuleError,
  SchemaError,
  type SchemaPayload,
} from '@ottla/schema'
import type { Avro } from '@ottla/schema/avro'
import { findFramedKey, hasPlausibleId, sharesKeySchema } from '@ottla/schema/frame'
import { columnsOf, isStringSchema } from '../produce/column-types.ts'
import type { SchemaColumn } from '../produce/csv-rows.ts'
import { resolveNamedRegistry } from './registry-address.ts'
import { type RegistryOption, registryOf } from './registry-options.ts'

type KeyOrValue = 'key' | 'value'
type Encode = (text: string) => Promise<Buffer>

/** A short timeout, because the user has not asked for the default registry. */
const REGISTRY_PROBE_TIMEOUT_MS = 2000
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
  readonly sample: TopicSample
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
  const [registry, sample] = await Promise.all([registryFor(kafka, options), sampleTopic(kafka, topic)])
  const encoders = new Map<KeyOrValue, Encode>()
  const subjects: string[] = []
  let valueEncoder: Encoder | undefined
  if (registry === null) {
    if (findFramedKey(sample.records, false) !== undefined) encoders.set('key', () => throwMissingRegistry(topic))
    if (valuesHaveSchema(sample)) encoders.set('value', () => throwMissingRegistry(topic))
  } else {
    const target = { kafka, registry, topic, sample, options }
    const encodeKey = await createKeyEncoder(target, await latestIdOf(target, 'key'))
    if (encodeKey !== null) encoders.set('key', encodeKey)
    const valueId = await latestIdOf(target, 'value')
    valueEncoder = valueId === null ? undefined : await createEncoder(target, 'value', valueId)
    if (valueEncoder !== undefined) encoders.set('value', valueEncoder.encode)
    for (const part of encoders.keys()) subjects.push(`${topic}-${part}`)
    if (valueId === null && valuesHaveSchema(sample)) encoders.set('value', () => throwMissingSubject(topic))
  }
  const place = createPlacer(topic, sample)
  const encodePart = (record: ProducerRecord, part: KeyOrValue): Encoded | null | Promise<Encoded> => {
    const given = record[part] ?? null
    const encode = encoders.get(part)
    if (given === null || encode === undefined) return given
    const bytes = Buffer.from(given)
    const hasId = record.headers?.[headerName(part)] !== undefined || namedSchema(bytes, null) !== null
    if (options.json === true && hasId) return given
    return encode(typeof given === 'string' ? given : JSON.stringify({ base64: bytes.toString('base64') }))
  }
  return {
    subjects,
    columns: valueEncoder?.columns ?? new Map(),
    avroType: valueEncoder && isAvro(valueEncoder.known.schema) ? valueEncoder.known.schema.type : undefined,
    valueSchemaType: valueEncoder?.known.schemaType,
    encode:
      encoders.size === 0
        ? (record) => place(record, false)
        : async (record) => {
            const [key, value] = [await encodePart(record, 'key'), await encodePart(record, 'value')]
            return place({ ...record, key, value }, key !== record.key)
          },
  }
}

/** The default registry must belong to this cluster, because foreign ids would make records unreadable. */
async function registryFor(kafka: Kafka, options: RegistryOption): Promise<RegistryClient | null> {
  if ((await resolveNamedRegistry(options)) !== undefined) return await registryOf(options)
  const about = await new RegistryClient(defaultRegistryUrl(), REGISTRY_PROBE_TIMEOUT_MS)
    .request('clusterIds', 'GET', '/v1/metadata/id')
    .catch(() => null)
  const id = about?.scope.clusters['kafka-cluster']
  if (id === undefined || id !== (await kafka.admin().cluster.describe()).clusterId) return null
  return new RegistryClient(defaultRegistryUrl())
}

async function latestIdOf({ registry, topic }: Target, part: KeyOrValue): Promise<number | null> {
  try {
    return await registry.latestId(`${topic}-${part}`)
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error
    if (error.status === 404) return null
    throw new CliError(`${error.message}, so the schema of ${topic} is unknown. ${RAW_FLAG_HINT}`, { cause: error })
  }
}

async function createEncoder(target: Target, part: KeyOrValue, id: number): Promise<Encoder> {
  const { kafka, registry, topic, sample, options } = target
  const named = part === 'value' ? options.message : undefined
  const dlqTopics = options.dlqTopic === undefined ? [] : [options.dlqTopic]
  const subject = `${topic}-${part}`
  const known = await registry.byId(id)
  const { schema } = known
  const example = lastPayload(sample, part)
  // A Protobuf file can define several messages, so the topic's last record decides. Keys have their own check.
  if (
    part === 'value' &&
    named === undefined &&
    example === null &&
    sample.failure !== null &&
    hasSeveralMessages(known)
  ) {
    throw new CliError(`cannot determine the Protobuf message of ${topic}: ${sample.failure}. Add --message NAME`)
  }
  const message = isProtobuf(schema) ? (named ?? (await messageNameOf(registry, example))) : undefined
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
    const formatted = part === 'key' ? formatJsonKey(text, known, example) : text
    return (isJson ? encodeJsonText : encodeReadableText)(formatted, id, known, message)
  }
  // With --raw, a secret would be sent as plain text.
  const raw = known.ruleSet === undefined ? RAW_FLAG_HINT : `To see the schema, run: ottla schema get ${subject}`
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

/** The newest key or value of the sample, if it names a schema. */
function lastPayload({ records }: TopicSample, part: KeyOrValue): SchemaPayload | null {
  const last = records.find((record) => record[part] !== null)
  return last === undefined ? null : namedSchema(last[part]!, last.headers[headerName(part)])
}

function valuesHaveSchema(sample: TopicSample): boolean {
  const last = lastPayload(sample, 'value')
  return last !== null && hasPlausibleId(last)
}

function throwMissingRegistry(topic: string): never {
  throw new CliError(
    `the records of ${topic} appear to have a schema. Specify its registry with --registry URL. ${RAW_FLAG_HINT}`,
    {
      exitCode: 2,
    },
  )
}

/** The topic's producers may use another subject naming strategy, or the topic may be a copy of another one. */
function throwMissingSubject(topic: string): never {
  const problem = `the records of ${topic} appear to have a schema, but the registry has no subject ${topic}-value`
  throw new CliError(`${problem}. Register their schema under that subject. ${RAW_FLAG_HINT}`, { exitCode: 2 })
}

/**
 * A key's bytes include its schema id, so a key must keep the id that the topic's producers use, or it would be another
 * key. Only a key that does not fit that schema gets the latest one.
 */
async function createKeyEncoder(target: Target, latestId: number | null): Promise<Encode | null> {
  const latest = latestId === null ? null : (await createEncoder(target, 'key', latestId)).encode
  const framed = findFramedKey(target.sample.records, latest !== null)
  if (framed === undefined) return latest
  const { schema } = framed.frame
  if (framed.isInHeader || !('id' in schema)) {
    const problem = `the keys of ${target.topic} name their schema in a header, which this command cannot write`
    return () => Promise.reject(new CliError(`${problem}. ${RAW_FLAG_HINT}`, { exitCode: 2 }))
  }
  if (schema.id === latestId) return latest
  const used = await createEncoder(target, 'key', schema.id).catch((error: unknown) => {
    // Binary keys can resemble a schema id.
    if (error instanceof SchemaError && error.status === 404) return null
    throw error
  })
  if (used === null || latest === null) return used?.encode ?? latest
  return (text) => used.encode(text).catch(() => latest(text))
}

/** Returns a function that checks each encoded key, and sends it to the partition that the topic's producers use. */
function createPlacer(
  topic: string,
  sample: TopicSample,
): (record: ProducerRecord, isEncoded: boolean) => ProducerRecord {
  const { partitionOf, tombstonePartitionOf } = inferKeyPlacement(sample)
  const isBinary = hasBinaryKeys(sample)
  const sampled = [...sample.records, ...sample.oldest]
  const refuse = (problem: string, exitCode = 2): never => {
    throw new CliError(`${problem}. To send the record as it is, with the default partitioner, add --raw`, { exitCode })
  }
  return (record, isEncoded) => {
    const { key, value, partition } = record
    if (key == null) return record
    if (sample.failure !== null) refuse(`cannot inspect the keys of the topic: ${sample.failure}`, 1)
    const bytes = typeof key === 'string' ? Buffer.from(key) : key
    if (isBinary && typeof key === 'string' && !isBinaryKey(bytes)) refuse(`the keys of ${topic} are binary, not text`)
    if (value == null && (isEncoded || typeof key === 'string') && !sharesKeySchema(sampled, Buffer.from(bytes))) {
      refuse(`some keys of ${topic} have another schema version or none, so this tombstone could miss its key`)
    }
    const found = partition ?? (value == null ? tombstonePartitionOf : partitionOf)(bytes)
    if (found !== 'unknown') return found === undefined ? record : { ...record, partition: found }
    return refuse(
      `the keys of ${topic} follow no known partitioner, or partitions were added, so this tombstone could miss its key. Specify --partition`,
    )
  }
}
