/** The well-known messages for times and decimals. */
import { Decimal } from '@ottla/base'
import type { MakeTime } from '../times.ts'

type Numbers = Readonly<Record<string, number | undefined>>

const nanosOf = (seconds: number, nanos: number): bigint => BigInt(seconds) * 1_000_000_000n + BigInt(nanos)

/** Returns `message` itself if `typeName` is none of these types. Throws RangeError. */
export function logicalValue(typeName: string, message: Readonly<Record<string, unknown>>, time: MakeTime): unknown {
  const { year = 0, month = 0, day = 0, hours = 0, minutes = 0, seconds = 0, nanos = 0, scale = 0 } = message as Numbers
  const { value } = message
  if (typeName === '.google.protobuf.Timestamp') return time('timestamp', nanosOf(seconds, nanos))
  if (typeName === '.google.type.TimeOfDay') return time('time', nanosOf(hours * 3600 + minutes * 60 + seconds, nanos))
  // A date may omit its year or its day.
  if (typeName === '.google.type.Date' && year > 0 && month > 0 && day > 0) {
    return time('date', nanosOf(new Date(0).setUTCFullYear(year, month - 1, day) / 1000, 0))
  }
  if (typeName === '.confluent.type.Decimal' && value instanceof Uint8Array) return Decimal.fromBytes(value, scale)
  return typeName === '.google.type.Decimal' && typeof value === 'string' ? Decimal.of(value || '0') : message
}

/** Converts a valid `Date` to a Timestamp or (in UTC) Date message. Returns other values unchanged. */
export function storedMessage(typeName: string, value: unknown): unknown {
  if (!(value instanceof Date) || Number.isNaN(value.getTime())) return value
  const seconds = Math.floor(value.getTime() / 1000)
  if (typeName === '.google.protobuf.Timestamp') return { seconds, nanos: (value.getTime() - seconds * 1000) * 1e6 }
  if (typeName !== '.google.type.Date') return value
  return { year: value.getUTCFullYear(), month: value.getUTCMonth() + 1, day: value.getUTCDate() }
}
