import { HttpError } from './http-error.ts'

/**
 * Throws HttpError 413 if the body is too large. Hono's `bodyLimit` does not fit: for a chunked body, it needs the
 * global `Request` to be replaced.
 */
export async function readBody({ body }: Request, maxBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array> | Uint8Array[]) {
    size += chunk.length
    if (size > maxBytes) throw new HttpError(413, `the request has more than ${maxBytes} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
