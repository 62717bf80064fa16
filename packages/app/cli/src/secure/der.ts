/** Writes DER, the encoding of certificates. */
import { pushAll } from '@ottla/base/arrays'

/** Tags of the values that certificates contain. */
export const Tag = {
  Boolean: 0x01,
  Integer: 0x02,
  BitString: 0x03,
  OctetString: 0x04,
  ObjectId: 0x06,
  Utf8String: 0x0c,
  UtcTime: 0x17,
  GeneralizedTime: 0x18,
  Sequence: 0x30,
  Set: 0x31,
} as const

/** One value: its tag, its length, and its content. */
export function der(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(content)
  const length: number[] = []
  for (let rest = body.length; rest > 0; rest = Math.floor(rest / 256)) length.unshift(rest % 256)
  const header = body.length < 128 ? [tag, body.length] : [tag, 128 + length.length, ...length]
  return Buffer.concat([Buffer.from(header), body])
}

export function sequence(...content: readonly Uint8Array[]): Buffer {
  return der(Tag.Sequence, ...content)
}

/** A non-negative INTEGER. */
export function integer(bytes: Uint8Array): Buffer {
  const start = bytes.findIndex((byte) => byte !== 0)
  const digits = start === -1 ? Buffer.of(0) : bytes.subarray(start)
  return der(Tag.Integer, digits[0]! >= 128 ? Buffer.of(0) : Buffer.alloc(0), digits)
}

/** `unused` is the number of trailing padding bits. */
export function bitString(bytes: Uint8Array, unused = 0): Buffer {
  return der(Tag.BitString, Buffer.of(unused), bytes)
}

/** An object identifier, for example 2.5.4.3. */
export function objectId(dotted: string): Buffer {
  const [first, second, ...rest] = dotted.split('.').map(Number)
  const bytes = [first! * 40 + second!]
  for (const part of rest) {
    const digits = [part % 128]
    for (let left = Math.floor(part / 128); left > 0; left = Math.floor(left / 128)) digits.unshift(128 + (left % 128))
    pushAll(bytes, digits)
  }
  return der(Tag.ObjectId, Buffer.from(bytes))
}

/** Certificates write years before 2050 with two digits. */
export function time(date: Date): Buffer {
  const digits = date.toISOString().replaceAll(/\D/g, '').slice(0, 14)
  const isShort = date.getUTCFullYear() < 2050
  return der(isShort ? Tag.UtcTime : Tag.GeneralizedTime, Buffer.from(`${isShort ? digits.slice(2) : digits}Z`))
}
