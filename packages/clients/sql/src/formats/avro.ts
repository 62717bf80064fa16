/** Between the types of SQL and Avro. */
import { type Avro, decimalOf, timeUnitOf } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import type { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import type { JsonObject } from '../plan/row.ts'
import {
  ANY,
  arrayOf,
  BIGINT,
  BOOLEAN,
  BYTES,
  DOUBLE,
  decimal,
  INTEGER,
  mapOf,
  named,
  type SqlType,
  STRING,
  structOf,
} from '../types/type.ts'

const TO_AVRO: Readonly<Record<string, unknown>> = {
  BOOLEAN: 'boolean',
  INTEGER: 'int',
  BIGINT: 'long',
  DOUBLE: 'double',
  STRING: 'string',
  BYTES: 'bytes',
  DATE: { type: 'int', logicalType: 'date' },
  TIME: { type: 'int', logicalType: 'time-millis' },
  TIMESTAMP: { type: 'long', logicalType: 'timestamp-millis' },
}
const FROM_AVRO: Readonly<Record<string, SqlType>> = {
  boolean: BOOLEAN,
  int: INTEGER,
  long: BIGINT,
  float: DOUBLE,
  double: DOUBLE,
  string: STRING,
  enum: STRING,
  bytes: BYTES,
  fixed: BYTES,
}

/** The names and the optional fields are those of ksqlDB, so that its consumers can read the records. */
export function avroSchema(type: SqlType, name = 'io.confluent.ksql.avro_schemas.KsqlDataSourceSchema'): unknown {
  if (type.kind === 'DECIMAL')
    return { type: 'bytes', logicalType: 'decimal', precision: type.precision, scale: type.scale }
  if (type.kind === 'ARRAY') return { type: 'array', items: ['null', avroSchema(type.item, name)] }
  if (type.kind === 'MAP') return { type: 'map', values: ['null', avroSchema(type.item, `${name}_MapValue`)] }
  if (type.kind !== 'STRUCT') return TO_AVRO[type.kind]
  const fields = type.fields.map((field) => ({
    name: field.name,
    type: ['null', avroSchema(field.type, `${name}_${field.name}`)],
    default: null,
  }))
  return { type: 'record', name, fields }
}

/** A record that contains itself, and a union of several types, have the type `ANY`. */
export function avroType(
  avro: Avro,
  outer: readonly Avro[] = [],
  budget: { left: number } = { left: MAX_FIELDS },
): SqlType {
  if (--budget.left < 0) throw new SqlError(`the schema has more than ${MAX_FIELDS} fields`)
  const inner = (one: Avro): SqlType => avroType(one, [...outer, avro], budget)
  const [digits, unit] = [decimalOf(avro), timeUnitOf(avro)]
  if (digits !== null) return decimal(digits.precision, digits.scale)
  if (unit !== null) return { kind: unit[0].toUpperCase() as 'TIME' }
  if (avro.kind === 'array') return arrayOf(inner(avro.items))
  if (avro.kind === 'map') return mapOf(inner(avro.values))
  if (avro.kind === 'record')
    return outer.includes(avro) ? ANY : structOf(avro.fields.map(({ name, type }) => ({ name, type: inner(type) })))
  const only = withoutNull(avro)
  return only === avro ? (FROM_AVRO[avro.kind] ?? ANY) : inner(only)
}

export const MAX_FIELDS = 10_000

function withoutNull(avro: Avro): Avro {
  const others = avro.kind === 'union' ? avro.branches.filter(({ kind }) => kind !== 'null') : []
  return others.length === 1 ? others[0]! : avro
}

/** Gives a value the names and the units of time of a schema. */
export function avroValue(value: Value, given: Avro): unknown {
  const avro = withoutNull(given)
  const unit = timeUnitOf(avro)
  if (value === null || typeof value !== 'object') return value
  if ('nanos' in value && typeof value.nanos === 'bigint' && unit !== null) return (value as Time).nanos / unit[1]
  if (avro.kind === 'array' && Array.isArray(value)) return value.map((one: Value) => avroValue(one, avro.items))
  if (avro.kind !== 'map' && avro.kind !== 'record') return value
  return Object.fromEntries(
    Object.entries(value as JsonObject).map(([name, one]) => {
      const field = avro.kind === 'map' ? { name, type: avro.values } : named(avro.fields, name)
      if (field === undefined) throw new TypeError(`the schema has no field ${name}`)
      return [field.name, avroValue(one, field.type)]
    }),
  )
}
