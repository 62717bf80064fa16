import { decimalToBytes, scaleOf } from '../data/decimal.ts'
import { LogicalType, type Schema } from '../data/schema.ts'
import { entriesOf, fieldsOf, itemsOf, MS_PER_DAY, msOf, valueOf } from '../data/values.ts'

/** Connect has no unions. A struct with this name has a field for each type, and only one of them is set. */
export const UNION = 'io.confluent.connect.avro.Union'

/** Maps with other keys than texts are lists of entries in Avro. */
export function hasTextKeys({ keys }: Schema): boolean {
  return keys?.type === 'string' && keys.optional !== true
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
  if (name === LogicalType.date) return Math.floor(msOf(name, value) / MS_PER_DAY)
  if (name === LogicalType.time || name === LogicalType.timestamp) return msOf(name, value)
  // Numbers, texts and booleans stay as they are.
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check
  switch (schema.type) {
    case 'struct': {
      const fields = fieldsOf(value, 'a struct')
      const entries = schema.fields!.map(
        (field) =>
          [field.name, toAvro(field.schema, valueOf(fields, field.name, undefined, false), keepsNull)] as const,
      )
      return name === UNION ? (entries.find(([, one]) => one !== null)?.[1] ?? null) : Object.fromEntries(entries)
    }
    case 'array':
      return itemsOf(value).map((item) => toAvro(schema.items!, item, keepsNull))
    case 'map': {
      const entries = entriesOf(value).map(([key, one]) => [key, toAvro(schema.values!, one, keepsNull)] as const)
      if (hasTextKeys(schema)) return Object.fromEntries(entries)
      return entries.map(([key, one]) => ({ key: toAvro(schema.keys!, key), value: one }))
    }
    default:
      return value
  }
}
