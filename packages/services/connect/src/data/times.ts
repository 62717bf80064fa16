/** Reads times from record values without guessing their format or unit. */
import { timeUnitByName } from '@ottla/schema/avro'
import type { Schema } from './schema.ts'

const ISO_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(Z|[+-]\d\d(?::?\d\d)?)?)?$/

/** Parses ISO 8601 to epoch nanoseconds. The time is in UTC if it has no offset, or if `appliesOffset` is false. */
export function parseIsoNanos(text: string, appliesOffset = true): bigint | undefined {
  const [, day, minute = '00:00', second = '00', fraction = '', zone = 'Z'] = ISO_TIME.exec(text) ?? []
  // Date.parse accepts February 30.
  if (day === undefined || new Date(day).getUTCDate() !== Number(day.slice(-2))) return undefined
  const offset = zone === 'Z' || !appliesOffset ? 'Z' : `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}`
  const ms = Date.parse(`${day}T${minute}:${second}${offset}`)
  return Number.isNaN(ms) ? undefined : BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

export interface IntegerTime {
  readonly isTimeOfDay: boolean
  /** Since the epoch, or since midnight. */
  readonly nanos: bigint
}

/** Reads an integer whose unit is given by a logical type of Avro or Debezium. Returns null for any other value. */
export function integerTimeOf(schema: Schema | null | undefined, value: unknown): IntegerTime | null {
  const unit = timeUnitByName(schema?.avroLogicalType ?? schema?.name)
  if (unit === null || !(typeof value === 'bigint' || Number.isInteger(value))) return null
  return { isTimeOfDay: unit[0] === 'time', nanos: BigInt(value as number | bigint) * unit[1] }
}
