import { hasTextKeys, UNION } from '@ottla/schema/connect-schema'
import { toAvroSchema } from '@ottla/schema/type-mapping'
import { decimalToBytes, scaleOf } from '../data/decimal.ts'
import { LogicalType, type Schema } from '../data/schema.ts'
import { entriesOf, type Fields, itemsOf, MS_PER_DAY, requireFields, toEpochMs, valueOf } from '../data/values.ts'
import { withDataErrors } from '../errors.ts'

/** Whether a bare value of this union branch could be mistaken for another branch. */
function needsBranchName({ fields }: Schema, index: number): boolean {
  const { schema: own } = fields![index]!
  // A decimal is written as bytes here, but its branch would also take a number.
  const takes = (other: Schema): boolean =>
    jsRepresentationOf(other) === jsRepresentationOf(own) ||
    (jsRepresentationOf(own) === 'number' && other.name === LogicalType.decimal)
  return fields!.some(({ schema }, other) => other !== index && takes(schema))
}

function jsRepresentationOf({ type }: Schema): string {
  return /^(?:int|float|double)/.test(type) ? 'number' : type === 'map' ? 'struct' : type
}

/**
 * The value in the form that the Avro schema of `schema` needs. With `keepsNull`, the default does not replace a null
 * that the schema allows.
 */
export function toAvro(schema: Schema, given: unknown, keepsNull = false): unknown {
  const value = given ?? (keepsNull && schema.optional === true ? null : (schema.default ?? null))
  if (value === null) return null
  const { name } = schema
  if (name === LogicalType.decimal) return decimalToBytes(value as string, scaleOf(schema))
  if (name === LogicalType.date) return Math.floor(toEpochMs(name, value) / MS_PER_DAY)
  if (name === LogicalType.time || name === LogicalType.timestamp) return toEpochMs(name, value)
  // Numbers, strings and booleans need no conversion.
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check
  switch (schema.type) {
    case 'struct': {
      const fields = requireFields(value, 'a struct')
      const entries = schema.fields!.map(
        (field) =>
          [field.name, toAvro(field.schema, valueOf(fields, field.name, undefined, false), keepsNull)] as const,
      )
      if (name !== UNION) return Object.fromEntries(entries)
      const index = entries.findIndex(([, item]) => item !== null)
      if (index < 0) return null
      return needsBranchName(schema, index) ? Object.fromEntries([entries[index]!]) : entries[index]![1]
    }
    case 'array':
      return itemsOf(value).map((item) => toAvro(schema.items!, item, keepsNull))
    case 'map': {
      const entries = entriesOf(value).map(([key, item]) => [key, toAvro(schema.values!, item, keepsNull)] as const)
      if (hasTextKeys(schema)) return Object.fromEntries(entries)
      return entries.map(([key, item]) => ({ key: toAvro(schema.keys!, key), value: item }))
    }
    default:
      return value
  }
}

/** The Avro schema as JSON. Throws DataError. */
export function avroSchemaOf(schema: Schema, hasMetadata = true): string {
  return withDataErrors(() =>
    toAvroSchema(schema, { hasMetadata, encodeDefault: (inner) => defaultOf(inner, inner.default) }),
  )
}

/** In Avro, the bytes of a default are a string with one character for each byte, and a union names no branch. */
function defaultOf(schema: Schema, given: unknown): unknown {
  if ((given ?? null) === null) return null
  if (schema.type === 'struct') {
    const parts = schema.fields!.map(({ name, schema: inner }) => {
      return [name, defaultOf(inner, (given as Fields)[name] ?? inner.default)] as const
    })
    return schema.name === UNION ? (parts.find(([, item]) => item !== null)?.[1] ?? null) : Object.fromEntries(parts)
  }
  if (schema.type === 'array') return itemsOf(given).map((item) => defaultOf(schema.items!, item))
  if (schema.type === 'map') {
    const entries = entriesOf(given).map(([key, item]) => [
      defaultOf(schema.keys!, key),
      defaultOf(schema.values!, item),
    ])
    return hasTextKeys(schema) ? Object.fromEntries(entries) : entries.map(([key, value]) => ({ key, value }))
  }
  const value = toAvro(schema, given)
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  return value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : value
}
