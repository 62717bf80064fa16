/** Exact text for logical types, for stores that would otherwise receive a count of days or a struct of bytes. */
import { readTimeNanos, readVariableDecimal, semanticTypeOf } from '@ottla/schema/type-mapping'
import { DAY_US, floorDiv, isoDate, isoTimeOfDay } from '../connectors/debezium/times.ts'
import { DataError, withDataErrors } from '../errors.ts'
import { plainDecimal } from './decimal.ts'
import { LogicalType, type Schema } from './schema.ts'
import { entriesOf, type Fields, itemsOf, kindOf, mapOf } from './values.ts'

/** The schema names of these strings, from which a sink chooses its column types. Times are in ISO 8601. */
export const TextType = {
  date: 'ottla.text.Date',
  time: 'ottla.text.Time',
  timestamp: 'ottla.text.Timestamp',
  zonedTimestamp: 'ottla.text.ZonedTimestamp',
  decimal: 'ottla.text.Decimal',
} as const

/** Debezium's numbers for infinity are beyond this. */
export const INFINITY_THRESHOLD_US = 9_200_000_000_000_000_000n
const HOUR_US = DAY_US / 24n

export interface Conversion {
  readonly schema: Schema
  /** Throws a DataError. */
  readonly convert: (value: unknown) => unknown
}

/** Converts times, bit strings and variable-scale decimals at any depth. Equal times get equal text in every unit. */
export function textConversion(schema: Schema): Conversion {
  const conversion = scalarConversion(schema) ?? nestedConversion(schema)
  return { ...conversion, convert: (value) => ((value ?? null) === null ? null : conversion.convert(value)) }
}

function scalarConversion(schema: Schema): Conversion | null {
  const type = semanticTypeOf(schema)
  const text: Schema = { type: 'string', optional: schema.optional === true }
  if (type?.kind === 'bits') return { schema: text, convert: (bytes) => formatBits(bytes as Uint8Array, schema) }
  if (type?.kind === 'decimal' && type.scale === undefined) {
    return { schema: { ...text, name: TextType.decimal }, convert: formatVariableDecimal }
  }
  if (type === null || !('isZoned' in type)) return null
  const isInstant = type.kind === 'timestamp' && (type.isZoned || schema.name === LogicalType.timestamp)
  return {
    schema: { ...text, name: isInstant ? TextType.zonedTimestamp : TextType[type.kind] },
    convert: (value) => formatIso(type.kind, requireNanos(schema, value), isInstant ? 'Z' : ''),
  }
}

function nestedConversion(schema: Schema): Conversion {
  if (schema.type === 'array') {
    const items = textConversion(schema.items!)
    return { schema: { ...schema, items: items.schema }, convert: (array) => itemsOf(array).map(items.convert) }
  }
  if (schema.type === 'map') {
    const values = textConversion(schema.values!)
    return {
      schema: { ...schema, values: values.schema },
      convert: (map) =>
        mapOf(
          schema.keys!,
          entriesOf(map).map(([key, value]) => [key, values.convert(value)]),
        ),
    }
  }
  if (schema.type !== 'struct') return { schema, convert: (value) => value }
  const fields = schema.fields!.map((field) => ({ name: field.name, ...textConversion(field.schema) }))
  return {
    schema: { ...schema, fields: fields.map((field) => ({ name: field.name, schema: field.schema })) },
    convert: (struct) =>
      Object.fromEntries(fields.map(({ name, convert }) => [name, convert((struct as Fields)[name])])),
  }
}

function formatIso(kind: 'date' | 'time' | 'timestamp', nanos: bigint, zone: string): string {
  const us = floorDiv(nanos, 1000n)
  if (us > INFINITY_THRESHOLD_US || us < -INFINITY_THRESHOLD_US) return us > 0n ? 'infinity' : '-infinity'
  if (kind === 'date') return isoDate(us)
  const extraDigits = nanos === us * 1000n ? '' : String(nanos - us * 1000n).padStart(3, '0')
  return (kind === 'time' ? formatTimeOfDay(us) : `${isoDate(us)}T${isoTimeOfDay(us, 6)}`) + extraDigits + zone
}

/** Since the epoch, or since midnight. Throws a DataError. */
export function requireNanos(schema: Schema, value: unknown): bigint {
  const nanos = readTimeNanos(schema, value)
  if (nanos === null) throw new DataError(`${kindOf(value)} is not a valid ${schema.avroLogicalType ?? schema.name}`)
  return nanos
}

/** A time of MySQL may be negative, or longer than a day. */
export function formatTimeOfDay(us: bigint): string {
  const size = us < 0n ? -us : us
  return `${us < 0n ? '-' : ''}${String(size / HOUR_US).padStart(2, '0')}${isoTimeOfDay(size, 6).slice(2)}`
}

/** Formats little-endian bytes as a string of binary digits. */
export function formatBits(bytes: Uint8Array, { parameters }: Schema): string {
  const length = Number(parameters?.['length'])
  const digits = BigInt(`0x0${Buffer.from(bytes).reverse().toString('hex')}`).toString(2)
  // A variable-length column reports the maximum int32 as its length.
  return length < 2 ** 16 ? digits.padStart(length, '0') : digits
}

export function formatVariableDecimal(struct: unknown): string {
  return withDataErrors(() => {
    const decimal = readVariableDecimal(struct)
    if (decimal === null) throw new DataError('a VariableScaleDecimal requires the fields scale and value')
    return plainDecimal(decimal)
  })
}
