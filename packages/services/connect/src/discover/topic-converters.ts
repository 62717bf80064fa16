/** Chooses the converters for a topic's keys and values. A record that contradicts the choice causes a refusal. */
import type { RegistryConnection } from '@ottla/base'
import type { ConsumerRecord } from '@ottla/client'
import { detectSchema, headerName, RegistryClient } from '@ottla/schema'
import { decodeSchemaless } from '@ottla/schema/schemaless'
import type { Props } from '../config/read.ts'
import { isFields } from '../data/values.ts'
import { ConfigError } from '../errors.ts'
import { JSON_CONVERTER, registryConverterProps, STRING_CONVERTER } from './plan.ts'
import type { TopicLayout } from './topic-layout.ts'

export type Part = 'key' | 'value'

export interface Declarations {
  /** The URL for the converters' settings. */
  readonly registryUrl: string
  /** For looking up schemas with the user's own credentials. Default: a connection to `registryUrl`. */
  readonly registry?: RegistryConnection
  /** The user's settings. Their converters replace the detected ones. */
  readonly overrides: Props
}

export const PLAIN_JSON_VALUES: Props = { 'value.converter': JSON_CONVERTER, 'value.converter.schemas.enable': 'false' }

export function converterSettings(part: Part, props: Props): Props {
  return Object.fromEntries(Object.entries(props).filter(([name]) => name.startsWith(`${part}.converter`)))
}

export const describeRecord = ({ topic, partition, offset }: ConsumerRecord): string =>
  `at offset ${offset} of ${topic}-${partition}`

function unusableRecord(
  part: Part,
  record: ConsumerRecord,
  reason: string,
  remedy = `To choose one yourself, add ${part}.converter=CLASS`,
): ConfigError {
  return new ConfigError(`cannot choose a converter: the ${part} ${describeRecord(record)} ${reason}. ${remedy}`)
}

const registryOf = (sources: Declarations): RegistryClient =>
  new RegistryClient(sources.registry ?? sources.registryUrl)

export async function subjectConverter(topic: string, part: Part, sources: Declarations): Promise<Props | null> {
  const known = await registryOf(sources)
    .byVersion(`${topic}-${part}`, 'latest')
    .catch(() => null)
  return known && registryConverterProps(part, known.schemaType, sources.registryUrl)
}

/** The user's converter, or the one for the topic's schemas. null if it has none. Throws if a record contradicts it. */
export async function declaredConverter(
  part: Part,
  records: readonly ConsumerRecord[],
  sources: Declarations,
): Promise<Props | null> {
  if (sources.overrides[`${part}.converter`] !== undefined) return converterSettings(part, sources.overrides)
  const { topic } = records[0]!
  const schemaOf = (record: ConsumerRecord) => detectSchema(record[part]!, record.headers[headerName(part)])
  const present = records.filter((record) => record[part] !== null)
  const framed = present.find((record) => schemaOf(record) !== null)
  let converter = await subjectConverter(topic, part, sources)
  // With another naming strategy, only the records lead to the topic's schemas.
  if (converter === null && framed !== undefined) {
    const known = await registryOf(sources)
      .schema(schemaOf(framed)!.frame.schema)
      .catch(() => null)
    // A binary integer key may only look like a schema id.
    if (known === null && part === 'value') {
      throw unusableRecord(
        part,
        framed,
        'has a schema that the registry lacks. Specify the registry with --registry URL',
      )
    }
    converter = known && registryConverterProps(part, known.schemaType, sources.registryUrl)
  }
  const bare = present.find((record) => schemaOf(record) === null)
  if (converter === null || bare === undefined) return converter
  throw unusableRecord(part, bare, 'has no schema id, although the topic has schemas')
}

/** Sinks of rows read values as JSON, and the others as text. Throws if a record contradicts the format. */
export function schemalessValueConverter(records: readonly ConsumerRecord[], { valueFormat }: TopicLayout): Props {
  const binary = records.find(({ value }) => decodeSchemaless(value!, 'text').kind !== 'text')
  if (binary !== undefined) throw unusableRecord('value', binary, 'is not valid UTF-8 text')
  checkEnvelopes('value', records, valueFormat)
  return valueFormat === 'envelope' ? embeddedSchemaProps('value') : PLAIN_JSON_VALUES
}

/** Keys are strings by default. Returns null if they are binary, and throws if one contradicts the format. */
export function schemalessKeyConverter(records: readonly ConsumerRecord[], { keyFormat }: TopicLayout): Props | null {
  const keyed = records.filter(({ key }) => key !== null)
  if (keyed.some(({ key }) => decodeSchemaless(key!, 'text').kind !== 'text')) return null
  checkEnvelopes('key', keyed, keyFormat)
  if (keyFormat === 'envelope') return embeddedSchemaProps('key')
  const isJson = keyFormat === 'json'
  const odd = keyFormat === 'string' ? undefined : keyed.find(({ key }) => (objectIn(key!) !== null) !== isJson)
  if (odd === undefined) {
    return isJson
      ? { 'key.converter': JSON_CONVERTER, 'key.converter.schemas.enable': 'false' }
      : { 'key.converter': STRING_CONVERTER }
  }
  throw isJson
    ? unusableRecord('key', odd, 'is not a JSON object', 'To read the keys as text, add --key-format string')
    : unusableRecord('key', odd, 'is a JSON object', 'Add --key-format json to use its fields, or --key-format string')
}

function checkEnvelopes(part: Part, records: readonly ConsumerRecord[], format: string | undefined): void {
  if (format !== undefined && format !== 'envelope') return
  for (const record of records) {
    const names = Object.keys(objectIn(record[part]!) ?? { other: 0 }).sort()
    if (names.length === 0 || (names.join() === 'payload,schema') === (format === 'envelope')) continue
    const flag = `--${part}-format`
    throw format === 'envelope'
      ? unusableRecord(part, record, 'has no embedded schema', `Specify the format with ${flag}`)
      : unusableRecord(part, record, 'has an embedded schema', `Add ${flag} envelope to use it, or ${flag} json`)
  }
}

function embeddedSchemaProps(part: Part): Props {
  return {
    [`${part}.converter`]: JSON_CONVERTER,
    [`${part}.converter.schemas.enable`]: 'true',
    [`${part}.converter.replace.null.with.default`]: 'false',
  }
}

export function objectIn(bytes: Buffer): object | null {
  const decoded = decodeSchemaless(bytes, 'json')
  if (decoded.kind !== 'json') return null
  // JsonConverter writes a deleted row as `null`.
  return decoded.value === null ? {} : isFields(decoded.value) ? decoded.value : null
}
