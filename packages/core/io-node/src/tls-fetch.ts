import type http from 'node:http'
import { Readable } from 'node:stream'
import tls, { type ConnectionOptions } from 'node:tls'
import type { Fetch } from '@ottla/base'

/** A `fetch` for HTTPS with options of `tls.connect`. Node's own `fetch` takes none. */
export function tlsFetch(options: ConnectionOptions): Fetch {
  // Loaded lazily, because most processes never need it.
  const https = process.getBuiltinModule('node:https')
  return fetchWith(https, new https.Agent(options))
}

/** A `fetch` for infrequent HTTP or HTTPS requests. Each one opens a new connection, and follows no redirect. */
export function unpooledFetch(options: ConnectionOptions): Fetch {
  return (url, request) => {
    if (new URL(url).protocol === 'https:') return tlsFetch(options)(url, request)
    const plain = process.getBuiltinModule('node:http')
    return fetchWith(plain, new plain.Agent())(url, request)
  }
}

/** Node's `fetch`, unless a test has faked `setImmediate`, which makes it hang on connection reuse. */
export const plainFetch: Fetch = (url, request) => {
  if (!('clock' in globalThis.setImmediate)) return fetch(url, request)
  return fetchWith(process.getBuiltinModule(url.startsWith('https:') ? 'node:https' : 'node:http'))(url, request)
}

function fetchWith(module: Pick<typeof http, 'request'>, agent?: http.Agent): Fetch {
  return (url, { body, ...request }) =>
    new Promise((resolve, reject) => {
      const clientRequest = module.request(url, { ...request, agent }, (response) => {
        const status = response.statusCode!
        // `Response` throws for such a status, and nothing would catch that in this callback.
        if (status < 200) return void clientRequest.destroy(new Error(`the status of the response is ${status}`))
        const hasBody = ![204, 205, 304].includes(status) && status < 600
        if (!hasBody) response.resume()
        const stream = hasBody ? (Readable.toWeb(response) as ReadableStream) : null
        resolve(new Response(stream, { status: Math.min(status, 599) }))
      })
      clientRequest.on('error', (cause) => reject(new TypeError('fetch failed', { cause })))
      clientRequest.on('close', () => reject(new TypeError('fetch failed', { cause: new Error('no valid response') })))
      clientRequest.end(body)
    })
}

/** Adds `ca` to Node's default certificate authorities. */
export function withDefaultAuthorities(ca: NonNullable<ConnectionOptions['ca']>): (string | Buffer)[] {
  // Older versions of Node do not have the function.
  const defaults = (tls as Partial<typeof tls>).getCACertificates?.() ?? tls.rootCertificates
  return [...defaults, ...[ca].flat()]
}
