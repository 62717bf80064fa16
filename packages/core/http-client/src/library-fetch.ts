import { HttpClient } from './client.ts'

const http = new HttpClient({ timeoutMs: 10_000 })

/** A bounded `fetch` for libraries that accept one, and that validate responses themselves. Follows no redirects. */
export async function libraryFetch(url: string, init: RequestInit, maxBytes: number): Promise<Response> {
  // This serializes any kind of body, and derives its content type.
  const content = new Response(init.body, { headers: init.headers ?? {} })
  const { status, headers, body } = await http.send({
    url,
    method: init.method ?? 'GET',
    headers: Object.fromEntries(content.headers),
    body: content.body && Buffer.from(await content.arrayBuffer()),
    signal: init.signal ?? undefined,
    maxBytes,
  })
  return new Response(body.length === 0 ? null : body, { status, headers })
}
