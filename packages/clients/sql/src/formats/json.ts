/** Between the types of SQL, JSON, and JSON Schema. The forms are those of Kafka Connect, as in ksqlDB. */
import { DAY_MS, Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import {
  ANY,
  arrayOf,
  BIGINT,
  BOOLEAN,
  BYTES,
  DOUBLE,
  decimal,
  INTEGER,
  itemOf,
  mapOf,
  named,
  type SqlType,
  STRING,
  structOf,
} from '../types/type.ts'

const CONNECT = 'org.apache.kafka.connect.data.'
const TO_JSON: Readonly<Record<string, object>> = {
  BOOLEAN: { type: 'boolean' },
  INTEGER: { type: 'integer', 'connect.type': 'int32' },
  BIGINT: { type: 'integer', 'connect.type': 'int64' },
  DOUBLE: { type: 'number', 'connect.type': 'float64' },
  STRING: { type: 'string' },
  BYTES: { type: 'string', 'connect.type': 'bytes' },
  DATE: { type: 'integer', title: `${CONNECT}Date`, 'connect.type': 'int32' },
  TIME: { type: 'integer', title: `${CONNECT}Time`, 'connect.type': 'int32' },
  TIMESTAMP: { type: 'integer', title: `${CONNECT}Timestamp`, 'connect.type': 'int64' },
}

export function jsonSchema(type: SqlType): object {
  const optional = (inner: SqlType): object => ({ oneOf: [{ type: 'null' }, jsonSchema(inner)] })
  if (type.kind === 'ARRAY') return { type: 'array', items: optional(type.item) }
  if (type.kind === 'MAP') return { type: 'object', 'connect.type': 'map', additionalProperties: optional(type.item) }
  if (type.kind === 'DECIMAL') {
    const parameters = { 'connect.decimal.precision': `${type.precision}`, scale: `${type.scale}` }
    return { type: 'number', title: `${CONNECT}Decimal`, 'connect.type': 'bytes', 'connect.parameters': parameters }
  }
  if (type.kind !== 'STRUCT') return TO_JSON[type.kind]!
  const properties = type.fields.map(
    (field, at) => [field.name, { 'connect.index': at, ...optional(field.type) }] as const,
  )
  return { type: 'object', properties: Object.fromEntries(properties) }
}

/** A part with a reference or with several types has the type `ANY`. */
export function jsonType(schema: Value | undefined): SqlType {
  if (!isObject(schema)) return ANY
  const {
    title,
    properties,
    oneOf = schema['anyOf'],
    'connect.type': connect,
    'connect.parameters': parameters,
  } = schema
  if (Array.isArray(oneOf)) {
    const others = (oneOf as readonly Value[]).filter((one) => !isObject(one) || one['type'] !== 'null')
    return others.length === 1 ? jsonType(others[0]) : ANY
  }
  const [type, ...others] = [schema['type']].flat().filter((one) => one !== 'null')
  const time = ['Date', 'Time', 'Timestamp'].find((name) => title === CONNECT + name)
  if (others.length > 0) return ANY
  if (time !== undefined) return { kind: time.toUpperCase() as 'TIME' }
  if (title === `${CONNECT}Decimal` && isObject(parameters))
    return decimal(Number(parameters['connect.decimal.precision'] ?? 64), Number(parameters['scale'] ?? 0))
  if (isObject(properties))
    return structOf(Object.entries(properties).map(([name, one]) => ({ name, type: jsonType(one) })))
  if (type === 'object') return mapOf(jsonType(schema['additionalProperties']))
  if (type === 'array') return arrayOf(jsonType(schema['items']))
  if (type === 'integer') return connect === 'int32' ? INTEGER : BIGINT
  if (type === 'string') return connect === 'bytes' ? BYTES : STRING
  return type === 'number' ? DOUBLE : type === 'boolean' ? BOOLEAN : ANY
}

/** A date is its number of days, other times are ms, and bytes are base64. Fields get the names that `type` has. */
export function jsonValue(value: Value, type: SqlType = ANY): Value {
  if (value instanceof Time) return value.kind === 'date' ? value.ms / DAY_MS : value.ms
  if (Buffer.isBuffer(value)) return value.toString('base64')
  if (Array.isArray(value)) return value.map((one: Value) => jsonValue(one, itemOf(type)))
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => {
      const field = type.kind === 'STRUCT' ? named(type.fields, name) : undefined
      return [field?.name ?? name, jsonValue(one, field?.type ?? itemOf(type))]
    }),
  )
}
