/**
 * The windowed keys of Kafka Streams and ksqlDB: the serialized key, the window's end (sessions only), and its start.
 * Both times are big-endian 64-bit integers. Nothing marks a key as windowed, so readers must be told the type.
 */

/** `time` covers tumbling, hopping and sliding windows. */
export const KEY_WINDOW_TYPES = ['time', 'session'] as const
export type KeyWindowType = (typeof KEY_WINDOW_TYPES)[number]

export const KEY_WINDOW_BYTES: Readonly<Record<KeyWindowType, number>> = { time: 8, session: 16 }

/** In ms since the epoch. */
export interface KeyWindow {
  readonly start: number
  /** null for a time window, whose size is not stored. */
  readonly end: number | null
}

/** The year 10000. Every earlier time begins with two zero bytes, so text is never mistaken for one. */
const MAX_TIME_MS = 253_402_300_800_000

/** Reads the window without validating it. Throws RangeError if the key is too short. */
export function readKeyWindow(key: Buffer, type: KeyWindowType): KeyWindow {
  return { start: readLong(key, key.length - 8), end: type === 'session' ? readLong(key, key.length - 16) : null }
}

/**
 * Separates a key of unknown origin from its window. Returns null unless it ends in a plausible window. An empty inner
 * key is rejected too, because the result could not be told from an ordinary 64-bit key.
 */
export function splitWindowedKey(
  key: Buffer,
  type: KeyWindowType,
): { readonly key: Buffer; readonly window: KeyWindow } | null {
  const innerLength = key.length - KEY_WINDOW_BYTES[type]
  if (innerLength <= 0) return null
  const window = readKeyWindow(key, type)
  const end = window.end ?? window.start
  const isPlausible = window.start >= 0 && window.start <= end && end < MAX_TIME_MS
  return isPlausible ? { key: key.subarray(0, innerLength), window } : null
}

/** The start in ISO 8601, or the interval `start/end` for a session. */
export function formatKeyWindow({ start, end }: KeyWindow): string {
  return (end === null ? [start] : [start, end]).map((ms) => new Date(ms).toISOString()).join('/')
}

/** Reads a big-endian 64-bit integer. Values beyond 2^53 are rounded. */
export function readLong(bytes: Buffer, position: number): number {
  return bytes.readInt32BE(position) * 2 ** 32 + bytes.readUInt32BE(position + 4)
}

export function writeLong(bytes: Buffer, position: number, value: number | bigint): void {
  // Several times faster than converting to a bigint.
  if (typeof value === 'number' && Number.isSafeInteger(value)) {
    bytes.writeInt32BE(Math.floor(value / 2 ** 32), position)
    bytes.writeUInt32BE(value >>> 0, position + 4)
  } else {
    bytes.writeBigInt64BE(BigInt(value), position)
  }
}

/** The bytes of a key, followed by times. */
export function withTimes(key: Buffer, times: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(key.length + 8 * times.length)
  bytes.set(key)
  for (let index = 0; index < times.length; index++) writeLong(bytes, key.length + 8 * index, times[index]!)
  return bytes
}
