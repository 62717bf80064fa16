/** Kafka Connect's JSON with `schema` and `payload`, in which tables are captured if there is no registry. */
import { Decimal } from '@ottla/base'
import { readTimeNanos, semanticTypeOf } from '@ottla/schema/type-mapping'
import { BadRecord } from '../errors.ts'
import { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { type Field, findByName } from '../types/type.ts'

/**
 * Returns the payload of such a value, unless the columns describe the wrapper itself. `columns` is null for a
 * captured table, where they never do. Throws BadRecord.
 */
export function withoutEmbeddedSchema(value: Value, columns: readonly Field[] | null): Value {
  if (!isObject(value)) return value
  const { schema, payload } = value
  if (!isObject(schema) || payload === undefined || Object.keys(value).length !== 2) return value
  const fields = isObject(payload) ? Object.keys(payload) : []
  const isRowField = (name: string): boolean =>
    columns === null || (!['schema', 'payload'].includes(name) && findByName(columns, name) !== undefined)
  if (schema['type'] !== 'struct' || !fields.some(isRowField)) return value
  try {
    return decode(payload, schema)
  } catch (error) {
    throw new BadRecord(`the record does not match its embedded schema: ${(error as Error).message}`)
  }
}

function decode(value: Value, schema: Value | undefined): Value {
  if (value === null || !isObject(schema)) return value
  const semantic = semanticTypeOf(schema)
  if (semantic?.kind === 'decimal') {
    const [bytes, scale] = isObject(value) ? [value['value'], value['scale']] : [value, semantic.scale]
    return typeof bytes === 'string' ? Decimal.fromBytes(Buffer.from(bytes, 'base64'), Number(scale)) : value
  }
  if (semantic !== null && 'isZoned' in semantic && typeof value !== 'string') {
    const nanos = readTimeNanos(schema, value)
    return nanos === null ? value : new Time(semantic.kind, nanos)
  }
  if (Array.isArray(value)) return value.map((item: Value) => decode(item, schema['items']))
  const { fields } = schema
  if (!isObject(value) || !Array.isArray(fields)) return value
  const schemas = new Map((fields as Value[]).filter(isObject).map((field) => [field['field'], field]))
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, decode(item, schemas.get(name))]))
}
