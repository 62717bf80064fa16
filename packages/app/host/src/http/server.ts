/**
 * The HTTP server: `/metrics` for Prometheus, `/healthz` (the process is alive), `/readyz` (the node serves clients). Another handler can answer
 * all other paths.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { Duplex } from 'node:stream'
import { type Address, type MetricRegistry, NetworkError } from '@ottla/base'
import { isLoopback, PROMETHEUS_CONTENT_TYPE, prometheusText } from '@ottla/server'
import { metricsRefusal, refusal } from './guard.ts'

const MAX_HEADER_BYTES = 16 * 1024
const REQUEST_TIMEOUT_MS = 10_000
const MAX_CONNECTIONS = 100
/** If the port is in use, the search for a free one begins here. 8081 and 8083 belong to the Schema Registry and Connect. */
const FIRST_OTHER_PORT = 8090
const OTHER_PORTS = 100

export interface HttpOptions {
  readonly host: string
  /** 0 takes any free port. If the port is in use, the server takes the next free one from 8090 on. */
  readonly port: number
  /** Ports that the server must not use, because the node opens them later. */
  readonly avoid?: ReadonlySet<number>
  readonly metrics: MetricRegistry
  /** null if the node is ready, otherwise the reason why it is not. */
  readonly notReady: () => string | null
  /** Resolves to true if the sender may read the metrics. Otherwise it has refused the request. Default: everybody may. */
  readonly mayRead?: (request: IncomingMessage, response: ServerResponse) => Promise<boolean>
  /** The certificate and its private key as PEM. Missing: HTTP without TLS. */
  readonly tls?: { readonly cert: string | Buffer; readonly key: string | Buffer }
  /** Answers all requests with other paths. */
  readonly others?: (request: IncomingMessage, response: ServerResponse) => void
  /** Called once, when the first Kafka client connects to this port by mistake. */
  readonly onKafkaClient?: (port: number) => void
}

export interface HttpServer {
  /** The actual address. `port` may differ from the requested one. */
  readonly address: Address
  close(): Promise<void>
}

/** Rejects with NetworkError. */
export async function startHttp(options: HttpOptions): Promise<HttpServer> {
  const limits = {
    maxHeaderSize: MAX_HEADER_BYTES,
    requestTimeout: REQUEST_TIMEOUT_MS,
    headersTimeout: REQUEST_TIMEOUT_MS,
  }
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => answer(options, request, response)
  const server =
    options.tls === undefined
      ? createServer(limits, onRequest)
      : createSecureServer({ ...limits, ...options.tls }, onRequest)
  server.maxConnections = MAX_CONNECTIONS
  let isKafkaClientKnown = false
  server.on('clientError', (error: ClientError, socket) => {
    if (isFromKafkaClient(error) && !isKafkaClientKnown) {
      isKafkaClientKnown = true
      options.onKafkaClient?.(port)
    }
    refuse(socket, error)
  })
  await listenSomewhere(server, options)
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : options.port
  return {
    address: { host: options.host, port },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

async function listenSomewhere(server: Server, { host, port, avoid }: HttpOptions): Promise<void> {
  const others = Array.from({ length: OTHER_PORTS }, (_, n) => FIRST_OTHER_PORT + n)
  let busy: unknown = new NetworkError(`cannot listen on ${host}:${port}`, 'EADDRINUSE')
  for (const one of [port, ...others]) {
    if (one !== 0 && avoid?.has(one) === true) continue
    try {
      await listen(server, host, one)
      return
    } catch (error) {
      if (!(error instanceof NetworkError) || error.code !== 'EADDRINUSE') throw error
      busy = error
    }
  }
  throw busy
}

function listen(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      reject(new NetworkError(`cannot listen on ${host}:${port}`, error.code ?? 'UNKNOWN', error))
    }
    server.once('error', onError)
    server.listen(port, host, () => {
      server.off('error', onError)
      resolve()
    })
  })
}

const OWN_PATHS: ReadonlySet<string> = new Set(['/metrics', '/healthz', '/readyz'])

function answer(options: HttpOptions, request: IncomingMessage, response: ServerResponse): void {
  const path = (request.url ?? '/').split('?')[0]!
  const isOnlyHere = options.mayRead === undefined && isLoopback(options.host)
  if (options.others !== undefined && !OWN_PATHS.has(path)) {
    const refused = refusal(request, isOnlyHere)
    if (refused === null) options.others(request, response)
    else send(response, request, 403, 'text/plain', `${refused}\n`)
  } else if (request.method !== 'GET' && request.method !== 'HEAD') {
    send(response, request, 405, 'text/plain', 'only GET and HEAD\n')
  } else if (path === '/metrics') {
    const refused = isOnlyHere ? metricsRefusal(request) : null
    if (refused === null) sendMetrics(options, request, response).catch(() => response.destroy())
    else send(response, request, 403, 'text/plain', `${refused}\n`)
  } else if (path === '/healthz') {
    send(response, request, 200, 'text/plain', 'ok\n')
  } else if (path === '/readyz') {
    const missing = options.notReady()
    send(response, request, missing === null ? 200 : 503, 'text/plain', `${missing ?? 'ready'}\n`)
  } else {
    send(response, request, 404, 'text/plain', 'not found; this server has /metrics, /healthz and /readyz\n')
  }
}

async function sendMetrics(options: HttpOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (options.mayRead !== undefined && !(await options.mayRead(request, response))) return
  send(response, request, 200, PROMETHEUS_CONTENT_TYPE, prometheusText(options.metrics))
}

interface ClientError extends Error {
  readonly code?: string
  /** The bytes that are not HTTP. */
  readonly rawPacket?: Buffer
}

/** Kafka's requests begin with their length in four bytes. Its first byte is 0, which never begins an HTTP request. */
function isFromKafkaClient({ rawPacket }: ClientError): boolean {
  return rawPacket?.[0] === 0
}

const REFUSALS: Readonly<Record<string, string>> = {
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
}

function refuse(socket: Duplex, { code }: ClientError): void {
  if (!socket.writable) socket.destroy()
  else socket.end(`HTTP/1.1 ${REFUSALS[code ?? ''] ?? '400 Bad Request'}\r\nConnection: close\r\n\r\n`)
}

function send(response: ServerResponse, request: IncomingMessage, status: number, type: string, body: string): void {
  response.writeHead(status, {
    'content-type': type,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  })
  response.end(request.method === 'HEAD' ? undefined : body)
}
