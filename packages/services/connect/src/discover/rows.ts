/** The settings with which any sink receives the rows of a table or stream. See docs/design/services.md. */
import type { Props } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import { DEFAULT_KEY_COLUMN, tableRow } from '../transforms/table-row.ts'
import { hasSchemas, type PlanOptions, type TopicFormat } from './plan.ts'

/** Returns null unless the topic is known to contain rows. Throws a ConfigError if they cannot be decoded. */
export function rowFormatOf(topic: string, { formats }: PlanOptions): TopicFormat | null {
  const format = formats?.get(topic)
  if (format?.problem !== undefined) throw new ConfigError(`cannot copy topic ${topic}: ${format.problem}`)
  if (format === undefined || format.kind === 'records') return null
  return format.isKeyNamed ? format : { ...format, keyFields: [format.keyFields[0] ?? DEFAULT_KEY_COLUMN] }
}

/** Includes the bounds of a window. Empty if unknown. */
export function keyColumnsOf({ keyFields, query }: TopicFormat): readonly string[] {
  return [...keyFields, ...(query?.windowFields ?? [])]
}

export function hasColumnTypes({ value, query }: TopicFormat): boolean {
  return query !== undefined || hasSchemas(value)
}

/** The converters and the TableRow transformation, which also gets `settings`. */
export function rowProps({ key, value, kind, keyFields, query }: TopicFormat, settings: Props): Props {
  const transform = Object.entries({
    type: tableRow.class,
    mode: kind,
    'key.fields': keyFields.join(),
    'window.fields': query?.windowFields.join() ?? '',
    ...query?.schemas,
    ...settings,
  }).filter(([, text]) => text !== '')
  return {
    ...key,
    ...value,
    transforms: 'row',
    ...Object.fromEntries(transform.map(([name, text]) => [`transforms.row.${name}`, text])),
  }
}

/** Empty unless the topic is a table. */
export function tableCopyProps(topic: string, { formats, settings, merge }: PlanOptions): Props {
  if (formats?.get(topic)?.kind !== 'table' || settings?.['ottla.table.copy'] === 'false') return {}
  return { 'ottla.table.copy': 'true', ...(merge === true && { 'ottla.table.merge': 'true' }) }
}

/** `unit` is what the target stores, such as `row`. */
export function describeRows(format: TopicFormat, unit: string): string {
  if (format.kind !== 'table') return `a new ${unit} for each record`
  return `the current ${unit} for each ${keyColumnsOf(format).join(' and ') || 'key'}. A tombstone deletes the ${unit}`
}

/** For targets that receive only the values of records. */
export function describeLostKeys(topic: string, { formats }: PlanOptions): string {
  const { kind = 'records' } = formats?.get(topic) ?? {}
  return kind === 'records' ? '' : '. Warning: only values are sent, so key columns and deletes may be missing'
}
