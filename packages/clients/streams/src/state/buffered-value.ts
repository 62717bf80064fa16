// The changelog format of the `suppress` buffer, compatible with Java.
import type { RecordHeaders } from '@ottla/client'
import type { Origin } from '../record.ts'
import { readLong } from '../serdes.ts'

/** A buffered result with serialized values. */
export interface BufferedValue {
  /** The time that decides when the result is forwarded. */
  readonly time: number
  readonly timestamp: number
  readonly headers: RecordHeaders
  readonly origin: Origin
  /** The value before the first buffered change. */
  readonly prior: Buffer | null
  readonly oldValue: Buffer | null
  readonly newValue: Buffer | null
}

const NULL_LENGTH = -1
const SAME_AS_PRIOR = -2

export function encodeBuffered(value: BufferedValue): Buffer {
  const { time, timestamp, headers, origin, prior, oldValue, newValue } = value
  const list = flattenHeaders(headers)
  const isSame = oldValue !== null && prior !== null && oldValue.equals(prior)
  return Buffer.concat([
    int64(timestamp),
    int64(origin.offset),
    ...lengthPrefixed(Buffer.from(origin.topic)),
    int32(origin.partition),
    int32(list.length),
    ...list.flatMap(([name, headerValue]) => [...lengthPrefixed(Buffer.from(name)), ...lengthPrefixed(headerValue)]),
    ...lengthPrefixed(prior),
    ...(isSame ? [int32(SAME_AS_PRIOR)] : lengthPrefixed(oldValue)),
    ...lengthPrefixed(newValue),
    int64(time),
  ])
}

export function decodeBuffered(bytes: Buffer): BufferedValue {
  let at = 0
  const long = (): number => readLong(bytes, (at += 8) - 8)
  const int = (): number => bytes.readInt32BE((at += 4) - 4)
  const readBytes = (length: number): Buffer | null =>
    length === NULL_LENGTH ? null : bytes.subarray((at += length) - length, at)
  const timestamp = long()
  const offset = long()
  const topic = readBytes(int())!.toString()
  const partition = int()
  const headers: Record<string, RecordHeaders[string]> = {}
  for (let left = int(); left > 0; left--) {
    const name = readBytes(int())!.toString()
    const value = readBytes(int())
    headers[name] = Object.hasOwn(headers, name) ? [...[headers[name]!].flat(), value] : value
  }
  const prior = readBytes(int())
  const oldSize = int()
  const oldValue = oldSize === SAME_AS_PRIOR ? prior : readBytes(oldSize)
  const newValue = readBytes(int())
  const time = long()
  return { time, timestamp, headers, origin: { topic, partition, offset }, prior, oldValue, newValue }
}

/** A header can have several values. */
export function flattenHeaders(headers: RecordHeaders): (readonly [name: string, value: Buffer | null])[] {
  return Object.entries(headers).flatMap(([name, values]) =>
    (Array.isArray(values) ? (values as readonly (Buffer | null)[]) : [values as Buffer | null]).map(
      (value) => [name, value] as const,
    ),
  )
}

function lengthPrefixed(bytes: Buffer | null): Buffer[] {
  return bytes === null ? [int32(NULL_LENGTH)] : [int32(bytes.length), bytes]
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

function int64(value: number): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(BigInt(value))
  return bytes
}
