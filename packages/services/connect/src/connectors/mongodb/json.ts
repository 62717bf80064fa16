/** Converts documents to JSON. The output matches MongoDB's Java driver, because keys must be identical. */
import { entriesOf } from '../../data/values.ts'
import { BsonDate } from './bson.ts'
import type { Driver } from './connection.ts'

export const FORMATTERS = ['DefaultJson', 'ExtendedJson', 'SimplifiedJson'] as const
export type Formatter = (typeof FORMATTERS)[number]

/** Numbers and dates must have the types that `decodeDocument` returns. */
export function formatJson(driver: Driver, value: unknown, formatter: Formatter): string {
  const inner = (item: unknown): string => formatJson(driver, item, formatter)
  if (Array.isArray(value)) return `[${value.map(inner).join(', ')}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null)
  if (value instanceof driver.Double) return formatDouble(value.value, formatter)
  if (value instanceof BsonDate) return formatDate(value.epochMs, formatter)
  const isBsonType = value instanceof driver.BSON.BSONValue
  if (isBsonType && formatter !== 'ExtendedJson') {
    const short = formatter === 'DefaultJson' ? toStrictJson(driver, value) : toSimplifiedJson(driver, value)
    if (short !== null) return short
  }
  const fields = isBsonType ? driver.BSON.EJSON.serialize(value, { relaxed: false }) : value
  return `{${entriesOf(fields)
    .map(([name, item]) => `${JSON.stringify(name)}: ${inner(item)}`)
    .join(', ')}}`
}

/** Returns null if the Extended JSON form applies. */
function toStrictJson({ Int32, Binary, BSONRegExp }: Driver, value: object): string | null {
  if (value instanceof Int32) return String(value.value)
  if (value instanceof BSONRegExp) return `{"$regex": ${JSON.stringify(value.pattern)}, "$options": "${value.options}"}`
  if (!(value instanceof Binary)) return null
  return `{"$binary": "${value.toString('base64')}", "$type": "${value.sub_type.toString(16).toUpperCase().padStart(2, '0')}"}`
}

function toSimplifiedJson(
  { Int32, Long, Timestamp, Binary, Decimal128, ObjectId }: Driver,
  value: object,
): string | null {
  if (value instanceof Int32 || (value instanceof Long && !(value instanceof Timestamp))) return value.toString()
  if (value instanceof Binary) return `"${value.toString('base64')}"`
  return value instanceof Decimal128 || value instanceof ObjectId ? `"${value.toString()}"` : null
}

function formatDate(epochMs: bigint, formatter: Formatter): string {
  if (formatter === 'DefaultJson') return `{"$date": ${epochMs}}`
  const date = new Date(Number(epochMs))
  if (formatter === 'ExtendedJson' || Number.isNaN(date.getTime())) return `{"$date": {"$numberLong": "${epochMs}"}}`
  return `"${date.toISOString().replace(/\.?0*Z$/, 'Z')}"`
}

/** Java writes 1.0 and 1.0E10. */
function formatDouble(number: number, formatter: Formatter): string {
  const size = Math.abs(number)
  const isShort = size === 0 || (size >= 1e-3 && size < 1e7)
  const digits = (isShort ? String(size) : size.toExponential()).replace(/^\d+(?=e|$)/, '$&.0').replace(/e\+?/, 'E')
  const text = number < 0 || Object.is(number, -0) ? `-${digits}` : digits
  const isPlain = formatter === 'DefaultJson' || (formatter === 'SimplifiedJson' && Number.isFinite(number))
  return isPlain ? text : `{"$numberDouble": "${text}"}`
}
