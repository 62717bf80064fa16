/** The meaning of the logical types of Connect, Avro and Debezium, whichever way each stores its values. */
import { Decimal } from '@ottla/base'
import { timeUnitByName } from '../avro/logical.ts'
import type { TimeKind } from '../times.ts'
import { LogicalType, type Schema } from './connect-schema.ts'

export type SemanticType =
  /** `isZoned` marks an instant or a time in UTC, such as `timestamptz`, as opposed to a local time. */
  | { readonly kind: TimeKind; readonly isZoned: boolean }
  /** Without a scale, each value has its own, as in PostgreSQL's plain `numeric`. */
  | { readonly kind: 'decimal'; readonly precision?: number; readonly scale?: number }
  | { readonly kind: 'interval' | 'json' | 'uuid' | 'bits' | 'geometry' }

type NamedSchema = Pick<Schema, 'name' | 'avroLogicalType' | 'parameters'>

export const VARIABLE_SCALE_DECIMAL = 'io.debezium.data.VariableScaleDecimal'

/** `timeUnitByName` has the times that are stored as integers. */
const TYPES_BY_NAME = new Map<unknown, SemanticType>([
  [LogicalType.date, { kind: 'date', isZoned: false }],
  [LogicalType.time, { kind: 'time', isZoned: false }],
  [LogicalType.timestamp, { kind: 'timestamp', isZoned: false }],
  ['io.debezium.time.IsoDate', { kind: 'date', isZoned: false }],
  ['io.debezium.time.IsoTime', { kind: 'time', isZoned: false }],
  ['io.debezium.time.IsoTimestamp', { kind: 'timestamp', isZoned: false }],
  ['io.debezium.time.ZonedTime', { kind: 'time', isZoned: true }],
  ['io.debezium.time.ZonedTimestamp', { kind: 'timestamp', isZoned: true }],
  ['io.debezium.time.MicroDuration', { kind: 'interval' }],
  ['io.debezium.time.Interval', { kind: 'interval' }],
  ['io.debezium.data.Json', { kind: 'json' }],
  ['io.debezium.data.Uuid', { kind: 'uuid' }],
  ['io.debezium.data.Bits', { kind: 'bits' }],
  [VARIABLE_SCALE_DECIMAL, { kind: 'decimal' }],
])

/** Takes a Connect schema, or the annotations of a `DataType`. Returns null for a plain type. */
export function semanticTypeOf({ name, avroLogicalType, parameters }: NamedSchema): SemanticType | null {
  const unit = timeUnitByName(avroLogicalType ?? name)
  if (unit !== null) return { kind: unit[0], isZoned: avroLogicalType?.startsWith('timestamp-') === true }
  if (name === LogicalType.decimal) {
    const precision = Number(parameters?.['connect.decimal.precision'])
    const scale = Number(parameters?.['scale'] ?? 0)
    return Number.isInteger(precision) ? { kind: 'decimal', precision, scale } : { kind: 'decimal', scale }
  }
  return String(name).startsWith('io.debezium.data.geometry.')
    ? { kind: 'geometry' }
    : (TYPES_BY_NAME.get(name) ?? null)
}

/** Reads Debezium's struct of `scale` and `value`. Returns null for any other value. Throws RangeError. */
export function readVariableDecimal(struct: unknown): Decimal | null {
  const { scale, value } = (struct ?? {}) as { readonly scale?: unknown; readonly value?: unknown }
  return typeof scale === 'number' && value instanceof Uint8Array ? Decimal.fromBytes(value, scale) : null
}

const NANOS_PER_MS = 1_000_000n
const NANOS_PER_SECOND = 1_000_000_000n
/** The calendar repeats every 400 years, which allows computing years outside the range of a Date. */
const NANOS_PER_ERA = 146_097n * 86_400n * NANOS_PER_SECOND

/** The same instants as in Debezium's `MicroTimestamp`, which takes them from PostgreSQL's JDBC driver. */
const INFINITIES = new Map([
  ['infinity', 9_223_372_036_825_200_000_000n],
  ['-infinity', -9_223_372_036_832_400_000_000n],
])

const ISO_PATTERN =
  /^(?:(?<year>[+-]?\d{4,9})-(?<month>\d\d)-(?<day>\d\d)T?)?(?:(?<clock>\d\d:[0-5]\d(?::[0-5]\d)?)(?:\.(?<fraction>\d{1,9}))?)?(?:Z|(?<sign>[+-])(?<offset>\d\d:\d\d(?::\d\d)?))$/

/**
 * Reads a value of a temporal type: an integer in the type's unit, a Date, or Debezium's ISO 8601 text. Returns the
 * nanoseconds since the epoch in UTC, or since midnight for a time of day, and null for an invalid value.
 */
export function readTimeNanos({ name, avroLogicalType }: NamedSchema, value: unknown): bigint | null {
  if (typeof value === 'string') return INFINITIES.get(value) ?? parseIsoNanos(value)
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? null : BigInt(value.getTime()) * NANOS_PER_MS
  const unit = timeUnitByName(avroLogicalType ?? name)
  const isInteger = typeof value === 'bigint' || Number.isInteger(value)
  return unit !== null && isInteger ? BigInt(value as number | bigint) * unit[1] : null
}

function parseIsoNanos(text: string): bigint | null {
  const { year, month, day, clock, fraction = '', sign, offset } = ISO_PATTERN.exec(text)?.groups ?? {}
  if (year === undefined && clock === undefined) return null
  const ofDay = clockNanos(clock) + BigInt(fraction.padEnd(9, '0')) + (sign === '-' ? 1n : -1n) * clockNanos(offset)
  if (year === undefined) return ofDay
  const eras = Math.floor(Number(year) / 400) - 5
  const midnight = new Date(Date.UTC(Number(year) - eras * 400, Number(month) - 1, Number(day)))
  // Date turns February 30 into a day in March.
  if (midnight.getUTCMonth() !== Number(month) - 1) return null
  return BigInt(eras) * NANOS_PER_ERA + BigInt(midnight.getTime()) * NANOS_PER_MS + ofDay
}

function clockNanos(clock = '0'): bigint {
  const [hours = 0, minutes = 0, seconds = 0] = clock.split(':').map(Number)
  return BigInt(hours * 3600 + minutes * 60 + seconds) * NANOS_PER_SECOND
}
