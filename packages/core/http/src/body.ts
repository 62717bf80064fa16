/**
 * Reads request bodies from Node's stream. Hono's `bodyLimit` and `req.json()` do not fit: they need the global
 * `Request` to be replaced, round large numbers, and ignore the body of a GET, which the REST Proxy API uses.
 */
import { isUtf8 } from 'node:buffer'
import { type Clock, Decimal, hasMoreJsonValues, mayLoseDigits, parseJson } from '@ottla/base'
import type { Exchange } from './forward.ts'
import { HttpError } from './http-error.ts'

export const MAX_BODY_BYTES: number = 8 * 1024 * 1024
/** Parsing this many values takes about 50 ms. */
export const MAX_JSON_VALUES = 250_000
/**
 * An oversized body is read and discarded up to this excess. Closing a connection with unread data resets it, so a
 * client or proxy that is still uploading would never see the 413.
 */
const MAX_DISCARDED_BYTES = 64 * 1024 * 1024
/** Written without exponents, the numbers of a body may be this many times its size. */
const MAX_NUMBER_EXPANSION = 4

interface BodyLimits {
  /** Default: MAX_BODY_BYTES. */
  readonly maxBytes?: number
  /** Required on a port without a request timeout. */
  readonly timeout?: { readonly clock: Clock; readonly ms: number }
  /** Called before a chunk is buffered. An exception aborts the read. */
  readonly reserve?: (bytes: number) => void
}

/** Rejects with HttpError: 413 for too many bytes or JSON values, 408 on timeout, and 400 for a truncated body. */
export async function readBody({ incoming, outgoing }: Exchange, limits: BodyLimits = {}): Promise<Buffer> {
  const { maxBytes = MAX_BODY_BYTES, timeout, reserve } = limits
  const { promise: ended, resolve, reject } = Promise.withResolvers<void>()
  const chunks: Buffer[] = []
  let size = 0
  const disconnect = (error: HttpError): void => {
    outgoing.setHeader('connection', 'close')
    reject(error)
  }
  const onData = (chunk: Buffer): void => {
    size += chunk.length
    if (size > maxBytes + MAX_DISCARDED_BYTES) disconnect(bodyTooLarge(maxBytes))
    if (size > maxBytes) return
    try {
      reserve?.(chunk.length)
      chunks.push(chunk)
    } catch (error) {
      reject(error)
    }
  }
  // An aborted body must not pass for an empty one, which can mean "delete all records".
  const onClose = (): void => reject(new HttpError(400, 'the request body is incomplete'))
  const onEnd = (): void => {
    // `close` follows before the `finally` below runs, and creating its error would be costly.
    incoming.off('close', onClose)
    resolve()
  }
  const timer = timeout?.clock.schedule(timeout.ms, () =>
    disconnect(new HttpError(408, 'timed out reading the request body')),
  )
  if (incoming.destroyed) onClose()
  incoming.on('data', onData).on('end', onEnd).on('close', onClose)
  try {
    await ended
  } finally {
    timer?.cancel()
    incoming.off('data', onData).off('end', onEnd).off('close', onClose)
  }
  if (size > maxBytes) throw bodyTooLarge(maxBytes)
  return limitJsonValues(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks))
}

export function bodyTooLarge(maxBytes: number): HttpError {
  return new HttpError(413, `the request body exceeds ${maxBytes} bytes`)
}

/** Returns `bytes`, or throws HttpError 413. `readBody` includes this check. */
export function limitJsonValues(bytes: Buffer): Buffer {
  if (!hasMoreJsonValues(bytes, MAX_JSON_VALUES)) return bytes
  throw new HttpError(413, `the request exceeds the limit of ${MAX_JSON_VALUES} JSON values`)
}

/** Throws HttpError 415. This also prevents CSRF, because a cross-origin page cannot send JSON without a preflight. */
export function requireJsonType({ incoming }: Exchange): void {
  if (/^application\/json\b/.test(incoming.headers['content-type'] ?? '')) return
  const message = 'HTTP 415 Unsupported Media Type: send JSON with the header `content-type: application/json`'
  throw new HttpError(415, message, 'WRONG_CONTENT_TYPE')
}

/**
 * An empty body is `{}`. With `exact`, a number that a double cannot hold becomes a bigint or a Decimal. Throws
 * HttpError 400 or 413.
 */
export function parseJsonBody(body: Buffer | string, numbers: 'double' | 'exact' = 'double'): unknown {
  const invalid = (detail: string): HttpError => new HttpError(400, `the request body ${detail}`, 'INVALID_JSON')
  if (typeof body !== 'string' && !isUtf8(body)) throw invalid('is not valid JSON, because it is not valid UTF-8')
  const text = body.toString() || '{}'
  let value: unknown
  try {
    value = numbers === 'exact' ? parseJson(text) : JSON.parse(text)
  } catch (error) {
    throw invalid(error instanceof RangeError ? `is invalid: ${error.message}` : 'is not valid JSON')
  }
  if (numbers === 'exact' && mayLoseDigits(text) && sumOfScales(value) > MAX_NUMBER_EXPANSION * body.length + 4096) {
    throw new HttpError(413, 'the request contains numbers whose exponents are too large. Send them as strings')
  }
  return value
}

/** A Decimal is serialized without its exponent, so 1e-999 expands to a thousand digits. */
function sumOfScales(root: unknown): number {
  let sum = 0
  const stack = [root]
  while (stack.length > 0) {
    const value = stack.pop()
    if (value instanceof Decimal) {
      sum += Math.abs(value.scale)
    } else if (typeof value === 'object' && value !== null) {
      for (const child of Object.values(value)) stack.push(child)
    }
  }
  return sum
}
