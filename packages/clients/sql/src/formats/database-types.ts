/** The column types of captured tables that Avro's decoder leaves as strings and structs. */
import { isAvro, type KnownSchema } from '@ottla/schema'
import { timeUnitByName } from '@ottla/schema/avro'
import { type DataType, fromAvro, semanticTypeOf } from '@ottla/schema/type-mapping'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { coerce } from '../types/coerce.ts'
import { DATE, NUMBER, type SqlType } from '../types/type.ts'

export const MAX_TYPES = 10_000

/** The SQL type of a plain `numeric`, or of a time that is text or finer than milliseconds. Otherwise null. */
export function databaseTypeOf({ kind, logical, annotations = {} }: DataType): SqlType | null {
  const semantic = semanticTypeOf(annotations)
  if (semantic?.kind === 'decimal') return kind === 'struct' ? NUMBER : null
  if (semantic === null || !('isZoned' in semantic)) return null
  const storedAs = annotations.avroLogicalType ?? annotations.name!
  const isFine = logical !== undefined && (timeUnitByName(storedAs)?.[1] ?? Infinity) < 1_000_000n
  if (kind !== 'string' && !isFine) return null
  return semantic.kind === 'date' ? DATE : { kind: semantic.kind === 'time' ? 'TIME' : 'TIMESTAMP', storedAs }
}

type Converter = (value: Value) => Value

const converters = new WeakMap<object, Converter | null>()

/** For undeclared topics, which have no column types to coerce their values to. Throws BadRecord. */
export function withDatabaseTypes(value: Value, { schema }: KnownSchema): Value {
  if (!isAvro(schema)) return value
  if (!converters.has(schema)) {
    try {
      converters.set(schema, converterFor(fromAvro(schema.type, MAX_TYPES), 'the value'))
    } catch (error) {
      // The columns of a schema that is too large to map have no types either.
      if (!(error instanceof RangeError)) throw error
      converters.set(schema, null)
    }
  }
  return converters.get(schema)?.(value) ?? value
}

/** null if no value of the type needs a conversion. */
function converterFor(type: DataType, name: string): Converter | null {
  const target = type.logical === undefined ? databaseTypeOf(type) : null
  if (target !== null) return (value) => coerce(value, target, name)
  if (type.kind === 'array') {
    const convert = converterFor(type.items, name)
    return convert && ((value) => (Array.isArray(value) ? value.map(convert) : value))
  }
  if (type.kind !== 'struct') return null
  const fields = type.fields.flatMap((field) => {
    const convert = converterFor(field.type, field.name)
    return convert === null ? [] : [[field.name, convert] as const]
  })
  if (fields.length === 0) return null
  return (value) =>
    isObject(value)
      ? { ...value, ...Object.fromEntries(fields.map(([field, convert]) => [field, convert(value[field] ?? null)])) }
      : value
}
