/** SQL values in the representation that each encoder takes. */
import { Decimal } from '@ottla/base'
import {
  type Avro,
  mapEntry,
  type ParsedProto,
  type ProtoField,
  type ProtoMessage,
  TYPES,
  timeUnitOf,
} from '@ottla/schema'
import { timeMessage } from '@ottla/schema/type-mapping'
import { DAY_MS, Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject, type JsonObject } from '../plan/row.ts'
import { ANY, findByName, itemOf, type SqlType } from '../types/type.ts'

function withoutNull(avro: Avro): Avro {
  const others = avro.kind === 'union' ? avro.branches.filter(({ kind }) => kind !== 'null') : []
  return others.length === 1 ? others[0]! : avro
}

/** Converts a value to the schema's field names and time units. */
export function avroValue(value: Value, given: Avro): unknown {
  const avro = withoutNull(given)
  const unit = timeUnitOf(avro)
  if (value === null || typeof value !== 'object') return value
  if ('nanos' in value && typeof value.nanos === 'bigint' && unit !== null) return (value as Time).nanos / unit[1]
  if (avro.kind === 'array' && Array.isArray(value)) return value.map((one: Value) => avroValue(one, avro.items))
  if (avro.kind !== 'map' && avro.kind !== 'record') return value
  return Object.fromEntries(
    Object.entries(value as JsonObject).map(([name, one]) => {
      const field = avro.kind === 'map' ? { name, type: avro.values } : findByName(avro.fields, name)
      if (field === undefined) throw new TypeError(`the schema has no field ${name}`)
      return [field.name, avroValue(one, field.type)]
    }),
  )
}

/** Encodes dates as epoch days, other times as ms and bytes as base64. Field names are spelled as in `type`. */
export function jsonValue(value: Value, type: SqlType = ANY): Value {
  if (value instanceof Time) return value.kind === 'date' ? value.ms / DAY_MS : value.ms
  if (Buffer.isBuffer(value)) return value.toString('base64')
  if (Array.isArray(value)) return value.map((one: Value) => jsonValue(one, itemOf(type)))
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => {
      const field = type.kind === 'STRUCT' ? findByName(type.fields, name) : undefined
      return [field?.name ?? name, jsonValue(one, field?.type ?? itemOf(type))]
    }),
  )
}

/** Converts a value to the schema's field names and well-known types. */
export function protobufValue(value: Value, parsed: ParsedProto, message: ProtoMessage): unknown {
  if (value instanceof Decimal)
    return { value: Buffer.from(value.toBytes()), precision: value.precision, scale: value.scale }
  if (value instanceof Time) return timeMessage(value.kind, value.date, Number(value.as('time').nanos % 1_000_000_000n))
  if (!isObject(value)) return value
  const single = (one: Value, { type, typeName }: ProtoField): unknown =>
    TYPES[type] === 'message' ? protobufValue(one, parsed, parsed.message(typeName!)!) : one
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => {
      const field = findByName(message.field, name)
      if (field === undefined || one === null) return [field?.name ?? name, one]
      const item = mapEntry(message, field)?.field[1]
      if (item !== undefined && isObject(one))
        return [field.name, Object.fromEntries(Object.entries(one).map(([key, inner]) => [key, single(inner, item)]))]
      return [field.name, Array.isArray(one) ? one.map((inner: Value) => single(inner, field)) : single(one, field)]
    }),
  )
}
