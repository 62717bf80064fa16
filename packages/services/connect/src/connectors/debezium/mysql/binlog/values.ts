/** Decodes binary log values to the strings that a SELECT would return. Bytes are decoded as Latin-1. */
import { DataError } from '../../../../errors.ts'
import { BinlogCursor } from './cursor.ts'
import { binaryJsonText } from './json.ts'

export interface ColumnFormat {
  readonly type: number
  /** Its meaning depends on the type: a length, a precision or the number of fractional-second digits. */
  readonly meta: number
}

export const BinlogType = {
  tiny: 1,
  short: 2,
  long: 3,
  float: 4,
  double: 5,
  timestamp: 7,
  longLong: 8,
  int24: 9,
  date: 10,
  time: 11,
  dateTime: 12,
  year: 13,
  varchar: 15,
  bit: 16,
  timestamp2: 17,
  dateTime2: 18,
  time2: 19,
  compressedBlob: 140,
  compressedVarchar: 141,
  vector: 242,
  json: 245,
  decimal: 246,
  enum: 247,
  set: 248,
  blob: 252,
  varString: 253,
  string: 254,
  geometry: 255,
} as const

const META_SIZES: Readonly<Record<number, number>> = {
  [BinlogType.float]: 1,
  [BinlogType.double]: 1,
  [BinlogType.varchar]: 2,
  [BinlogType.bit]: 2,
  [BinlogType.timestamp2]: 1,
  [BinlogType.dateTime2]: 1,
  [BinlogType.time2]: 1,
  [BinlogType.compressedBlob]: 1,
  [BinlogType.compressedVarchar]: 2,
  [BinlogType.vector]: 1,
  [BinlogType.json]: 1,
  [BinlogType.decimal]: 2,
  [BinlogType.blob]: 1,
  [BinlogType.varString]: 2,
  [BinlogType.string]: 2,
  [BinlogType.geometry]: 1,
}

export function readFormats(types: Buffer, cursor: BinlogCursor): readonly ColumnFormat[] {
  return Array.from(types, (type) => {
    const size = META_SIZES[type] ?? 0
    if (type !== BinlogType.string) return { type, meta: cursor.uint(size) }
    // ENUM, SET and CHAR share a type code. The first byte holds the real type and the high bits of the length.
    const first = cursor.uint(1)
    const length = cursor.uint(1)
    if ((first & 0x30) === 0x30) return { type: first, meta: length }
    return { type: first | 0x30, meta: length | (((first & 0x30) ^ 0x30) << 4) }
  })
}

const INTEGER_SIZES: Readonly<Record<number, number>> = {
  [BinlogType.tiny]: 1,
  [BinlogType.short]: 2,
  [BinlogType.int24]: 3,
  [BinlogType.long]: 4,
}

/** Integers are read as unsigned, because only the table definition has their signedness. */
export function readValue({ type, meta }: ColumnFormat, cursor: BinlogCursor): string {
  const size = INTEGER_SIZES[type]
  if (size !== undefined) return String(cursor.uint(size))
  switch (type) {
    case BinlogType.longLong:
      return String(cursor.bytes(8).readBigUInt64LE())
    case BinlogType.float:
      return String(cursor.bytes(4).readFloatLE())
    case BinlogType.double:
      return String(cursor.bytes(8).readDoubleLE())
    case BinlogType.year: {
      const year = cursor.uint(1)
      return year === 0 ? '0000' : String(year + 1900)
    }
    case BinlogType.date: {
      const bits = cursor.uint(3)
      return dateText(bits >> 9, (bits >> 5) & 15, bits & 31)
    }
    case BinlogType.time2:
      return readTime(meta, cursor)
    case BinlogType.dateTime2:
      return readDateTime(meta, cursor)
    case BinlogType.timestamp2: {
      const ms = cursor.uintBE(4) * 1000
      const second = ms === 0 ? '0000-00-00 00:00:00' : new Date(ms).toISOString().slice(0, 19).replace('T', ' ')
      return second + readFraction(meta, cursor)
    }
    case BinlogType.decimal:
      return readDecimal(meta & 0xff, meta >> 8, cursor)
    case BinlogType.enum:
      return String(cursor.uint(meta))
    case BinlogType.set:
      return meta === 8 ? String(cursor.bytes(meta).readBigUInt64LE()) : String(cursor.uint(meta))
    case BinlogType.bit:
      return cursor.bytes((meta >> 8) + ((meta & 0xff) === 0 ? 0 : 1)).toString('latin1')
    case BinlogType.varchar:
    case BinlogType.varString:
    case BinlogType.string:
      return cursor.bytes(cursor.uint(meta > 255 ? 2 : 1)).toString('latin1')
    case BinlogType.blob:
    case BinlogType.vector:
    case BinlogType.geometry:
      return cursor.bytes(cursor.uint(meta)).toString('latin1')
    case BinlogType.json:
      return Buffer.from(binaryJsonText(cursor.bytes(cursor.uint(meta)), formatOpaque)).toString('latin1')
    default:
      throw new DataError(
        `unsupported column type ${type} in the binary log: the column is compressed, or uses the MySQL 5.5 time format`,
      )
  }
}

/** Decimals and times inside JSON. A time is one number, with the microseconds in its lowest 24 bits. */
function formatOpaque(type: number, bytes: Buffer): string | null {
  if (type === BinlogType.decimal) return readDecimal(bytes[0]!, bytes[1]!, new BinlogCursor(bytes.subarray(2)))
  if (
    type !== BinlogType.date &&
    type !== BinlogType.time &&
    type !== BinlogType.dateTime &&
    type !== BinlogType.timestamp
  ) {
    return null
  }
  const packed = bytes.readBigInt64LE()
  const size = packed < 0n ? -packed : packed
  const bits = Number(size >> 24n)
  const micros = Number(size & 0xff_ffffn)
  const rest = micros === 0 ? '' : `.${pad(micros, 6).replace(/0+$/, '')}`
  if (type === BinlogType.time) return `"${packed < 0n ? '-' : ''}${formatTime(bits)}${rest}"`
  return `"${type === BinlogType.date ? dateTimeText(bits).slice(0, 10) : dateTimeText(bits) + rest}"`
}

const pad = (number: number, digits: number = 2): string => String(number).padStart(digits, '0')
const dateText = (year: number, month: number, day: number): string => `${pad(year, 4)}-${pad(month)}-${pad(day)}`

/** Fractional seconds, stored as one byte per two digits. */
function readFraction(digits: number, cursor: BinlogCursor): string {
  if (digits === 0) return ''
  const size = Math.ceil(digits / 2)
  return `.${pad(cursor.uintBE(size), size * 2).slice(0, digits)}`
}

function readDateTime(digits: number, cursor: BinlogCursor): string {
  return dateTimeText(cursor.uintBE(5) - 0x80_0000_0000) + readFraction(digits, cursor)
}

function dateTimeText(bits: number): string {
  const days = Math.floor(bits / 2 ** 17)
  const seconds = bits % 2 ** 17
  const months = days >> 5
  const date = dateText(Math.floor(months / 13), months % 13, days & 31)
  return `${date} ${formatTime(seconds)}`
}

/** A negative time is stored as a complement, together with its fraction. */
function readTime(digits: number, cursor: BinlogCursor): string {
  const size = Math.ceil(digits / 2)
  const bits = cursor.uintBE(3 + size) - 2 ** (23 + size * 8)
  const whole = Math.floor(Math.abs(bits) / 2 ** (size * 8))
  const rest = Math.abs(bits) % 2 ** (size * 8)
  const shown = digits === 0 ? '' : `.${pad(rest, size * 2).slice(0, digits)}`
  return `${bits < 0 ? '-' : ''}${formatTime(whole)}${shown}`
}

const formatTime = (bits: number): string => `${pad(bits >> 12)}:${pad((bits >> 6) & 63)}:${pad(bits & 63)}`

const DIGITS_PER_GROUP = 9
/** The bytes for 0 to 9 digits. */
const DECIMAL_SIZES = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4]

/** Groups of nine digits in four bytes. The first bit is the sign, and a negative number is inverted. */
function readDecimal(precision: number, scale: number, cursor: BinlogCursor): string {
  const groupsOf = (digits: number): number[] =>
    Array.from({ length: Math.floor(digits / DIGITS_PER_GROUP) }, () => DIGITS_PER_GROUP)
  const whole = precision - scale
  const groups = [whole % DIGITS_PER_GROUP, ...groupsOf(whole), ...groupsOf(scale), scale % DIGITS_PER_GROUP]
  const bytes = Buffer.from(cursor.bytes(groups.reduce((size, digits) => size + DECIMAL_SIZES[digits]!, 0)))
  const isNegative = bytes[0]! < 0x80
  bytes[0]! ^= 0x80
  if (isNegative) {
    for (const [index, byte] of bytes.entries()) bytes[index] = byte ^ 0xff
  }
  let at = 0
  const digits = groups.map((count) => {
    const size = DECIMAL_SIZES[count]!
    const value = size === 0 ? 0 : bytes.readUIntBE(at, size)
    at += size
    return count === 0 ? '' : pad(value, count)
  })
  const all = digits.join('')
  const text = `${all.slice(0, whole).replace(/^0+(?=\d)/, '') || '0'}${scale === 0 ? '' : `.${all.slice(whole)}`}`
  return isNegative ? `-${text}` : text
}
