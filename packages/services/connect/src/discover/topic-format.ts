/** Finds a topic's converters in its query, the registry, the options or other connectors, and checks its records. */

import { isDeepStrictEqual } from 'node:util'
import { HIDDEN, hidePasswords } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { TABLES_TOPIC } from '@ottla/base/system-topics'
import { type ConsumerRecord, type Kafka, KafkaError, readRanges } from '@ottla/client'
import { readTableDescriptors, type TableDescriptor } from '@ottla/platform'
import type { Props } from '../config/read.ts'
import type { Converter } from '../converters/converter.ts'
import { converterOf } from '../converters/types.ts'
import type { Data } from '../data/schema.ts'
import { isFields } from '../data/values.ts'
import { ConfigError } from '../errors.ts'
import { isChangeEvent } from '../transforms/debezium/envelope.ts'
import { columnNamesOf, haveSameNames } from '../transforms/table-row.ts'
import { omissionProps, STRING_CONVERTER, type TopicFormat } from './plan.ts'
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
import { capturesInto, declaredLayout, listsTableOf, pollsInto, type TopicLayout } from './topic-layout.ts'

export interface Sources extends Declarations {
  /** A client for the cluster of the worker. null if there is none. */
  readonly kafka: Kafka | null
  /** The settings of the connectors that the worker has. */
  readonly connectors: readonly Props[]
  /** By topic. */
  readonly queryResults: ReadonlyMap<string, QueryResult>
  /** As the user has declared it. */
  readonly layout: TopicLayout
  readonly omitFields: boolean
}

type Descriptors = ReadonlyMap<string, TableDescriptor>

interface Sample {
  /** Without tombstones. */
  readonly records: ConsumerRecord[]
  hasTombstones: boolean
}

const SAMPLE_SIZE = 20
const READ_TIMEOUT_MS = 10_000
const WINDOW_SUFFIX_BYTES = 8
const BINARY_KEY_PROBLEM =
  'its keys are binary or windowed, and no schema describes them completely. If it is the result of a query, specify the SQL server with $OTTLA_SQL. Otherwise, add key.converter=CLASS'
const CHANGE_EVENT_PROBLEM =
  'its records look like change events. Add ottla.table.copy=true to apply them to a table, or ottla.table.copy=false to store them as they are'

/** Resolves to null if the format cannot be detected. Throws a ConfigError if no converter supports the values. */
export async function detectFormat(topic: string, sources: Sources): Promise<TopicFormat | null> {
  const { kafka, queryResults, registryUrl } = sources
  const result = queryResults.get(topic)
  if (result !== undefined) return formatFromQuery(result, registryUrl)
  const { records, hasTombstones } = await sampleTopic(kafka, topic)
  const descriptors = kafka && (await readTableDescriptors(kafka))
  const others = capturesOfOtherTopics(descriptors ?? new Map(), topic, records.length > 0)
  const connectors = sources.connectors
    .filter(({ name }) => !others.has(name))
    .map((connector) => withoutRedactedSecrets(connector, registryUrl))
  const source = connectors.find((connector) => capturesInto(connector, topic))
  const layout = declaredLayout(topic, sources.layout, connectors)
  const isDeclaredTable =
    (source !== undefined && listsTableOf(source, topic)) ||
    sources.overrides['ottla.table.copy'] === 'true' ||
    connectors.some((sink) => sink['topics'] === topic && sink['transforms.row.mode'] === 'table') ||
    (kafka !== null && (await isCompacted(kafka, topic)))
  if (!isDeclaredTable && descriptors === null && records.length > 0) refuseUndescribedTable(topic, source)
  const isTable = isDeclaredTable || source !== undefined
  const format =
    records.length > 0
      ? await formatFromRecords(records, { ...sources, layout }, isTable)
      : (formatFromSource(source) ??
        formatFromPoller(topic, connectors) ??
        (await formatFromSubject(topic, { ...sources, layout }, isTable)) ??
        formatFromLayout(topic, sources, isTable))
  if (format === null) return null
  return layout.keyFormat === 'none' ? withoutKeys(format) : { ...format, hasTombstones }
}

/** A capture describes a topic before it writes to it, so only an empty one may still become its table. */
function capturesOfOtherTopics(descriptors: Descriptors, topic: string, hasRecords: boolean): Set<unknown> {
  const writer = descriptors.get(topic)?.connector
  const captures = writer !== undefined || hasRecords ? [...descriptors.values()] : []
  return new Set(captures.map(({ connector }) => connector).filter((name) => name !== writer))
}

function refuseUndescribedTable(topic: string, source: Props | undefined): void {
  if (source?.['ottla.table.mode'] !== 'true') return
  throw new ConfigError(
    `cannot look up whether topic ${topic} is a table of connector ${source['name']}. Grant READ on topic ${TABLES_TOPIC}, or if it is one, add ottla.table.copy=true`,
  )
}

function withoutKeys(format: TopicFormat): TopicFormat {
  const key = { 'key.converter': STRING_CONVERTER }
  return { ...format, key, kind: 'records', keyFields: [], isKeyNamed: false, ignoresKeys: true }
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

async function sampleTopic(kafka: Kafka | null, topic: string): Promise<Sample> {
  if (kafka === null) return { records: [], hasTombstones: false }
  const last = await sampleRecords(kafka, topic, 'last')
  // After a TRUNCATE, the last records are all tombstones.
  if (last.records.length > 0) return last
  return { records: (await sampleRecords(kafka, topic, 'first')).records, hasTombstones: last.hasTombstones }
}

/** Some records of each partition. */
async function sampleRecords(kafka: Kafka, topic: string, side: 'first' | 'last'): Promise<Sample> {
  const found: Sample = { records: [], hasTombstones: false }
  try {
    const { offsets } = kafka.admin()
    const [starts, ends] = await Promise.all([offsets.list(topic, 'start'), offsets.list(topic, 'end')])
    const ranges = ends.map(({ partition, offset: to }) => {
      const start = starts.find((candidate) => candidate.partition === partition)!.offset
      return { topic, partition, from: side === 'first' ? start : Math.max(start, to - SAMPLE_SIZE), to }
    })
    const keep = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      const withValues = records.filter(({ value }) => value !== null)
      pushAll(found.records, withValues)
      found.hasTombstones ||= withValues.length < records.length
      return found.records.length < SAMPLE_SIZE ? null : records.at(-1)!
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
  const { layout, overrides } = sources
  const value = (await declaredConverter('value', sample, sources)) ?? schemalessValueConverter(sample, layout)
  const isPlainJson = value === PLAIN_JSON_VALUES
  const records = isPlainJson ? sample.filter((record) => objectIn(record.value!) !== null) : sample
  const other = sample.find((record) => !records.includes(record))
  if (other !== undefined && (records.length === 0 || overrides['errors.tolerance'] !== 'all')) {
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
  const events = values.filter(isChangeEvent)
  const hasRows =
    values.some((data) => isFields(data.value)) && (isTable || events.some(({ schema }) => schema !== null))
  const firstKey = keys.find((data) => data.value !== null)
  const isWindowed = await hasWindowSuffix(records[0]!, sampleConverter('key', key, sources), keys[0]!)
  const described = describeKey(firstKey, layout)
  const usesKeys = layout.keyFormat !== 'none' && (hasRows || layout.keyFields !== undefined)
  const isAmbiguous = !hasRows && events.length > 0 && overrides['ottla.table.copy'] === undefined
  const problem = isAmbiguous
    ? CHANGE_EVENT_PROBLEM
    : usesKeys
      ? (keyProblem ?? (isWindowed ? BINARY_KEY_PROBLEM : findKeyMismatch(described)))
      : undefined
  return {
    key,
    value,
    kind: !hasRows ? 'records' : firstKey === undefined ? 'stream' : 'table',
    ...described,
    valueFields: [...new Set(values.flatMap(columnNamesOf))],
    ...(problem !== undefined && { problem }),
  }
}

/** Only a copy of rows depends on the keys, so unusable ones are no error yet. */
async function chooseKeyConverter(
  records: readonly ConsumerRecord[],
  sources: Sources,
): Promise<{ key: Props; keyProblem?: string }> {
  const unusable = (keyProblem: string) => ({ key: { 'key.converter': STRING_CONVERTER }, keyProblem })
  if (sources.layout.keyFormat === 'none') return { key: { 'key.converter': STRING_CONVERTER } }
  try {
    const key = (await declaredConverter('key', records, sources)) ?? schemalessKeyConverter(records, sources.layout)
    return key === null ? unusable(BINARY_KEY_PROBLEM) : { key }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return unusable(error.message)
  }
}

/** A detected converter has no registry login, so it decodes the samples with the user's. */
function sampleConverter(part: Part, settings: Props, { registry, overrides, omitFields }: Sources): Converter {
  const all = { ...settings, ...(omitFields && omissionProps(settings)), ...converterSettings(part, overrides) }
  const converter = converterOf(settings[`${part}.converter`]!, `${part}.converter`, all)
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

type KeyDescription = Pick<TopicFormat, 'keyFields' | 'isKeyNamed' | 'sampledKeyFields'>

/** Only a schema or a declaration names the key columns. */
function describeKey(key: Data | undefined, { keyFields = [] }: TopicLayout): KeyDescription {
  if (key === undefined) return { keyFields: [], isKeyNamed: false }
  if (!isFields(key.value)) return { keyFields, isKeyNamed: false }
  const names = columnNamesOf(key)
  return key.schema === null
    ? { keyFields, isKeyNamed: true, sampledKeyFields: names }
    : { keyFields: names, isKeyNamed: true }
}

function findKeyMismatch({ keyFields, sampledKeyFields = keyFields }: KeyDescription): string | undefined {
  if (keyFields.length === 0 || haveSameNames(keyFields, sampledKeyFields)) return undefined
  return `a key has the fields (${sampledKeyFields.join(', ')}), not (${keyFields.join(', ')}). Specify them with --key-fields`
}

/** A table's topic may still be empty, so derive the format from its source connector. */
function formatFromSource(source: Props | undefined): TopicFormat | null {
  if (source === undefined) return null
  // Without a converter, the sink inherits the same one from the worker.
  const settings = (part: Part): Props => ({
    // Only a writer scrubs names, and the plan for a topic with records lacks that setting too.
    ...Object.fromEntries(
      Object.entries(converterSettings(part, source)).filter(([name]) => !name.includes('.scrub.')),
    ),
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
  const format = formatFromSource(connectors.find((connector) => pollsInto(connector, topic)))
  return format && { ...format, kind: 'records', isKeyNamed: false }
}

async function formatFromSubject(topic: string, sources: Sources, isTable: boolean): Promise<TopicFormat | null> {
  const value = await subjectConverter(topic, 'value', sources)
  if (value === null) return null
  const key = await subjectConverter(topic, 'key', sources)
  return {
    ...formatOfEmptyTopic(sources.layout, isTable),
    value,
    ...(key !== null && { key, isKeyNamed: true }),
  }
}

/** Without any declaration by the user, the format of an empty topic stays unknown. */
function formatFromLayout(topic: string, { layout, connectors }: Sources, isTable: boolean): TopicFormat | null {
  if ((layout.keyFormat ?? layout.valueFormat ?? layout.keyFields) === undefined) return null
  return formatOfEmptyTopic(declaredLayout(topic, layout, connectors), isTable)
}

function formatOfEmptyTopic(layout: TopicLayout, isTable: boolean): TopicFormat {
  return {
    key: schemalessKeyConverter([], layout)!,
    value: schemalessValueConverter([], layout),
    kind: isTable ? 'table' : 'records',
    keyFields: layout.keyFields ?? [],
    isKeyNamed: layout.keyFormat === 'json' || layout.keyFormat === 'envelope',
    valueFields: [],
  }
}
