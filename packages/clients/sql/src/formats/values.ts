/** SQL values in the representation that each encoder takes. */

import { Decimal, setField } from '@ottla/base'
import {
  type Avro,
  LABEL,
  mapEntry,
  type ParsedProto,
  type ProtoField,
  type ProtoMessage,
  TYPE_NAMES,
  timeUnitOf,
} from '@ottla/schema'
import { timeMessage, VARIABLE_SCALE_DECIMAL } from '@ottla/schema/type-mapping'
import { parseJsonValue } from '../functions/json.ts'
import { isNumber } from '../functions/numbers.ts'
import { DAY_MS, NANOS_PER_MS, Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject, type JsonObject } from '../plan/row.ts'
import { ANY, findByName, itemOf, type SqlType } from '../types/type.ts'
import { entryOf } from './schema-types.ts'

/** Receives the reason why a format or schema stores only an approximation of a value. */
export type RoundingListener = (problem: string) => void

export const TRUNCATED_TIME = 'a time is more precise than its format or schema'

function withoutNull(avro: Avro): Avro {
  const others = avro.kind === 'union' ? avro.branches.filter(({ kind }) => kind !== 'null') : []
  return others.length === 1 ? others[0]! : avro
}

/** Map keys are strings in SQL. `keyType` is the Avro or Protobuf name of their type in the schema. */
function entryList(map: JsonObject, keyType: string): Value[] {
  const parseKey = (key: string): Value =>
    /int|long|fixed\d|float|double|bool/.test(keyType) ? parseJsonValue(key) : key
  return Object.entries(map).map(([key, value]) => ({ key: parseKey(key), value }))
}

/** Converts a value to the schema's field names and time units. */
export function avroValue(value: Value, given: Avro, onRounded: RoundingListener): unknown {
  if (value === null || typeof value === 'string') return value
  const avro = withoutNull(given)
  if (avro.kind === 'record' && avro.name === VARIABLE_SCALE_DECIMAL && isNumber(value)) {
    // Equal numbers must have equal bytes, because they can be keys.
    const trimmed = Decimal.of(value).trimmed()
    const decimal = trimmed.withScale(Math.max(0, trimmed.scale))
    return { scale: decimal.scale, value: decimal.toBytes() }
  }
  if (typeof value !== 'object') return value
  if (value instanceof Time) return avroTime(value, avro, onRounded)
  if (avro.kind === 'array' && Array.isArray(value)) {
    return value.map((value: Value) => avroValue(value, avro.items, onRounded))
  }
  if (avro.kind === 'array' && isObject(value)) {
    const item = withoutNull(avro.items)
    const entry = item.kind === 'record' ? entryOf(item.fields) : null
    if (entry !== null) return avroValue(entryList(value, withoutNull(entry.key.type).kind), avro, onRounded)
  }
  return avro.kind === 'map' || avro.kind === 'record' ? avroFields(value as JsonObject, avro, onRounded) : value
}

function avroFields(
  value: JsonObject,
  avro: Avro & { readonly kind: 'map' | 'record' },
  onRounded: RoundingListener,
): object {
  const converted: Record<string, unknown> = {}
  for (const name of Object.keys(value)) {
    const item = value[name]!
    const field = avro.kind === 'map' ? { name, type: avro.values } : findByName(avro.fields, name)
    if (field === undefined) throw new TypeError(`cannot write the row as Avro: the schema has no field ${name}`)
    // As in ksqlDB, a field that cannot be null gets its default. The encoder fills it in.
    const usesDefault = item === null && 'default' in field && field.type.kind !== 'union'
    if (usesDefault && field.type.kind !== 'null') {
      onRounded(`${name} is null, but its field in the schema is not nullable`)
    }
    setField(converted, field.name, usesDefault ? undefined : avroValue(item, field.type, onRounded))
  }
  return converted
}

function avroTime(time: Time, avro: Avro, onRounded: RoundingListener): unknown {
  if (avro.kind === 'string') return time.kind === 'timestamp' ? String(time) : `${String(time)}Z`
  const unit = timeUnitOf(avro)?.[1]
  if (unit === undefined) return time
  if (time.nanos % unit !== 0n) onRounded(TRUNCATED_TIME)
  return time.nanos / unit
}

/** True if a format that stores times as milliseconds would truncate a part of the value. */
export function hasSubMillisecondTime(value: Value): boolean {
  if (value instanceof Time) return value.nanos % NANOS_PER_MS !== 0n
  if (Array.isArray(value)) return value.some(hasSubMillisecondTime)
  return isObject(value) && Object.values(value).some(hasSubMillisecondTime)
}

/** Encodes dates as epoch days, other times as ms and bytes as base64. Field names are spelled as in `type`. */
export function jsonValue(value: Value, type: SqlType = ANY): Value {
  if (typeof value !== 'object') return value
  if (value instanceof Time) return value.kind === 'date' ? value.ms / DAY_MS : value.ms
  if (Buffer.isBuffer(value)) return value.toString('base64')
  if (Array.isArray(value)) return value.map((value: Value) => jsonValue(value, itemOf(type)))
  if (!isObject(value)) return value
  if (type.kind === 'ARRAY') return jsonValue(entryList(value, 'string'), type)
  const object: Record<string, Value> = {}
  for (const name in value) {
    const field = type.kind === 'STRUCT' ? findByName(type.fields, name) : undefined
    setField(object, field?.name ?? name, jsonValue(value[name]!, field?.type ?? itemOf(type)))
  }
  return object
}

function reportLostNull(field: ProtoField, { file }: ParsedProto, onRounded: RoundingListener): void {
  const { name, label, type, oneofIndex, proto3Optional } = field
  if (label === LABEL.repeated) return onRounded(`${name} is null, which Protobuf stores as an empty collection`)
  if (file.syntax !== 'proto3' || TYPE_NAMES[type] === 'message' || proto3Optional || oneofIndex !== undefined) return
  onRounded(
    `${name} is null, which Protobuf stores as zero or an empty string. Create the topic with value_protobuf_nullable_representation = 'optional'`,
  )
}

/** Converts a value to the schema's field names and well-known types. */
export function protobufValue(
  value: Value,
  parsed: ParsedProto,
  message: ProtoMessage,
  onRounded: RoundingListener,
): unknown {
  if (value instanceof Decimal) {
    return { value: Buffer.from(value.toBytes()), precision: value.precision, scale: value.scale }
  }
  if (value instanceof Time) return timeMessage(value.kind, value.date, Number(value.as('time').nanos % 1_000_000_000n))
  // A primitive in place of a message is the content of a wrapper.
  if (!isObject(value)) return value === null ? null : { value }
  const single = (value: Value, { type, typeName }: ProtoField): unknown =>
    TYPE_NAMES[type] === 'message' ? protobufValue(value, parsed, parsed.message(typeName!)!, onRounded) : value
  return Object.fromEntries(
    Object.entries(value).map(([name, candidate]) => {
      const field = findByName(message.field, name)
      if (field !== undefined && candidate === null) reportLostNull(field, parsed, onRounded)
      if (field === undefined || candidate === null) return [field?.name ?? name, candidate]
      const item = mapEntry(message, field)?.field[1]
      if (item !== undefined && isObject(candidate)) {
        return [
          field.name,
          Object.fromEntries(Object.entries(candidate).map(([key, inner]) => [key, single(inner, item)])),
        ]
      }
      const isMessageList = field.label === LABEL.repeated && TYPE_NAMES[field.type] === 'message'
      const entry = isMessageList ? entryOf(parsed.message(field.typeName!)!.field) : null
      const items =
        entry !== null && isObject(candidate) ? entryList(candidate, TYPE_NAMES[entry.key.type]!) : candidate
      return [
        field.name,
        Array.isArray(items) ? items.map((inner: Value) => single(inner, field)) : single(items, field),
      ]
    }),
  )
}
