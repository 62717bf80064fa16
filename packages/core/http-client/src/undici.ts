/**
 * Loads only undici's dispatchers. Its index is nearly twice as large in an application's bundle, and installs a global
 * dispatcher, which would take over the application's own `fetch`.
 */
import type { Dispatcher } from 'undici'
import connect from 'undici/lib/api/api-connect.js'
import request from 'undici/lib/api/api-request.js'
import Agent from 'undici/lib/dispatcher/agent.js'
import BaseDispatcher from 'undici/lib/dispatcher/dispatcher.js'
import EnvHttpProxyAgent from 'undici/lib/dispatcher/env-http-proxy-agent.js'
import type { StreamedResponse } from './response.ts'
import type { Exchange, Pool, Route, TransportOptions } from './transport.ts'

Object.assign(BaseDispatcher.prototype, { connect, request })

const UPLOAD_CHUNK_BYTES = 256 * 1024

export function createPool({ tls, bulk }: TransportOptions, { proxies, keepAlive }: Route): Pool {
  const options = {
    connect: { ...tls } as object,
    pipelining: keepAlive ? 1 : 0,
    connections: bulk?.maxConnections ?? null,
    headersTimeout: bulk?.idleTimeoutMs ?? 0,
    bodyTimeout: bulk?.idleTimeoutMs ?? 0,
  }
  // Proxies commonly allow tunnels only to port 443, so plain HTTP is not tunneled.
  const agent =
    proxies === null ? new Agent(options) : new EnvHttpProxyAgent({ ...options, ...proxies, proxyTunnel: false })
  return { send: (exchange) => send(agent, exchange), close: () => agent.destroy() }
}

async function send(agent: Dispatcher, { url, method, headers, body, signal }: Exchange): Promise<StreamedResponse> {
  const isLarge = Buffer.isBuffer(body) && body.length > UPLOAD_CHUNK_BYTES
  const response = await agent.request({
    origin: url.origin,
    path: url.pathname + url.search,
    method,
    headers: { ...headers, ...(isLarge && { 'content-length': String(body.length) }) },
    // undici accepts iterables, although its types omit them.
    body: isLarge ? (slices(body) as never) : body,
    signal,
  })
  const entries = Object.entries(response.headers).map(([name, value]) => [name, String(value)] as const)
  return { status: response.statusCode, headers: Object.fromEntries(entries), chunks: response.body }
}

/** Each write restarts the idle timer, so a slow upload is not mistaken for a silent server. */
function* slices(body: Buffer): Iterable<Buffer> {
  for (let position = 0; position < body.length; position += UPLOAD_CHUNK_BYTES) {
    yield body.subarray(position, position + UPLOAD_CHUNK_BYTES)
  }
}
