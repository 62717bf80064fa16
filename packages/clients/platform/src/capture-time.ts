/**
 * Orders the transactions that a connector captures, many of which can share the millisecond of a record timestamp.
 * The value is decimal text, in epoch microseconds. See docs/design/services.md.
 */
export const CAPTURE_TIME_HEADER = 'ottla.capture.time'

/** `time` is in epoch milliseconds, with a fraction. */
export function encodeCaptureTime(time: number): Buffer {
  return Buffer.from(String(Math.round(time * 1000)))
}

/** Returns undefined if the header is missing or malformed. */
export function decodeCaptureTime(header: unknown): number | undefined {
  if (!Buffer.isBuffer(header)) return undefined
  const text = header.toString('latin1', 0, 17)
  return /^\d{1,16}$/.test(text) ? Number(text) / 1000 : undefined
}
