/** Parses Extended JSON. The driver's parser reorders fields, and accepts malformed numbers and dates. */
import { parseJsonNumbers } from '@ottla/base'
import { parseIsoNanos } from '../../data/times.ts'
import { isFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { BsonDate, type BsonDocument, isDocument } from './bson.ts'
import type { Driver } from './connection.ts'

/** A string, with its colon if it is a field name, or one of the bare words that Java's driver writes for doubles. */
const TOKEN_PATTERN = /"[^"\\]*(?:\\.[^"\\]*)*"?(\s*:)?|NaN|-?Infinity/gs
const DOUBLE_PATTERN = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
const MAX_LONG_LENGTH = 20
const TYPE_NAME_PATTERN = /^\$(?:oid|date|number\w+|binary|uuid|timestamp|regularExpression|symbol|code|minKey|maxKey)$/

/** Parses the output of any of the three formatters. Objects become Maps. Throws a DataError. */
export function parseDocuments(driver: Driver, text: string): unknown {
  const { Double, Int32, Long } = driver
  try {
    // A prefix stops JSON.parse from sorting numeric field names.
    const prepared = text.replace(TOKEN_PATTERN, (token, colon: string | undefined) => {
      if (!token.startsWith('"')) return `{".$numberDouble":"${token}"}`
      return colon === undefined ? token : `".${token.slice(1)}`
    })
    const json = parseJsonNumbers(prepared, (value, source) => {
      if (!/^-?\d+$/.test(source)) return new Double(parseDouble(source))
      if ((value | 0) === value) return new Int32(value)
      const isLong = source.length <= MAX_LONG_LENGTH && BigInt.asIntN(64, BigInt(source)) === BigInt(source)
      return isLong ? Long.fromString(source) : new Double(parseDouble(source))
    })
    return revive(driver, json)
  } catch (error) {
    throw new DataError(`invalid MongoDB Extended JSON: ${(error as Error).message}`)
  }
}

function revive(driver: Driver, json: unknown): unknown {
  if (Array.isArray(json)) return json.map((item) => revive(driver, item))
  if (!isFields(json) || json instanceof driver.BSON.BSONValue) return json
  const fields = new Map(Object.entries(json).map(([name, item]) => [name.slice(1), revive(driver, item)]))
  const [first = ''] = fields.keys()
  if (!first.startsWith('$')) return fields
  const value = typedValue(driver, fields)
  if (value === null && TYPE_NAME_PATTERN.test(first)) {
    throw new RangeError(`${first} has an invalid value or unexpected fields`)
  }
  return value ?? fields
}

/** Returns null unless the fields have the form of a BSON type. Throws if their content is invalid. */
function typedValue(driver: Driver, fields: BsonDocument): object | null {
  const { BSON } = driver
  const [value] = fields.values()
  const inner = (name: string): unknown => (isDocument(value) && value.size === 2 ? value.get(name) : undefined)
  switch ([...fields.keys()].sort().join()) {
    case '$numberInt':
      return new BSON.Int32(Number(parseInteger(value, 32)))
    case '$numberLong':
      return BSON.Long.fromBigInt(parseInteger(value, 64))
    case '$numberDouble':
      return new BSON.Double(parseDouble(requireText(value)))
    case '$numberDecimal':
      return BSON.Decimal128.fromString(requireText(value))
    case '$date':
      return parseDate(value)
    case '$oid':
      return new BSON.ObjectId(requireText(value))
    case '$uuid':
      return new BSON.UUID(requireText(value))
    case '$binary':
      return parseBinary(driver, inner('base64'), inner('subType'))
    case '$binary,$type':
      return parseBinary(driver, fields.get('$binary'), fields.get('$type'))
    case '$timestamp':
      return new BSON.Timestamp({ t: Number(parseInteger(inner('t'), 64)), i: Number(parseInteger(inner('i'), 64)) })
    case '$regularExpression':
      return new BSON.BSONRegExp(requireText(inner('pattern')), requireText(inner('options')))
    case '$options,$regex': {
      const pattern = fields.get('$regex')
      // Otherwise it is the query operator.
      return typeof pattern === 'string' ? new BSON.BSONRegExp(pattern, requireText(fields.get('$options'))) : null
    }
    case '$symbol':
      return new BSON.BSONSymbol(requireText(value))
    case '$code':
      return new BSON.Code(requireText(value))
    case '$code,$scope':
      return new BSON.Code(requireText(fields.get('$code')), Object.fromEntries(fields.get('$scope') as BsonDocument))
    case '$minKey':
      return new BSON.MinKey()
    case '$maxKey':
      return new BSON.MaxKey()
    default:
      return null
  }
}

function requireText(value: unknown): string {
  if (typeof value !== 'string') {
    throw new RangeError('a type wrapper such as $oid or $numberDecimal requires a string value')
  }
  return value
}

function parseInteger(value: unknown, bits: number): bigint {
  const text = Array.isArray(value) ? '' : String(value)
  if (/^[+-]?\d{1,20}$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text)) return BigInt(text)
  throw new RangeError(`expected a ${bits}-bit integer in a $numberInt, $numberLong, $date or $timestamp value`)
}

function parseDouble(text: string): number {
  if (/^(?:NaN|-?Infinity)$/.test(text) || (DOUBLE_PATTERN.test(text) && Number.isFinite(Number(text)))) {
    return Number(text)
  }
  throw new RangeError('a floating-point number is malformed or out of range for a double')
}

function parseDate(value: unknown): BsonDate {
  if (typeof value !== 'string') return new BsonDate(parseInteger(value, 64))
  const nanos = parseIsoNanos(value)
  if (nanos === undefined) throw new RangeError('$date requires ISO 8601 or epoch milliseconds')
  if (nanos % 1_000_000n !== 0n) throw new RangeError('$date does not support sub-millisecond precision')
  return new BsonDate(nanos / 1_000_000n)
}

function parseBinary({ Binary }: Driver, base64: unknown, subtype: unknown): object {
  const text = requireText(base64)
  const bytes = Buffer.from(text, 'base64')
  if (
    bytes.toString('base64') !== text.padEnd(Math.ceil(text.length / 4) * 4, '=') ||
    !/^[\da-f]{1,2}$/i.test(requireText(subtype))
  ) {
    throw new RangeError('$binary requires base64 and a hexadecimal subtype')
  }
  return new Binary(bytes, Number.parseInt(subtype as string, 16))
}
