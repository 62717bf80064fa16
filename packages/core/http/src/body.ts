import { hasMoreJsonValues } from '@ottla/base'
import type { Context } from './app.ts'
import { HttpError } from './http-error.ts'

/** All bodies are JSON. Parsing this many values takes about 50 ms. */
const MAX_VALUES = 250_000
/**
 * An oversized body is read and discarded up to this excess. Closing a connection with unread data resets it, so a
 * client or proxy that is still uploading would never see the 413.
 */
const MAX_DISCARDED_BYTES = 64 * 1024 * 1024

/**
 * Throws HttpError 413 if the body is too large, and an error if the client has not sent all of it. Hono's `bodyLimit`
 * does not fit: for a chunked body, it needs the global `Request` to be replaced.
 */
export async function readBody({ req, env }: Pick<Context, 'req' | 'env'>, maxBytes: number): Promise<Buffer> {
  const { body } = req.raw
  if (body === null) return Buffer.alloc(0)
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of body as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size <= maxBytes) chunks.push(chunk)
    else if (size > maxBytes + MAX_DISCARDED_BYTES) {
      env.outgoing.setHeader('connection', 'close')
      break
    }
  }
  if (size > maxBytes) throw new HttpError(413, `the request has more than ${maxBytes} bytes`)
  // In Node 22, the body of an aborted request looks empty. An empty body can mean "delete all records".
  if (!env.incoming.complete) throw new HttpError(400, 'the body of the request is incomplete')
  const bytes = Buffer.concat(chunks)
  if (hasMoreJsonValues(bytes, MAX_VALUES))
    throw new HttpError(413, `the request has more than ${MAX_VALUES} JSON values`)
  return bytes
}
