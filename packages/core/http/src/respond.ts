import type { ServerResponse } from 'node:http'

/** A whole response. `headers` come first, so they cannot weaken those that protect browsers. */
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
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    },
  })
}

/** Sends a whole response through a server that is not ours. */
export async function send(outgoing: ServerResponse, response: Response): Promise<void> {
  const body = Buffer.from(await response.arrayBuffer())
  outgoing.writeHead(response.status, Object.fromEntries(response.headers)).end(body)
}

/** For a handler that has written to Node's response itself. The header is the sign for Hono's server. */
export function alreadySent(): Response {
  return new Response(null, { headers: { 'x-hono-already-sent': 'true' } })
}
