/** Iceberg's primitive types: their values, and their forms in Parquet, in Avro and in bounds. */

import { Decimal, stringifyJson } from '@ottla/base'
import type { SchemaElement } from 'hyparquet'
import { TextType } from '../../data/logical-text.ts'
import type { Schema } from '../../data/schema.ts'
import { integerTimeOf, parseIsoNanos } from '../../data/times.ts'
import { MS_PER_DAY } from '../../data/values.ts'
import { ConfigError } from '../../errors.ts'
import { DAY_US, floorDiv } from '../debezium/times.ts'

/** Dates are days. Times are bigints of microseconds, decimals are unscaled bigints, and UUIDs are bytes. */
export type Value = boolean | number | bigint | string | Uint8Array

export interface Primitive {
  /** Converts a record value. Returns undefined if the conversion would be lossy. */
  readonly read: (value: unknown, schema?: Schema) => Value | undefined
  readonly parquet: Omit<SchemaElement, 'name'>
  /** The Avro type. For `fixed`, the caller must add a name. */
  readonly avro: string | Readonly<Record<string, unknown>>
  /** Iceberg's binary single-value serialization. */
  readonly bytes: (value: Value) => Buffer
}

/** The years 1 to 9999. A number outside this range is probably not in milliseconds. */
const MIN_TIMESTAMP_MS = -62_135_596_800_000
const MAX_TIMESTAMP_MS = 253_402_300_799_999
const MAX_NUMBER_LENGTH = 100

function toDecimal(value: unknown, scale: number): Decimal | undefined {
  const isText = typeof value === 'string' && value.length <= MAX_NUMBER_LENGTH
  if (!(isText || typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal)) return undefined
  try {
    return Decimal.of(value).withScale(scale)
  } catch {
    return undefined
  }
}

function toInteger(value: unknown, bits: number): bigint | undefined {
  const integer = Number.isSafeInteger(value) ? BigInt(value as number) : toDecimal(value, 0)?.unscaled
  return integer !== undefined && BigInt.asIntN(bits, integer) === integer ? integer : undefined
}

function toFloat(value: unknown): number | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value)
  const isText = typeof value === 'string' && /^-?\d{1,400}(\.\d{1,400})?(e[+-]?\d{1,3})?$/i.test(value)
  const number = isText || value instanceof Decimal ? Number(String(value)) : Number.NaN
  return Number.isFinite(number) ? number : undefined
}

/** From a Date, ISO 8601, or an integer. Without a unit in its schema, the integer is in milliseconds. */
function toMicros(
  value: unknown,
  schema: Schema | undefined,
  type: 'date' | 'time' | 'timestamp' | 'timestamptz',
): bigint | undefined {
  const typed = integerTimeOf(schema, value)
  if (typed !== null && typed.isTimeOfDay !== (type === 'time')) return undefined
  const nanos =
    typeof value === 'string' ? parseIsoNanos(value, type === 'time' || type === 'timestamptz') : typed?.nanos
  if (nanos !== undefined) return type === 'date' || nanos % 1000n === 0n ? inRange(floorDiv(nanos, 1000n)) : undefined
  const ms = value instanceof Date ? value.getTime() : value
  return Number.isInteger(ms) ? inRange(BigInt(ms as number) * 1000n) : undefined
}

function inRange(micros: bigint): bigint | undefined {
  const ms = floorDiv(micros, 1000n)
  return ms >= MIN_TIMESTAMP_MS && ms <= MAX_TIMESTAMP_MS ? micros : undefined
}

function toDays(value: unknown, schema?: Schema): number | undefined {
  const isDays = Number.isInteger(value) && integerTimeOf(schema, value) === null
  const time = toMicros(isDays ? (value as number) * MS_PER_DAY : value, schema, 'date')
  // A captured column that has become a timestamp must not lose its time of day.
  const isCaptured = schema?.name === TextType.timestamp || schema?.name === TextType.zonedTimestamp
  return time === undefined || (isCaptured && time % DAY_US !== 0n) ? undefined : Number(floorDiv(time, DAY_US))
}

function timeOfDay(value: unknown, schema?: Schema): bigint | undefined {
  const time = toMicros(typeof value === 'string' ? `1970-01-01T${value}` : value, schema, 'time')
  return time !== undefined && time >= 0n && time < MS_PER_DAY * 1000 ? time : undefined
}

function toText(value: unknown): string | undefined {
  if (typeof value === 'string') return value.toWellFormed()
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? undefined : value.toISOString()
  if (value instanceof Uint8Array || value instanceof Map) return undefined
  try {
    return stringifyJson(value)
  } catch {
    return undefined
  }
}

/** JSON carries bytes as Base64. Buffers are copied so that they do not retain the fetched batch. */
function toBinary(value: unknown, size?: number): Buffer | undefined {
  const bytes = typeof value === 'string' ? Buffer.from(value, 'base64') : value
  if (!(bytes instanceof Uint8Array) || bytes.length !== (size ?? bytes.length)) return undefined
  const copy = Buffer.from(bytes)
  return typeof value !== 'string' || copy.toString('base64') === value ? copy : undefined
}

function toUuid(value: unknown): Buffer | undefined {
  if (typeof value !== 'string') return toBinary(value, 16)
  const isValid = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value)
  return isValid ? Buffer.from(value.replaceAll('-', ''), 'hex') : undefined
}

const fixedSizeEncoder =
  (size: number, write: (into: Buffer, value: Value) => unknown) =>
  (value: Value): Buffer => {
    const into = Buffer.alloc(size)
    write(into, value)
    return into
  }
const encodeInt32 = fixedSizeEncoder(4, (into, value) => into.writeInt32LE(Number(value)))
export const encodeInt64: (value: Value) => Buffer = fixedSizeEncoder(8, (into, value) =>
  into.writeBigInt64LE(BigInt(value as bigint)),
)
const toBuffer = (value: Value): Buffer => Buffer.from(value as Uint8Array)
const numberOf = (value: bigint | undefined): number | undefined => (value === undefined ? undefined : Number(value))

const timestampPrimitive = (isAdjustedToUTC: boolean): Primitive => ({
  read: (value, schema) => toMicros(value, schema, isAdjustedToUTC ? 'timestamptz' : 'timestamp'),
  parquet: { type: 'INT64', logical_type: { type: 'TIMESTAMP', isAdjustedToUTC, unit: 'MICROS' } },
  avro: { type: 'long', logicalType: 'timestamp-micros', 'adjust-to-utc': isAdjustedToUTC },
  bytes: encodeInt64,
})

const PRIMITIVES = new Map<string, Primitive>(
  Object.entries<Primitive>({
    boolean: {
      read: (value) => value === true || value === 'true' || (value === false || value === 'false' ? false : undefined),
      parquet: { type: 'BOOLEAN' },
      avro: 'boolean',
      bytes: (value) => Buffer.of(Number(value)),
    },
    int: {
      read: (value) => numberOf(toInteger(value, 32)),
      parquet: { type: 'INT32' },
      avro: 'int',
      bytes: encodeInt32,
    },
    long: { read: (value) => toInteger(value, 64), parquet: { type: 'INT64' }, avro: 'long', bytes: encodeInt64 },
    float: {
      read: (value) => {
        const number = toFloat(value)
        if (number === undefined) return undefined
        return Number.isFinite(Math.fround(number)) === Number.isFinite(number) ? Math.fround(number) : undefined
      },
      parquet: { type: 'FLOAT' },
      avro: 'float',
      bytes: fixedSizeEncoder(4, (into, value) => into.writeFloatLE(value as number)),
    },
    double: {
      read: toFloat,
      parquet: { type: 'DOUBLE' },
      avro: 'double',
      bytes: fixedSizeEncoder(8, (into, value) => into.writeDoubleLE(value as number)),
    },
    date: {
      read: toDays,
      parquet: { type: 'INT32', converted_type: 'DATE' },
      avro: { type: 'int', logicalType: 'date' },
      bytes: encodeInt32,
    },
    time: {
      read: timeOfDay,
      parquet: { type: 'INT64', logical_type: { type: 'TIME', isAdjustedToUTC: false, unit: 'MICROS' } },
      avro: { type: 'long', logicalType: 'time-micros' },
      bytes: encodeInt64,
    },
    timestamp: timestampPrimitive(false),
    timestamptz: timestampPrimitive(true),
    string: { read: toText, parquet: { type: 'BYTE_ARRAY', converted_type: 'UTF8' }, avro: 'string', bytes: toBuffer },
    uuid: {
      read: toUuid,
      parquet: { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, logical_type: { type: 'UUID' } },
      avro: { type: 'fixed', size: 16, logicalType: 'uuid' },
      bytes: toBuffer,
    },
    binary: { read: (value) => toBinary(value), parquet: { type: 'BYTE_ARRAY' }, avro: 'bytes', bytes: toBuffer },
  }),
)

export function parseDecimalType(type: string): { precision: number; scale: number } | null {
  const [, precision, scale] = /^decimal\(\s*(\d\d?)\s*,\s*(\d\d?)\s*\)$/.exec(type) ?? []
  return precision === undefined ? null : { precision: Number(precision), scale: Number(scale) }
}

/** Throws a ConfigError for a type that format version 2 does not have. */
export function requirePrimitive(type: string): Primitive {
  const known = PRIMITIVES.get(type)
  if (known !== undefined) return known
  const decimal = parseDecimalType(type)
  if (decimal !== null) return decimalPrimitive(decimal.precision, decimal.scale)
  const size = Number(/^fixed\[\s*(\d+)\s*\]$/.exec(type)?.[1])
  if (Number.isNaN(size)) throw new ConfigError(`the sink cannot write columns of type ${type}`)
  const parquet = { type: 'FIXED_LEN_BYTE_ARRAY', type_length: size } as const
  return { read: (value) => toBinary(value, size), parquet, avro: { type: 'fixed', size }, bytes: toBuffer }
}

function decimalPrimitive(precision: number, scale: number): Primitive {
  const limit = 10n ** BigInt(precision)
  const size = new Decimal(limit - 1n, 0).toBytes().length
  const stored = precision > 18 ? ({ type: 'FIXED_LEN_BYTE_ARRAY', type_length: size } as const) : null
  return {
    read: (value) => {
      const unscaled = toDecimal(value, scale)?.unscaled
      return unscaled !== undefined && unscaled < limit && unscaled > -limit ? unscaled : undefined
    },
    parquet: { type: precision > 9 ? 'INT64' : 'INT32', ...stored, converted_type: 'DECIMAL', precision, scale },
    avro: { type: 'fixed', size, logicalType: 'decimal', precision, scale },
    bytes: (value) => new Decimal(value as bigint, 0).toBytes(),
  }
}

const SURROGATE = /[\ud800-\udfff]/

/** Strings sort by their UTF-8 bytes, and -0 sorts before 0. */
function isBefore(a: Value, b: Value): boolean {
  if (typeof a === 'object' || (typeof a === 'string' && (SURROGATE.test(a) || SURROGATE.test(b as string)))) {
    return Buffer.compare(toBuffer(a), toBuffer(b)) < 0
  }
  return a < b || (Object.is(a, -0) && Object.is(b, 0))
}

export interface Range {
  readonly nulls: number
  readonly nans: number
  /** null if all values are null or NaN. */
  readonly lower: Value | null
  readonly upper: Value | null
}

export function rangeOf(values: readonly (Value | null)[]): Range {
  let nulls = 0
  let nans = 0
  let lower: Value | null = null
  let upper: Value | null = null
  for (const value of values) {
    if (value === null) {
      nulls++
    } else if (Number.isNaN(value)) {
      nans++
    } else {
      if (lower === null || isBefore(value, lower)) lower = value
      if (upper === null || isBefore(upper, value)) upper = value
    }
  }
  return { nulls, nans, lower, upper }
}

/** The first code points of a string, or the first bytes. */
export function truncateValue(value: string | Uint8Array, length: number): string | Uint8Array {
  if (typeof value !== 'string') return value.subarray(0, length)
  return Array.from(value.slice(0, 2 * length))
    .slice(0, length)
    .join('')
}
