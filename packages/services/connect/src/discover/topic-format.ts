/** Finds the converters for a topic: from its query, the registry or its source connector, and checks its records. */

import { isDeepStrictEqual } from 'node:util'
import { HIDDEN, hidePasswords } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { type ConsumerRecord, type Kafka, KafkaError, readRanges } from '@ottla/client'
import type { Props } from '../config/read.ts'
import type { Converter } from '../converters/converter.ts'
import { converterOf } from '../converters/types.ts'
import type { Data } from '../data/schema.ts'
import { isFields } from '../data/values.ts'
import { ConfigError } from '../errors.ts'
import { isChangeEvent } from '../transforms/debezium/envelope.ts'
import { columnNamesOf } from '../transforms/table-row.ts'
import { STRING_CONVERTER, type TopicFormat } from './plan.ts'
import { formatFromQuery, type QueryResult } from './query-format.ts'
import {
  converterSettings,
  type Declarations,
  declaredConverter,
  describeRecord,
  objectIn,
  type Part,
  PLAIN_JSON_VALUES,
  schemalessKeyConverter,
  schemalessValueConverter,
  subjectConverter,
} from './topic-converters.ts'

export interface Sources extends Declarations {
  /** A client for the cluster of the worker. null if there is none. */
  readonly kafka: Kafka | null
  /** The settings of the connectors that the worker has. */
  readonly connectors: readonly Props[]
  /** By topic. */
  readonly queryResults: ReadonlyMap<string, QueryResult>
}

const SAMPLE_SIZE = 20
const READ_TIMEOUT_MS = 10_000
const WINDOW_SUFFIX_BYTES = 8
const BINARY_KEY_PROBLEM =
  'its keys are binary or windowed, and no schema describes them completely. If it is the result of a query, specify the SQL server with $OTTLA_SQL. Otherwise, add key.converter=CLASS'

/** Resolves to null if the format cannot be detected. Throws a ConfigError if no converter supports the values. */
export async function detectFormat(topic: string, sources: Sources): Promise<TopicFormat | null> {
  const { kafka, queryResults, registryUrl } = sources
  const connectors = sources.connectors.map((connector) => withoutRedactedSecrets(connector, registryUrl))
  const result = queryResults.get(topic)
  if (result !== undefined) return formatFromQuery(result, registryUrl)
  const source = connectors.find((connector) => capturesInto(connector, topic))
  const isTable = source !== undefined || (kafka !== null && (await isCompacted(kafka, topic)))
  // After a TRUNCATE, the last records are all tombstones.
  for (const side of ['last', 'first'] as const) {
    const records = kafka === null ? [] : await sampleRecords(kafka, topic, side)
    if (records.length > 0) return await formatFromRecords(records, sources, isTable)
  }
  return (
    formatFromSource(source) ??
    formatFromPoller(topic, connectors) ??
    (await formatFromSubject(topic, sources, isTable))
  )
}

/** The worker redacts secrets, so a sink that copied them would log in with the placeholder. */
function withoutRedactedSecrets(connector: Props, registryUrl: string): Props {
  const usable = Object.entries(connector).filter(([, value]) => value !== HIDDEN)
  const restore = (url: string): string =>
    url === hidePasswords(registryUrl) ? registryUrl : url.replaceAll(`${HIDDEN}@`, '')
  return Object.fromEntries(
    usable.map(([name, value]) => [name, name.endsWith('.schema.registry.url') ? restore(value) : value]),
  )
}

function capturesInto(connector: Props, topic: string): boolean {
  return (
    /debezium|^(Postgres|MySql|MariaDb)/.test(connector['connector.class'] ?? '') &&
    topic.startsWith(`${connector['topic.prefix']}.`)
  )
}

async function isCompacted(kafka: Kafka, topic: string): Promise<boolean> {
  try {
    const [described] = await kafka.admin().configs.describe({ type: 'topic', name: topic })
    return described!.entries.some(({ name, value }) => name === 'cleanup.policy' && value?.includes('compact'))
  } catch (error) {
    if (isInaccessible(error)) return false
    throw error
  }
}

/** The user need not be able to read the topic; only the worker does. */
function isInaccessible(error: unknown): boolean {
  return error instanceof KafkaError && /^(UNKNOWN_TOPIC_OR|TOPIC_AUTHORIZATION)/.test(error.code)
}

/** Some records of each partition, without tombstones. */
async function sampleRecords(kafka: Kafka, topic: string, side: 'first' | 'last'): Promise<ConsumerRecord[]> {
  const found: ConsumerRecord[] = []
  try {
    const { offsets } = kafka.admin()
    const [starts, ends] = await Promise.all([offsets.list(topic, 'start'), offsets.list(topic, 'end')])
    const ranges = ends.map(({ partition, offset: to }) => {
      const start = starts.find((candidate) => candidate.partition === partition)!.offset
      return { topic, partition, from: side === 'first' ? start : Math.max(start, to - SAMPLE_SIZE), to }
    })
    const keep = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      const withValues = records.filter(({ value }) => value !== null)
      pushAll(found, withValues)
      return found.length < SAMPLE_SIZE ? null : records.at(-1)!
    }
    await readRanges(kafka, ranges, keep, { signal: AbortSignal.timeout(READ_TIMEOUT_MS) })
  } catch (error) {
    if (!isInaccessible(error)) throw error
  }
  return found
}

async function formatFromRecords(
  sample: readonly ConsumerRecord[],
  sources: Sources,
  isTable: boolean,
): Promise<TopicFormat> {
  const { topic } = sample[0]!
  const value = (await declaredConverter('value', sample, sources)) ?? schemalessValueConverter(sample)
  const isPlainJson = value === PLAIN_JSON_VALUES
  const records = isPlainJson ? sample.filter((record) => objectIn(record.value!) !== null) : sample
  const other = sample.find((record) => !records.includes(record))
  if (other !== undefined && (records.length === 0 || sources.overrides['errors.tolerance'] !== 'all')) {
    const problem = `the value ${describeRecord(other)} is not a JSON object. To skip such records, add errors.tolerance=all and errors.deadletterqueue.topic.name=TOPIC`
    const key = { 'key.converter': STRING_CONVERTER }
    return { key, value, kind: 'records', keyFields: [], isKeyNamed: false, valueFields: [], problem }
  }
  const { key, keyProblem } = await chooseKeyConverter(records, sources)
  const read = async (part: Part, settings: Props): Promise<Data[]> => {
    const converter = sampleConverter(part, settings, sources)
    return await Promise.all(
      records.map(async (record) => await converter.fromBytes(topic, record[part], record.headers)),
    )
  }
  const keys = await read('key', key)
  const values = await read('value', value)
  const hasRows = values.some((data) => isFields(data.value)) && (isTable || values.some(isChangeEvent))
  const hasKeys = keys.some((data) => data.value !== null)
  const isWindowed = await hasWindowSuffix(records[0]!, sampleConverter('key', key, sources), keys[0]!)
  const problem = keyProblem ?? (isWindowed ? BINARY_KEY_PROBLEM : undefined)
  return {
    key,
    value,
    kind: !hasRows ? 'records' : hasKeys ? 'table' : 'stream',
    ...keyFieldsOf(keys, values),
    valueFields: [...new Set(values.flatMap(columnNamesOf))],
    ...(hasRows && problem !== undefined && { problem }),
  }
}

/** Only a copy of rows depends on the keys, so unusable ones are no error yet. */
async function chooseKeyConverter(
  records: readonly ConsumerRecord[],
  sources: Sources,
): Promise<{ key: Props; keyProblem?: string }> {
  const unusable = (keyProblem: string) => ({ key: { 'key.converter': STRING_CONVERTER }, keyProblem })
  try {
    const key = (await declaredConverter('key', records, sources)) ?? schemalessKeyConverter(records)
    return key === null ? unusable(BINARY_KEY_PROBLEM) : { key }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return unusable(error.message)
  }
}

/** A detected converter has no registry login, so it decodes the samples with the user's. */
function sampleConverter(part: Part, settings: Props, { registry, overrides }: Sources): Converter {
  const converter = converterOf(settings[`${part}.converter`]!, `${part}.converter`, settings)
  if (registry !== undefined && overrides[`${part}.converter`] === undefined) converter.useRegistry?.(registry)
  return converter
}

/** Avro ignores trailing bytes, which would merge all windows of a key into one row. */
async function hasWindowSuffix(
  { topic, key, headers }: ConsumerRecord,
  converter: Converter,
  decoded: Data,
): Promise<boolean> {
  if (key === null || key.length < WINDOW_SUFFIX_BYTES) return false
  try {
    const { value } = await converter.fromBytes(topic, key.subarray(0, -WINDOW_SUFFIX_BYTES), headers)
    return isDeepStrictEqual(value, decoded.value)
  } catch {
    return false
  }
}

function keyFieldsOf(keys: readonly Data[], values: readonly Data[]): Pick<TopicFormat, 'keyFields' | 'isKeyNamed'> {
  const key = keys[0]!.value
  const value = values[0]!.value
  if (isFields(key)) return { keyFields: columnNamesOf(keys[0]!), isKeyNamed: true }
  const isKey = (name: string): boolean =>
    values.every(({ value: row }, index) => !isFields(row) || String(row[name]) === String(keys[index]!.value))
  return { keyFields: key !== null && isFields(value) ? Object.keys(value).filter(isKey) : [], isKeyNamed: false }
}

/** A table's topic may still be empty, so derive the format from its source connector. */
function formatFromSource(source: Props | undefined): TopicFormat | null {
  if (source === undefined) return null
  // Without a converter, the sink inherits the same one from the worker.
  const settings = (part: Part): Props => ({
    ...converterSettings(part, source),
    ...(source[`${part}.converter`]?.endsWith('JsonConverter') === true && {
      [`${part}.converter.schemas.enable`]: source[`${part}.converter.schemas.enable`] ?? 'true',
      [`${part}.converter.replace.null.with.default`]: 'false',
    }),
  })
  return {
    key: settings('key'),
    value: settings('value'),
    kind: 'table',
    keyFields: [],
    isKeyNamed: true,
    valueFields: [],
  }
}

/** A polled table has no deletes, so its values are all that a sink needs. */
function formatFromPoller(topic: string, connectors: readonly Props[]): TopicFormat | null {
  const pollsInto = ({ 'table.whitelist': tables, 'topic.prefix': prefix = '' }: Props): boolean =>
    tables?.split(',').some((table) => topic === prefix + table.slice(table.lastIndexOf('.') + 1)) === true
  const format = formatFromSource(connectors.find(pollsInto))
  return format && { ...format, kind: 'records', isKeyNamed: false }
}

async function formatFromSubject(topic: string, sources: Sources, isTable: boolean): Promise<TopicFormat | null> {
  const value = await subjectConverter(topic, 'value', sources)
  if (value === null) return null
  const key = await subjectConverter(topic, 'key', sources)
  return {
    key: key ?? { 'key.converter': STRING_CONVERTER },
    value,
    kind: isTable ? 'table' : 'records',
    keyFields: [],
    isKeyNamed: key !== null,
    valueFields: [],
  }
}
