import { decimalToBytes, scaleOf } from '../data/decimal.ts'
import { LogicalType, type Schema } from '../data/schema.ts'
import { entriesOf, fieldsOf, itemsOf, MS_PER_DAY, msOf, valueOf } from '../data/values.ts'

/** Connect has no unions. A struct with this name has a field for each type, and only one of them is set. */
export const UNION = 'io.confluent.connect.avro.Union'
/** An enum is a string. The parameter with this name has the name of the enum, and each symbol has one below it. */
export const ENUM = 'io.confluent.connect.avro.Enum'
/** The parameter with the size of a `fixed` in a union. */
export const FIXED_SIZE = 'connect.fixed.size'

/** Maps with other keys than texts are lists of entries in Avro. */
export function hasTextKeys({ keys }: Schema): boolean {
  return keys?.type === 'string' && keys.optional !== true
}

/** True if the plain value of this branch of a union could be taken for that of another one. */
function needsName({ fields }: Schema, at: number): boolean {
  const { schema: own } = fields![at]!
  // A decimal is written as bytes here, but its branch would also take a number.
  const takes = (other: Schema): boolean =>
    formOf(other) === formOf(own) || (formOf(own) === 'number' && other.name === LogicalType.decimal)
  return fields!.some(({ schema }, other) => other !== at && takes(schema))
}

function formOf({ type }: Schema): string {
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
      if (name !== UNION) return Object.fromEntries(entries)
      const at = entries.findIndex(([, one]) => one !== null)
      if (at < 0) return null
      return needsName(schema, at) ? Object.fromEntries([entries[at]!]) : entries[at]![1]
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
