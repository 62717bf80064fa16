/** Chooses how a sink writes the records of a topic into a table. */
import type { Props } from '../config/read.ts'
import { hasSchemas, PLAIN_JSON_PROPS, STRING_CONVERTER, type TopicFormat } from './plan.ts'

const TRANSFORMS_PACKAGE = 'org.apache.kafka.connect.transforms'
const TOMBSTONE_PREDICATE = {
  predicates: 'empty',
  'predicates.empty.type': `${TRANSFORMS_PACKAGE}.predicates.RecordIsTombstone`,
}
const UNWRAP_TRANSFORM = {
  type: 'io.debezium.transforms.ExtractNewRecordState',
  'delete.tombstone.handling.mode': 'delete-to-tombstone',
}

/** `keys` are the primary key columns. `summary` is shown to the user. */
export function chooseWriteStrategy(
  keys: readonly string[],
  format?: TopicFormat,
): { summary: string; settings: Props } {
  const { keyFields = [], isKeyPrimitive = true, hasChanges = false } = format ?? {}
  const isInKey = keyFields === 'primary key' || keys.every((name) => keyFields.includes(name))
  const deletes = isInKey && (isKeyPrimitive ? keys.length === 1 : keys.length > 0)
  const steps: Record<string, Props> = hasChanges ? { row: UNWRAP_TRANSFORM } : {}
  if (!deletes) {
    steps['rows'] = { type: `${TRANSFORMS_PACKAGE}.Filter`, predicate: 'empty' }
  }
  // The sampled keys may match this field by coincidence, so only tombstones rely on the record key.
  else if (isKeyPrimitive) {
    steps['key'] = { type: `${TRANSFORMS_PACKAGE}.ValueToKey`, fields: keys[0]!, predicate: 'empty', negate: 'true' }
  }
  const mode = deletes ? { 'pk.mode': 'record_key', 'delete.enabled': 'true' } : { 'pk.mode': 'record_value' }
  const settings = {
    ...(keys.length === 0 ? {} : { 'insert.mode': 'upsert', 'pk.fields': keys.join(','), ...mode }),
    ...transformChainProps(steps),
    ...(deletes && !isKeyPrimitive ? {} : TOMBSTONE_PREDICATE),
    ...(deletes ? format!.key : { 'key.converter': STRING_CONVERTER }),
    ...(hasSchemas(format?.value) || keyFields === 'primary key' ? format!.value : PLAIN_JSON_PROPS),
  }
  return { summary: summarize(keys, deletes), settings }
}

function summarize(keys: readonly string[], deletes: boolean): string {
  if (keys.length === 0) return 'a new row for each record. Deleted rows stay, because the table has no primary key'
  const names = keys.join(' and ')
  const tombstones = deletes
    ? `A record without a value deletes the row whose ${names} is in its key`
    : `Deleted rows stay, because the keys of the records are not known to be ${names}`
  return `a record replaces the row with the same ${names}. ${tombstones}`
}

function transformChainProps(steps: Readonly<Record<string, Props>>): Props {
  const settings = Object.entries(steps).flatMap(([step, own]) =>
    Object.entries(own).map(([name, value]) => [`transforms.${step}.${name}`, value] as const),
  )
  return settings.length === 0 ? {} : { transforms: Object.keys(steps).join(','), ...Object.fromEntries(settings) }
}
