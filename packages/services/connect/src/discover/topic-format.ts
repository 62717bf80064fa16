/** Finds the converters for a topic: from its last records, its source connector, or its subject in the registry. */

import { isUtf8 } from 'node:buffer'
import { parseJson, type RegistryConnection } from '@ottla/base'
import { type ConsumerRecord, type Kafka, KafkaError, readRanges } from '@ottla/client'
import { decodeValue, headerName, namedSchema, RecordDecoder, RegistryClient } from '@ottla/schema'
import type { Props } from '../config/read.ts'
import { converterOf } from '../converters/types.ts'
import type { Data } from '../data/schema.ts'
import { isFields } from '../data/values.ts'
import { ConfigError } from '../errors.ts'
import { isEnvelope } from '../transforms/debezium/envelope.ts'
import { STRING_CONVERTER, type TopicFormat } from './plan.ts'

type Part = 'key' | 'value'

export interface Sources {
  /** A client for the cluster of the worker. null if there is none. */
  readonly kafka: Kafka | null
  /** The URL for the converters' settings. */
  readonly registryUrl: string
  /** For looking up schemas with the user's own credentials. Default: a connection to `registryUrl`. */
  readonly registry?: RegistryConnection
  /** The settings of the connectors that the worker has. */
  readonly connectors: readonly Props[]
}

const SAMPLE_SIZE = 20
const READ_TIMEOUT_MS = 10_000
const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'
const CONVERTERS_BY_SCHEMA_TYPE: Readonly<Record<string, string>> = {
  AVRO: 'io.confluent.connect.avro.AvroConverter',
  JSON: 'io.confluent.connect.json.JsonSchemaConverter',
  PROTOBUF: 'io.confluent.connect.protobuf.ProtobufConverter',
}

/** Resolves to null if the format cannot be detected. Throws a ConfigError if no converter supports the values. */
export async function detectFormat(topic: string, sources: Sources): Promise<TopicFormat | null> {
  const { kafka, connectors } = sources
  const records = kafka === null ? [] : await lastRecords(kafka, topic)
  if (records.length > 0) return await formatFromRecords(records, sources)
  return formatFromSource(topic, connectors) ?? (await formatFromSubject(topic, sources))
}

/** Some of the last records of each partition, without tombstones. */
async function lastRecords(kafka: Kafka, topic: string): Promise<ConsumerRecord[]> {
  const found: ConsumerRecord[] = []
  try {
    const { offsets } = kafka.admin()
    const [starts, ends] = await Promise.all([offsets.list(topic, 'start'), offsets.list(topic, 'end')])
    const ranges = ends.map(({ partition, offset: to }) => {
      const start = starts.find((candidate) => candidate.partition === partition)!.offset
      return { topic, partition, from: Math.max(start, to - SAMPLE_SIZE), to }
    })
    const keep = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> =>
      found.push(...records.filter(({ value }) => value !== null)) < SAMPLE_SIZE ? null : records.at(-1)!
    await readRanges(kafka, ranges, keep, { signal: AbortSignal.timeout(READ_TIMEOUT_MS) })
  } catch (error) {
    // The user need not be able to read the topic; only the worker does.
    if (!(error instanceof KafkaError) || !/^(UNKNOWN_TOPIC_OR|TOPIC_AUTHORIZATION)/.test(error.code)) throw error
  }
  return found
}

async function formatFromRecords(records: readonly ConsumerRecord[], sources: Sources): Promise<TopicFormat> {
  const { topic } = records[0]!
  const value = await detectConverter('value', records, sources)
  if (value === null) {
    throw new ConfigError(
      `cannot choose a converter: the values of ${topic} are not strings, and the registry does not have their schema. Specify the registry with --registry URL, or add value.converter=CLASS`,
    )
  }
  const key = (await detectConverter('key', records, sources)) ?? { 'key.converter': STRING_CONVERTER }
  const read = async (part: Part, settings: Props): Promise<Data[]> => {
    const converter = converterOf(settings[`${part}.converter`]!, `${part}.converter`, settings)
    return await Promise.all(
      records.map(async (record) => await converter.fromBytes(topic, record[part], record.headers)),
    )
  }
  const keys = await read('key', key)
  const values = await read('value', value)
  return { key, value, hasChanges: values.some(isEnvelope), ...keyFieldsOf(keys, values) }
}

/** null if the bytes are not strings, and have no known schema. */
async function detectConverter(
  part: Part,
  records: readonly ConsumerRecord[],
  sources: Sources,
): Promise<Props | null> {
  const present = records.filter((record) => record[part] !== null)
  const last = present.at(-1)
  if (last === undefined) return { [`${part}.converter`]: STRING_CONVERTER }
  const named = namedSchema(last[part]!, last.headers[headerName(part)])
  if (named !== null) {
    const decoder = new RecordDecoder(new RegistryClient(sources.registry ?? sources.registryUrl), {
      monotonic: () => performance.now(),
    })
    const known = await decoder.lookup(named)
    const { kind } = await decoder.decodeWith(known, named, {
      topic: last.topic,
      part,
      keepsCiphertext: true,
      read: decodeValue,
    })
    return known instanceof Error || kind === 'plain'
      ? null
      : registryConverterProps(part, known.schemaType, sources.registryUrl)
  }
  if (!present.every((record) => isUtf8(record[part]!))) return null
  const objects = present.map((record) => parseObject(record[part]!.toString()))
  if (objects.includes(null)) return { [`${part}.converter`]: STRING_CONVERTER }
  const hasSchemas = objects.every((object) => Object.keys(object!).sort().join() === 'payload,schema')
  return { [`${part}.converter`]: JSON_CONVERTER, [`${part}.converter.schemas.enable`]: String(hasSchemas) }
}

function parseObject(text: string): object | null {
  try {
    const json = parseJson(text)
    // JsonConverter writes a deleted row as `null`.
    return json === null ? {} : isFields(json) ? json : null
  } catch {
    return null
  }
}

function registryConverterProps(part: Part, schemaType: string, url: string): Props {
  return {
    [`${part}.converter`]: CONVERTERS_BY_SCHEMA_TYPE[schemaType]!,
    [`${part}.converter.schema.registry.url`]: url,
  }
}

function keyFieldsOf(
  keys: readonly Data[],
  values: readonly Data[],
): Pick<TopicFormat, 'keyFields' | 'isKeyPrimitive'> {
  const key = keys[0]!.value
  const value = values[0]!.value
  if (isFields(key)) return { keyFields: Object.keys(key), isKeyPrimitive: false }
  const isKey = (name: string): boolean =>
    values.every(({ value: row }, index) => !isFields(row) || String(row[name]) === String(keys[index]!.value))
  return { keyFields: key !== null && isFields(value) ? Object.keys(value).filter(isKey) : [], isKeyPrimitive: true }
}

/** A table's topic may still be empty, so derive the format from its source connector. */
function formatFromSource(topic: string, connectors: readonly Props[]): TopicFormat | null {
  const source = connectors.find(
    (connector) =>
      /debezium|^(Postgres|MySql|MariaDb)/.test(connector['connector.class'] ?? '') &&
      topic.startsWith(`${connector['topic.prefix']}.`),
  )
  if (source?.['key.converter'] === undefined || source['value.converter'] === undefined) return null
  const settings = (part: Part): Props =>
    Object.fromEntries(Object.entries(source).filter(([name]) => name.startsWith(`${part}.converter`)))
  const hasChanges = !Object.values(source).some((value) => value.endsWith('ExtractNewRecordState'))
  return { key: settings('key'), value: settings('value'), hasChanges, keyFields: 'primary key', isKeyPrimitive: false }
}

async function formatFromSubject(topic: string, sources: Sources): Promise<TopicFormat | null> {
  const converter = async (part: Part): Promise<Props | null> => {
    const known = await new RegistryClient(sources.registry ?? sources.registryUrl)
      .byVersion(`${topic}-${part}`, 'latest')
      .catch(() => null)
    return known && registryConverterProps(part, known.schemaType, sources.registryUrl)
  }
  const value = await converter('value')
  if (value === null) return null
  return {
    key: (await converter('key')) ?? { 'key.converter': STRING_CONVERTER },
    value,
    hasChanges: false,
    keyFields: [],
    isKeyPrimitive: true,
  }
}
