/** Converts documents to and from JSON. The output matches MongoDB's Java driver, because keys must be identical. */
import { parseJsonNumbers } from '@ottla/base'
import type * as mongodb from 'mongodb'
import { isFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import type { Driver } from './connection.ts'

export const FORMATTERS = ['DefaultJson', 'ExtendedJson', 'SimplifiedJson'] as const
export type Formatter = (typeof FORMATTERS)[number]

/** Numbers must have the types of the driver: Int32, Long and Double. */
export function jsonOf(driver: Driver, value: unknown, formatter: Formatter): string {
  const inner = (one: unknown): string => jsonOf(driver, one, formatter)
  if (Array.isArray(value)) return `[${value.map(inner).join(', ')}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null)
  if (value instanceof driver.Double) return doubleOf(value.value, formatter)
  const isBsonType = value instanceof driver.BSON.BSONValue || value instanceof Date
  if (isBsonType && formatter !== 'ExtendedJson') {
    const short = formatter === 'DefaultJson' ? toStrictJson(driver, value) : toSimplifiedJson(driver, value)
    if (short !== null) return short
  }
  const fields = isBsonType ? driver.BSON.EJSON.serialize(value, { relaxed: false }) : value
  return `{${Object.entries(fields)
    .map(([name, one]) => `${JSON.stringify(name)}: ${inner(one)}`)
    .join(', ')}}`
}

/** Returns null if the Extended JSON form applies. */
function toStrictJson({ Int32, Binary, BSONRegExp }: Driver, value: object): string | null {
  if (value instanceof Int32) return String(value.value)
  if (value instanceof Date) return `{"$date": ${value.getTime()}}`
  if (value instanceof BSONRegExp) return `{"$regex": ${JSON.stringify(value.pattern)}, "$options": "${value.options}"}`
  if (!(value instanceof Binary)) return null
  return `{"$binary": "${value.toString('base64')}", "$type": "${value.sub_type.toString(16).toUpperCase().padStart(2, '0')}"}`
}

function toSimplifiedJson(
  { Int32, Long, Timestamp, Binary, Decimal128, ObjectId }: Driver,
  value: object,
): string | null {
  if (value instanceof Int32 || (value instanceof Long && !(value instanceof Timestamp))) return value.toString()
  if (value instanceof Date) return `"${value.toISOString().replace(/\.?0*Z$/, 'Z')}"`
  if (value instanceof Binary) return `"${value.toString('base64')}"`
  return value instanceof Decimal128 || value instanceof ObjectId ? `"${value.toString()}"` : null
}

/** Java writes 1.0 and 1.0E10. */
function doubleOf(number: number, formatter: Formatter): string {
  const size = Math.abs(number)
  const isShort = size === 0 || (size >= 1e-3 && size < 1e7)
  const digits = (isShort ? String(size) : size.toExponential()).replace(/^\d+(?=e|$)/, '$&.0').replace(/e\+?/, 'E')
  const text = number < 0 || Object.is(number, -0) ? `-${digits}` : digits
  const isPlain = formatter === 'DefaultJson' || (formatter === 'SimplifiedJson' && Number.isFinite(number))
  return isPlain ? text : `{"$numberDouble": "${text}"}`
}

/** Parses the output of any of the three formatters. Throws a DataError. */
export function parseDocuments(driver: Driver, text: string): unknown {
  const { Double, Int32, Long } = driver
  try {
    const json = parseJsonNumbers(text, (value, source) => {
      if (!/^-?\d+$/.test(source)) return new Double(value)
      if ((value | 0) === value) return new Int32(value)
      // A Long drops the bits that do not fit.
      const long = Long.fromString(source)
      return long.toString() === source ? long : new Double(value)
    })
    return reviveTypes(driver, json)
  } catch (error) {
    throw new DataError(`invalid MongoDB Extended JSON: ${(error as Error).message}`)
  }
}

/** The names of types in Extended JSON. */
const TYPE = /^\$(?:oid|date|number\w+|binary|uuid|timestamp|regularExpression|symbol|code|minKey|maxKey)$/

function reviveTypes(driver: Driver, json: unknown): unknown {
  const { BSON, Binary } = driver
  if (Array.isArray(json)) return json.map((one) => reviveTypes(driver, one))
  if (!isFields(json) || json instanceof BSON.BSONValue) return json
  const { $date, $binary, $type, $regex, $options } = json
  if ($date instanceof BSON.BSONValue) return new Date(Number($date))
  if (typeof $binary === 'string') return Binary.createFromBase64($binary, Number.parseInt($type as string, 16))
  if (typeof $regex === 'string' && typeof $options === 'string') return new BSON.BSONRegExp($regex, $options)
  if (!TYPE.test(Object.keys(json)[0] ?? '')) {
    return Object.fromEntries(Object.entries(json).map(([name, one]) => [name, reviveTypes(driver, one)]))
  }
  return BSON.EJSON.parse(BSON.EJSON.stringify(json as mongodb.Document), { relaxed: false }) as unknown
}
