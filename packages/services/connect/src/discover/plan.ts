/** A proposed connector. `ottla connect create --dry-run` prints these fields as JSON. */
import type { Props } from '../config/read.ts'
import type { SlotClaim } from '../connectors/debezium/postgres/slot-owner.ts'
import { ConfigError } from '../errors.ts'

export interface Plan {
  readonly name: string
  readonly config: Props
  /** Describes the data flow to the user. */
  readonly summary: readonly string[]
  /** The topics that the connector writes. */
  readonly topics: readonly string[]
  /** Cleanup advice for when the connector is deleted. */
  readonly cleanupAdvice?: string
  /** Set if the connector reads a replication slot. Rejects with a ConfigError if another cluster owns it. */
  readonly checkSlot?: (claim: SlotClaim) => Promise<void>
}

export interface PlanOptions {
  /** The tables to read, or `*` for all. May be empty if the database has exactly one table. */
  readonly tables: readonly string[]
  /** Whether the copy of a table keeps the other rows of its target. */
  readonly merge?: boolean
  /** The topics to export to the address. If empty, the plan is for a source. */
  readonly topics: readonly string[]
  /** How to read a database. Default: from its log if it has one, unless the plan continues an earlier polling. */
  readonly changes?: boolean | undefined
  /** The settings of the existing connectors, by name. */
  readonly connectors?: ReadonlyMap<string, Props>
  /** Whether a database sink leaves out the fields for which its table has no column. */
  readonly omitFields?: boolean
  /** The connector name and the settings that the user has chosen. */
  readonly name?: string
  readonly settings?: Props
  /** The schema registry for a source's records, if there is one. */
  readonly registryUrl?: string | undefined
  /** The detected formats, by topic. */
  readonly formats?: ReadonlyMap<string, TopicFormat>
}

export interface TopicFormat {
  /** `key.converter` and its settings. */
  readonly key: Props
  readonly value: Props
  /**
   * In a `table`, the latest record of each key is a row. A `stream` has rows without an identity, from a query or a
   * captured table. Nothing is known about other `records`.
   */
  readonly kind: 'table' | 'stream' | 'records'
  /** The key's fields. For a primitive key, its declared name. Empty if unknown. */
  readonly keyFields: readonly string[]
  /** The fields of a schemaless key in the topic. They can only justify a refusal. */
  readonly sampledKeyFields?: readonly string[]
  /** True if a sample of the topic had one. */
  readonly hasTombstones?: boolean
  /** True if the user has chosen to ignore keys and tombstones. */
  readonly ignoresKeys?: boolean
  /** False for a primitive key, unless a query has named it. */
  readonly isKeyNamed: boolean
  /** Empty if unknown. Without a schema they come from a sample, and may be incomplete. */
  readonly valueFields: readonly string[]
  /** Set if the topic is the result of a SQL query. `schemas` are settings of TableRow. */
  readonly query?: { readonly windowFields: readonly string[]; readonly schemas: Props }
  /** Why the records cannot be decoded as rows, and what to do. */
  readonly problem?: string
}

/** A format that fits as many targets as possible, for a topic that cannot be inspected yet. */
export function assumedFormat(kind: TopicFormat['kind']): TopicFormat {
  const value = { 'value.converter': JSON_CONVERTER, 'value.converter.schemas.enable': 'true' }
  return { key: { 'key.converter': JSON_CONVERTER }, value, kind, keyFields: [], isKeyNamed: true, valueFields: [] }
}

/** The format of all topics of one sink. Throws a ConfigError if they differ. */
export function sharedFormat({ topics, formats }: PlanOptions): TopicFormat | undefined {
  const known = topics.flatMap((topic) => formats?.get(topic) ?? [])
  const kinds = new Set(known.map((format) => JSON.stringify(textConverterProps(format))))
  if (kinds.size <= 1) return known[0]
  throw new ConfigError(`the topics ${topics.join(', ')} have different formats. Create a connector for each of them`)
}

/** The converters for a sink that takes strings and structs. Strings and plain JSON stay as they are. */
export function textConverterProps(format: TopicFormat | undefined): Props {
  return {
    'key.converter': STRING_CONVERTER,
    ...(hasSchemas(format?.value) ? format!.value : { 'value.converter': STRING_CONVERTER }),
  }
}

/** Tests whether a converter's settings produce data with schemas. */
export function hasSchemas(settings: Props = {}): boolean {
  return Object.entries(settings).some(
    ([name, value]) => name.endsWith('.schema.registry.url') || (name.endsWith('.schemas.enable') && value === 'true'),
  )
}

/** For `--omit-fields`: lets the value converter omit the properties that a JSON Schema does not declare. */
export function omissionProps(settings: Props): Props {
  const hasOption = settings['value.converter']?.endsWith('JsonSchemaConverter') === true
  return hasOption ? { 'value.converter.ottla.omit.unknown.fields': 'true' } : {}
}

/** Sanitizes a string for use in a topic name. */
export function safeName(text: string): string {
  return text.replaceAll(/[^\w.-]+/g, '_')
}

export const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'
export const STRING_CONVERTER = 'org.apache.kafka.connect.storage.StringConverter'

/** Values are plain JSON, with decimals as numbers. */
export const PLAIN_JSON_PROPS: Props = {
  'value.converter': JSON_CONVERTER,
  'value.converter.schemas.enable': 'false',
  'value.converter.decimal.format': 'NUMERIC',
}

const CONVERTERS_BY_SCHEMA_TYPE: Readonly<Record<string, string>> = {
  AVRO: 'io.confluent.connect.avro.AvroConverter',
  JSON: 'io.confluent.connect.json.JsonSchemaConverter',
  PROTOBUF: 'io.confluent.connect.protobuf.ProtobufConverter',
}

export function registryConverterProps(part: 'key' | 'value', schemaType: string, url: string): Props {
  return {
    [`${part}.converter`]: CONVERTERS_BY_SCHEMA_TYPE[schemaType]!,
    [`${part}.converter.schema.registry.url`]: url,
  }
}
