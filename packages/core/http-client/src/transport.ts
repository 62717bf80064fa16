/** Sends a single request, with `fetch` where that suffices and otherwise with undici. */
import type { ConnectionOptions } from 'node:tls'
import { isLoopback } from '@ottla/base'
import { HttpClientError } from './error.ts'
import type { StreamedResponse } from './response.ts'

export interface TransportOptions {
  /** Options of Node's `tls.connect`. Such a client has its own connections, which close when they are idle. */
  readonly tls?: ConnectionOptions | undefined
  /** The server is a member of the caller's own cluster, so it is never reached through a proxy. */
  readonly isPeer?: boolean
  /** For large, opaque bodies. `fetch` would copy them several times, and undo their `Content-Encoding`. */
  readonly bulk?: { readonly maxConnections: number; readonly idleTimeoutMs: number }
}

export interface Exchange {
  readonly url: URL
  readonly method: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Buffer | null
  readonly signal: AbortSignal
}

export interface Route {
  /** undici itself applies `NO_PROXY`. */
  readonly proxies: { readonly httpProxy: string; readonly httpsProxy: string } | null
  readonly keepAlive: boolean
}

export interface Pool {
  send(exchange: Exchange): Promise<StreamedResponse>
  close(): Promise<void>
}

/** Keyed by route. */
const sharedPools = new Map<string, Pool>()

export class Transport {
  readonly #options: TransportOptions
  readonly #ownPools: Map<string, Pool> | null

  constructor(options: TransportOptions) {
    this.#options = options
    this.#ownPools = (options.tls ?? options.bulk) === undefined ? null : new Map()
  }

  async send(exchange: Exchange): Promise<StreamedResponse> {
    const { url, ...request } = exchange
    // Reusing a connection hangs while a test runner fakes `setImmediate`.
    const keepAlive = !('clock' in Object(globalThis.setImmediate))
    // With proxies enabled, Node's `fetch` would use them even for loopback and peers.
    const hasProxies = areProxiesEnabled()
    if (this.#ownPools === null && keepAlive && !hasProxies) {
      const { status, headers, body } = await fetch(url.href, { ...request, redirect: 'manual' })
      return { status, headers: Object.fromEntries(headers), chunks: body ?? [] }
    }
    const isDirect = !hasProxies || this.#options.isPeer || isLoopback(url.hostname.replace(/^\[|\]$/g, ''))
    const proxies = isDirect
      ? null
      : { httpProxy: proxyUrl('HTTP_PROXY', url), httpsProxy: proxyUrl('HTTPS_PROXY', url) }
    return await (await this.#poolFor({ proxies, keepAlive })).send(exchange)
  }

  close(): void {
    for (const pool of this.#ownPools?.values() ?? []) void pool.close()
  }

  async #poolFor(route: Route): Promise<Pool> {
    const { createPool } = await import('./undici.ts')
    const pools = this.#ownPools ?? sharedPools
    const key = JSON.stringify(route)
    const pool = pools.get(key) ?? createPool(this.#options, route)
    pools.set(key, pool)
    return pool
  }
}

/** Node's own switches. The variable also takes effect on versions of Node that do not know it. */
function areProxiesEnabled(): boolean {
  if (typeof process === 'undefined') return false
  const flags = [...process.execArgv, ...(process.env['NODE_OPTIONS']?.split(' ') ?? [])]
  return process.env['NODE_USE_ENV_PROXY'] === '1' || flags.includes('--use-env-proxy')
}

function proxyUrl(variable: string, { host }: URL): string {
  const value = process.env[variable.toLowerCase()] ?? process.env[variable] ?? ''
  if (value === '' || (/^https?:\/\//i.test(value) && URL.canParse(value))) return value
  throw new HttpClientError('INVALID_REQUEST', host, `${variable} must be a URL such as http://proxy.example.com:3128`)
}
