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

const MICRO = 1000n
const MILLI = 1_000_000n
const DAY = 86_400_000_000_000n

/** Debezium names its types with `connect.name`. */
const TIME_UNITS: ReadonlyMap<unknown, TimeUnit> = new Map<unknown, TimeUnit>([
  ['date', ['date', DAY]],
  ['time-millis', ['time', MILLI]],
  ['time-micros', ['time', MICRO]],
  ['timestamp-millis', ['timestamp', MILLI]],
  ['timestamp-micros', ['timestamp', MICRO]],
  ['timestamp-nanos', ['timestamp', 1n]],
  ['local-timestamp-millis', ['timestamp', MILLI]],
  ['local-timestamp-micros', ['timestamp', MICRO]],
  ['local-timestamp-nanos', ['timestamp', 1n]],
  ['io.debezium.time.Date', ['date', DAY]],
  ['io.debezium.time.Time', ['time', MILLI]],
  ['io.debezium.time.MicroTime', ['time', MICRO]],
  ['io.debezium.time.NanoTime', ['time', 1n]],
  ['io.debezium.time.Timestamp', ['timestamp', MILLI]],
  ['io.debezium.time.MicroTimestamp', ['timestamp', MICRO]],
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
  return kind === 'date' ? BigInt(Math.floor(ms / Number(DAY / MILLI))) : (BigInt(ms) * MILLI) / nanos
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
