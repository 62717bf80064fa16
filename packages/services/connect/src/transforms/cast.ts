import { Decimal } from '@ottla/base'
import { list } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { exactNumber, textOf } from '../converters/simple.ts'
import { LogicalType, type Schema, type SchemaType } from '../data/schema.ts'
import { type Fields, isFields, kindOf, MS_PER_DAY } from '../data/values.ts'
import { ConfigError, DataError } from '../errors.ts'
import { changeFields, USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { keyValueTransformations, oncePerSchema, type TransformationType } from './transformation.ts'

const config = {
  spec: list('The casts to apply, as `field:type,other:type`, or a single type for the entire key or value.'),
  ...useDefaultsSetting,
} satisfies ConfigDef

const CAST_TYPES: Readonly<Record<string, SchemaType>> = {
  int8: 'int8',
  int16: 'int16',
  int32: 'int32',
  int64: 'int64',
  float32: 'float',
  float64: 'double',
  boolean: 'boolean',
  string: 'string',
}
const INTEGER_BITS: Readonly<Partial<Record<SchemaType, number>>> = { int8: 8, int16: 16, int32: 32, int64: 64 }

/** Changes the types of values. */
export const cast: readonly TransformationType[] = keyValueTransformations(
  'Cast',
  config,
  ({ spec, [USE_DEFAULTS_CONFIG]: defaults }) => {
    const { whole, fields: casts } = parseCasts(spec)
    if (whole !== null) {
      const changed = oncePerSchema((schema) => castSchema(schema, whole))
      return ({ schema, value }) => ({
        schema: schema === null ? null : changed(schema),
        value: castValue(value ?? null, whole, schema),
      })
    }
    return changeFields({
      name: 'Cast',
      useDefaults: defaults,
      schema: ({ fields = [], ...schema }) => ({
        ...schema,
        fields: fields.map((field) => {
          const type = casts.get(field.name)
          return type === undefined ? field : { name: field.name, schema: castSchema(field.schema, type) }
        }),
      }),
      value: (fields, schema) => {
        const changed = [...casts].flatMap(([name, type]) => {
          const field = schema?.fields?.find((candidate) => candidate.name === name)
          if (schema !== null && field === undefined) return []
          return [[name, castValue(fields[name] ?? null, type, field?.schema ?? null)]]
        })
        return { ...fields, ...(Object.fromEntries(changed) as Fields) }
      },
    })
  },
)

function parseCasts(spec: readonly string[]): { whole: SchemaType | null; fields: ReadonlyMap<string, SchemaType> } {
  const fields = new Map<string, SchemaType>()
  let whole: SchemaType | null = null
  for (const mapping of spec) {
    const parts = mapping.split(':')
    const type = CAST_TYPES[parts.at(-1)!.trim().toLowerCase()]
    if (parts.length > 2 || type === undefined) throw new ConfigError(`Invalid type found in casting spec: ${mapping}`)
    if (parts.length === 1) whole = type
    else fields.set(parts[0]!.trim(), type)
  }
  if (spec.length === 0) throw new ConfigError('Must specify at least one field to cast.')
  if (whole !== null && spec.length > 1) {
    throw new ConfigError(
      'Cast transformations that specify a type to cast the entire value to may ONLY specify a single cast in their spec',
    )
  }
  return { whole, fields }
}

function castSchema(schema: Schema, type: SchemaType): Schema {
  return {
    type,
    ...(schema.optional === true ? { optional: true } : {}),
    ...(schema.default === undefined ? {} : { default: castValue(schema.default, type, schema) }),
  }
}

function castValue(value: unknown, type: SchemaType, schema: Schema | null): unknown {
  if (value === null) return null
  if (type === 'string') return castToString(value, schema)
  const plain = value instanceof Date ? dateToNumber(value, schema) : value instanceof Decimal ? Number(value) : value
  if (
    typeof plain !== 'number' &&
    typeof plain !== 'bigint' &&
    typeof plain !== 'boolean' &&
    typeof plain !== 'string'
  ) {
    throw new DataError(`Cast cannot convert ${kindOf(value)} to ${type}`)
  }
  if (type === 'boolean') {
    return typeof plain === 'string' ? plain.toLowerCase() === 'true' : Boolean(Math.trunc(Number(plain)))
  }
  const bits = INTEGER_BITS[type]
  return bits === undefined ? castToFloat(plain, type) : castToInteger(plain, type, bits)
}

/** Days for a date, otherwise milliseconds. */
function dateToNumber(date: Date, schema: Schema | null): number {
  return schema?.name === LogicalType.date ? Math.floor(date.getTime() / MS_PER_DAY) : date.getTime()
}

function castToString(value: unknown, schema: Schema | null): string {
  if (isFields(value) || Array.isArray(value)) throw new DataError(`Cast cannot convert ${kindOf(value)} to a string`)
  if (!(value instanceof Date)) return textOf(null, value)
  const iso = value.toISOString()
  if (schema?.name === LogicalType.date) return iso.slice(0, 10)
  return schema?.name === LogicalType.time ? iso.slice(11) : iso
}

function castToFloat(value: number | bigint | boolean | string, type: SchemaType): number {
  const number = Number(value)
  if (Number.isNaN(number) || value === '') throw outOfRange(type)
  return type === 'float' ? Math.fround(number) : number
}

/** Numbers overflow as in Java. Strings must be in range. */
function castToInteger(value: number | bigint | boolean | string, type: SchemaType, bits: number): number | bigint {
  if (typeof value !== 'string') {
    const whole = typeof value === 'bigint' ? value : BigInt(Math.trunc(Number(value)))
    return exactNumber(BigInt.asIntN(bits, whole))
  }
  if (!/^[+-]?\d+$/.test(value)) throw outOfRange(type)
  const whole = BigInt(value.replace('+', ''))
  if (BigInt.asIntN(bits, whole) !== whole) throw outOfRange(type)
  return exactNumber(whole)
}

function outOfRange(type: SchemaType): DataError {
  return new DataError(`a value is out of range for the requested data type ${type}`)
}
