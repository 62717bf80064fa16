/** Decodes MySQL's binary JSON. Like Debezium's, the output has no whitespace. */
import { DataError } from '../../../../errors.ts'
import { BinlogCursor } from './cursor.ts'

/** Formats an opaque SQL value, such as a date. Returns null for raw bytes. */
export type OpaqueFormatter = (type: number, bytes: Buffer) => string | null

const OBJECT = 0
const LARGE_OBJECT = 1
const ARRAY = 2
const LARGE_ARRAY = 3
const LITERAL = 4
const INT16 = 5
const UINT16 = 6
const INT32 = 7
const UINT32 = 8
const INT64 = 9
const UINT64 = 10
const DOUBLE = 11
const STRING = 12
const OPAQUE = 15
const LITERALS = ['null', 'true', 'false']

export function binaryJsonText(bytes: Buffer, opaque: OpaqueFormatter): string {
  // The server stores no bytes if a statement has not given a value to a required column.
  return bytes.length === 0 ? 'null' : formatJsonValue(bytes[0]!, bytes.subarray(1), opaque)
}

function formatJsonValue(type: number, bytes: Buffer, opaque: OpaqueFormatter): string {
  switch (type) {
    case OBJECT:
    case LARGE_OBJECT:
      return `{${formatMembers(bytes, type === OBJECT ? 2 : 4, true, opaque)}}`
    case ARRAY:
    case LARGE_ARRAY:
      return `[${formatMembers(bytes, type === ARRAY ? 2 : 4, false, opaque)}]`
    case LITERAL:
      return LITERALS[bytes[0]!]!
    case INT16:
    case INT32:
      return String(bytes.readIntLE(0, type === INT16 ? 2 : 4))
    case UINT16:
    case UINT32:
      return String(bytes.readUIntLE(0, type === UINT16 ? 2 : 4))
    case INT64:
      return String(bytes.readBigInt64LE())
    case UINT64:
      return String(bytes.readBigUInt64LE())
    case DOUBLE:
      return Object.is(bytes.readDoubleLE(), -0) ? '-0.0' : String(bytes.readDoubleLE()).replace(/^-?\d+$/, '$&.0')
    case STRING:
      return JSON.stringify(readLengthPrefixed(bytes).toString())
    case OPAQUE: {
      const data = readLengthPrefixed(bytes.subarray(1))
      return opaque(bytes[0]!, data) ?? `"${data.toString('base64')}"`
    }
    default:
      throw new DataError(`unknown JSON type ${type} in the binary log`)
  }
}

/** The key offsets precede the value offsets. A small value is inlined instead of its offset. */
function formatMembers(bytes: Buffer, size: number, hasKeys: boolean, opaque: OpaqueFormatter): string {
  const from = new BinlogCursor(bytes)
  const count = from.uint(size)
  from.skip(size)
  const keys = Array.from({ length: count }, () => {
    if (!hasKeys) return ''
    const start = from.uint(size)
    const length = from.uint(2)
    return `${JSON.stringify(bytes.toString('utf8', start, start + length))}:`
  })
  const texts = keys.map((key) => {
    const type = from.uint(1)
    const valueOrOffset = from.bytes(size)
    const isInlined = type >= LITERAL && type <= (size === 2 ? UINT16 : UINT32)
    return (
      key + formatJsonValue(type, isInlined ? valueOrOffset : bytes.subarray(valueOrOffset.readUIntLE(0, size)), opaque)
    )
  })
  return texts.join(',')
}

/** Reads bytes with a varint length prefix. */
function readLengthPrefixed(bytes: Buffer): Buffer {
  let length = 0
  for (let at = 0; ; at++) {
    length += (bytes[at]! & 0x7f) * 2 ** (7 * at)
    if ((bytes[at]! & 0x80) === 0) return bytes.subarray(at + 1, at + 1 + length)
  }
}
