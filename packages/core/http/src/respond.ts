import type { ServerResponse } from 'node:http'
import type { HttpError } from './http-error.ts'

/** Keeps browsers from caching a response or guessing its type. */
export const SAFE_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
}

/** A buffered response. `headers` cannot override the security headers. */
export function respond(
  status: number,
  type: string,
  text: string,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const body = Buffer.from(text)
  return new Response(body, {
    status,
    headers: {
      ...headers,
      'content-type': type,
      // The response to HEAD has no body from which the server could get the length.
      'content-length': String(body.length),
      ...SAFE_HEADERS,
    },
  })
}

export function jsonResponse(status: number, value: unknown, headers: Readonly<Record<string, string>> = {}): Response {
  return respond(status, 'application/json', JSON.stringify(value), headers)
}

/** The console reads `error`. Clients of Schema Registry and Connect read `error_code` and `message`. */
export function errorResponse({ status, code, message, headers }: HttpError): Response {
  return jsonResponse(status, { error: { code, message }, error_code: status, message }, headers)
}

/** Resolves when the buffered response has been passed to the operating system, or the client has disconnected. */
export function waitForDrain(outgoing: ServerResponse): Promise<void> {
  if (outgoing.destroyed || !outgoing.writableNeedDrain) return Promise.resolve()
  return new Promise((resolve) => {
    const done = (): void => {
      outgoing.off('drain', done).off('close', done)
      resolve()
    }
    outgoing.on('drain', done).on('close', done)
  })
}

/** Writes a `Response` to a plain Node server. */
export async function send(outgoing: ServerResponse, response: Response): Promise<void> {
  const body = Buffer.from(await response.arrayBuffer())
  outgoing.writeHead(response.status, Object.fromEntries(response.headers)).end(body)
}

/** For handlers that have written to Node's response directly. The header tells Hono's adapter to skip it. */
export function alreadySent(): Response {
  return new Response(null, { headers: { 'x-hono-already-sent': 'true' } })
}
