/** A proposed connector. `ottla connect create --dry-run` prints these fields as JSON. */
import type { Props } from '../config/read.ts'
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
}

export interface PlanOptions {
  /** The tables to read, or `*` for all. May be empty if the database has exactly one table. */
  readonly tables: readonly string[]
  /** The topics to export to the address. If empty, the plan is for a source. */
  readonly topics: readonly string[]
  /** Whether to use change data capture instead of polling. */
  readonly changes: boolean
  /** The detected formats, by topic. */
  readonly formats?: ReadonlyMap<string, TopicFormat>
}

export interface TopicFormat {
  /** `key.converter` and its settings. */
  readonly key: Props
  readonly value: Props
  /** True if the values are change events of Debezium, and not rows. */
  readonly hasChanges: boolean
  /** The key's fields. For a primitive key, the value fields that equal it. */
  readonly keyFields: readonly string[] | 'primary key'
  readonly isKeyPrimitive: boolean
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

/** Sanitizes a string for use in a topic name. */
export function safeName(text: string): string {
  return text.replaceAll(/[^\w.-]+/g, '_')
}

export const STRING_CONVERTER = 'org.apache.kafka.connect.storage.StringConverter'

/** Values are plain JSON, with decimals as numbers. */
export const PLAIN_JSON_PROPS: Props = {
  'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'value.converter.schemas.enable': 'false',
  'value.converter.decimal.format': 'NUMERIC',
}
