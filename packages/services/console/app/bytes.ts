/** Converts a record's base64 bytes to readable forms. */
import type { Payload } from '../src/record-types.ts'

export function bytesOf({ base64 }: Payload): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))
}

/** Control characters except tabs and new lines. */
const CONTROL_CHARACTERS = /[^\P{Cc}\t\n\f\r]/u

/** null if the bytes are not text. Truncated input may end in an incomplete character. */
export function textOf(bytes: Uint8Array, isTruncated = false): string | null {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isTruncated })
    return CONTROL_CHARACTERS.test(text) ? null : text
  } catch {
    return null
  }
}

export function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

/** Decodes the bytes in every fixed-width format of their length. Big-endian, like Kafka's serializers. */
export function decodeFixedWidth(bytes: Uint8Array): Readonly<Record<string, string>> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  if (bytes.length === 4) return { Int32: String(view.getInt32(0)), Float: String(view.getFloat32(0)) }
  if (bytes.length === 8) return { Int64: String(view.getBigInt64(0)), Double: String(view.getFloat64(0)) }
  return bytes.length === 16 ? { UUID: hexOf(bytes).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') } : {}
}

const BYTES_PER_ROW = 16

/** Rows as in `hexdump -C`: the offset, 16 bytes, and their ASCII characters. */
export function hexRows(bytes: Uint8Array): string {
  const rows: string[] = []
  for (let at = 0; at < bytes.length; at += BYTES_PER_ROW) {
    const part = [...bytes.subarray(at, at + BYTES_PER_ROW)]
    const hex = part.map((byte) => byte.toString(16).padStart(2, '0')).join(' ')
    const letters = part.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('')
    rows.push(`${at.toString(16).padStart(6, '0')}  ${hex.padEnd(BYTES_PER_ROW * 3 - 1)}  ${letters}`)
  }
  return rows.join('\n')
}

/** Schema Registry serializers prefix the data with a zero byte and the schema id. */
export function schemaIdOf(bytes: Uint8Array): number | null {
  return bytes.length > 5 && bytes[0] === 0 ? new DataView(bytes.buffer, bytes.byteOffset).getUint32(1) : null
}
