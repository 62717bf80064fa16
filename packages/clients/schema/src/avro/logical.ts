/** Avro logical types. Per the specification, an invalid one falls back to its underlying type. */
import { type TimeKind } from '../times.ts'
import type { Avro } from './types.ts'

/** null if the type is not a decimal. */
export function decimalOf({ kind, props }: Avro): { readonly precision: number; readonly scale: number } | null {
  if (props['logicalType'] !== 'decimal' || (kind !== 'bytes' && kind !== 'fixed')) return null
  const { precision, scale = 0 } = props as { readonly precision: number; readonly scale?: number }
  const isValid = Number.isInteger(precision) && Number.isInteger(scale) && precision > 0
  return isValid && scale >= 0 && scale <= precision ? { precision, scale } : null
}

type TimeUnit = readonly [kind: TimeKind, nanos: bigint]

const NANOS_PER_MICRO = 1000n
const NANOS_PER_MILLI = 1_000_000n
const NANOS_PER_DAY = 86_400_000_000_000n

/** Debezium names its types with `connect.name`. */
const TIME_UNITS: ReadonlyMap<unknown, TimeUnit> = new Map<unknown, TimeUnit>([
  ['date', ['date', NANOS_PER_DAY]],
  ['time-millis', ['time', NANOS_PER_MILLI]],
  ['time-micros', ['time', NANOS_PER_MICRO]],
  ['timestamp-millis', ['timestamp', NANOS_PER_MILLI]],
  ['timestamp-micros', ['timestamp', NANOS_PER_MICRO]],
  ['timestamp-nanos', ['timestamp', 1n]],
  ['local-timestamp-millis', ['timestamp', NANOS_PER_MILLI]],
  ['local-timestamp-micros', ['timestamp', NANOS_PER_MICRO]],
  ['local-timestamp-nanos', ['timestamp', 1n]],
  ['io.debezium.time.Date', ['date', NANOS_PER_DAY]],
  ['io.debezium.time.Time', ['time', NANOS_PER_MILLI]],
  ['io.debezium.time.MicroTime', ['time', NANOS_PER_MICRO]],
  ['io.debezium.time.NanoTime', ['time', 1n]],
  ['io.debezium.time.Timestamp', ['timestamp', NANOS_PER_MILLI]],
  ['io.debezium.time.MicroTimestamp', ['timestamp', NANOS_PER_MICRO]],
  ['io.debezium.time.NanoTimestamp', ['timestamp', 1n]],
])

/** The time unit of an int or long, or null if the type is not temporal. */
export function timeUnitOf({ props }: Avro): TimeUnit | null {
  return timeUnitByName(props['logicalType']) ?? timeUnitByName(props['connect.name'])
}

/** The time unit of a logical type of Avro or Debezium, or null if it is not temporal. */
export function timeUnitByName(name: unknown): TimeUnit | null {
  return TIME_UNITS.get(name) ?? null
}

/**
 * The integer for a `Date`. A date is its day in UTC. null if the `Date` is invalid, or if the type is no point in
 * time: a local timestamp or a time of day would need a time zone.
 */
export function storedTime(type: Avro, date: Date): bigint | null {
  const [kind, nanos] = timeUnitOf(type) ?? ['time', 1n]
  const ms = date.getTime()
  if (kind === 'time' || Number.isNaN(ms) || String(type.props['logicalType']).startsWith('local-')) return null
  return kind === 'date'
    ? BigInt(Math.floor(ms / Number(NANOS_PER_DAY / NANOS_PER_MILLI)))
    : (BigInt(ms) * NANOS_PER_MILLI) / nanos
}

/** False if the two types interpret the same stored integer with different time units or scales. */
export function haveSameUnit(first: Avro, second: Avro): boolean {
  const [left, right] = [timeUnitOf(first), timeUnitOf(second)]
  if (left !== null && right !== null) return left[0] === right[0] && left[1] === right[1]
  const scale = decimalOf(first)?.scale
  return scale === undefined || scale === (decimalOf(second)?.scale ?? scale)
}

/** For error messages. */
export function unitName(type: Avro): string {
  const decimal = decimalOf(type)
  if (decimal !== null) return `a decimal with the scale ${decimal.scale}`
  return String(type.props['logicalType'] ?? type.props['connect.name'])
}
