/** The HTTP server: `/metrics` (Prometheus), `/healthz` (liveness), `/readyz` (readiness), and an optional app. */
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http'
import { createServer as createSecureServer, type ServerOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import type { SecureContextOptions } from 'node:tls'
import { type Address, type Clock, type MetricRegistry, NetworkError } from '@ottla/base'
import type { App } from '@ottla/http'
import { limitConnections, serializePipelined } from './connection-limit.ts'
import { addHttp2 } from './http2.ts'

const MAX_HEADER_BYTES = 16 * 1024
const REQUEST_TIMEOUT_MS = 10_000
/** How often Node checks for timed-out requests. */
const TIMEOUT_CHECK_INTERVAL_MS = 5000
/**
 * If the port is in use, the search for a free one begins here. 8081 to 8083 belong to the Schema Registry, the
 * gateway and Connect.
 */
const FIRST_FALLBACK_PORT = 8090
const FALLBACK_PORT_COUNT = 100

/** The subset of a Hono app that the server uses. */
export type FetchHandler = Pick<App, 'fetch'>
/** null if the process is ready, otherwise the reason why it is not. */
export type Readiness = string | null | Promise<string | null>

export interface HttpOptions {
  readonly host: string
  /** 0 takes any free port. */
  readonly port: number
  /** For `ottla dev`: if the port is in use, take the next free one from 8090 on. */
  readonly mayUseOtherPort?: boolean | undefined
  /** Ports that the server must not use, because the node opens them later. */
  readonly reservedPorts?: ReadonlySet<number>
  readonly metrics: MetricRegistry
  /** Renders `/metrics` in place of `metrics`. */
  readonly scrape?: () => Promise<Buffer[]>
  /** Scrapes share the time slices of this clock's background work. */
  readonly clock?: Clock
  /** Liveness: returns null if the process is healthy, otherwise the reason. Default: always healthy. */
  readonly notHealthy?: () => Readiness
  readonly notReady: () => Readiness
  /** True if the app authorizes and serves `/metrics` itself. */
  readonly forwardsMetrics?: boolean
  /** Authorizes `/metrics`: resolves to an error response, or to null if allowed. Default: no authorization. */
  readonly checkReader?: (request: IncomingMessage) => Promise<Response | null>
  /** Behind a reverse proxy, an authenticated port accepts any `Host`. */
  readonly isBehindProxy?: boolean
  /** True if the app authenticates every user and may be behind a proxy, so that a loopback port accepts any `Host`. */
  readonly hasOwnLogin?: boolean
  /** A loopback port also accepts the hosts of these URLs. The app must then authenticate every user. */
  readonly publicUrls?: readonly string[]
  /** A prefix such as `/kafka`, which is removed from the paths that have it. A proxy may or may not forward it. */
  readonly basePath?: string
  /** The certificate and its private key as PEM, or a function that returns the current ones. Missing: no TLS. */
  readonly tls?: { readonly cert: string | Buffer; readonly key: string | Buffer } | (() => SecureContextOptions)
  /** False: each response closes its connection. Default: true. */
  readonly keepAlive?: boolean | undefined
  /** Other websites whose pages may send requests, such as `https://shop.example`. Default: none. */
  readonly allowedOrigins?: readonly string[]
  /** Default 200. */
  readonly maxConnections?: number
  /** Disables the request timeout after the headers. The app must then time out slow bodies itself. */
  readonly hasLongRequests?: boolean
  /** True if clients may also speak HTTP/2. */
  readonly hasHttp2?: boolean
  /** Returns the app for all other paths. It is called for each request, so it can load the app with the first one. */
  readonly fallback?: () => FetchHandler | Promise<FetchHandler>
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
    requestTimeout: options.hasLongRequests === true ? 0 : REQUEST_TIMEOUT_MS,
    headersTimeout: REQUEST_TIMEOUT_MS,
    connectionsCheckingInterval: TIMEOUT_CHECK_INTERVAL_MS,
  }
  // Hono and Node's `Response` take tens of ms to load, so they must not delay the start of a broker.
  let listener: Promise<RequestListener> | null = null
  const onRequest = serializePipelined((request, response) => {
    listener ??= import('./app.ts').then(({ serverListener }) => serverListener(options))
    // The files may be missing for a moment, as during `npm ci`.
    listener.catch(() => (listener = null))
    listener.then((handle) => handle(request, response)).catch(() => response.destroy())
  })
  const protocols = options.hasHttp2 === true && { ALPNProtocols: ['http/1.1', 'h2'] }
  const server =
    options.tls === undefined
      ? createServer(limits, onRequest)
      : createTlsServer({ ...limits, handshakeTimeout: REQUEST_TIMEOUT_MS, ...protocols }, options.tls, onRequest)
  if (options.keepAlive === false) server.maxRequestsPerSocket = 1
  const closeHttp2 =
    options.hasHttp2 === true
      ? addHttp2(server, options.tls === undefined ? 'connection' : 'secureConnection', onRequest, REQUEST_TIMEOUT_MS)
      : null
  limitConnections(server, options.maxConnections)
  let hasReportedKafkaClient = false
  server.on('clientError', (error: ClientError, socket) => {
    if (isFromKafkaClient(error) && !hasReportedKafkaClient) {
      hasReportedKafkaClient = true
      options.onKafkaClient?.(port)
    }
    refuse(socket, error)
  })
  await listenWithFallback(server, options)
  // A failed accept, for example for lack of file descriptors, loses one connection. The server keeps listening.
  server.on('error', () => {})
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : options.port
  return {
    address: { host: options.host, port },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
        closeHttp2?.()
      }),
  }
}

function createTlsServer(
  options: ServerOptions,
  tls: NonNullable<HttpOptions['tls']>,
  onRequest: RequestListener,
): Server {
  if (typeof tls !== 'function') return createSecureServer({ ...options, ...tls }, onRequest)
  let applied = tls()
  const server = createSecureServer({ ...options, ...applied }, onRequest)
  server.prependListener('connection', () => {
    const current = tls()
    if (current !== applied) server.setSecureContext(current)
    applied = current
  })
  return server
}

async function listenWithFallback(
  server: Server,
  { host, port, reservedPorts, mayUseOtherPort }: HttpOptions,
): Promise<void> {
  const others = Array.from(
    { length: mayUseOtherPort === true ? FALLBACK_PORT_COUNT : 0 },
    (_, n) => FIRST_FALLBACK_PORT + n,
  )
  for (const candidate of [port, ...others]) {
    if (candidate !== 0 && reservedPorts?.has(candidate) === true) continue
    try {
      await listen(server, host, candidate)
      return
    } catch (error) {
      if (!(error instanceof NetworkError) || error.code !== 'EADDRINUSE') throw error
    }
  }
  throw new NetworkError(
    `port ${port} on ${host} is in use. Stop the process that is using it, or choose another port`,
    'EADDRINUSE',
  )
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

interface ClientError extends Error {
  readonly code?: string
  /** The bytes that are not HTTP. */
  readonly rawPacket?: Buffer
}

/** Kafka's requests begin with their length in four bytes. Its first byte is 0, which never begins an HTTP request. */
function isFromKafkaClient({ rawPacket }: ClientError): boolean {
  return rawPacket?.[0] === 0
}

const STATUS_BY_ERROR: Readonly<Record<string, string>> = {
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
}

function refuse(socket: Duplex, { code }: ClientError): void {
  if (!socket.writable || code === 'ERR_TLS_HANDSHAKE_TIMEOUT') {
    socket.destroy()
    return
  }
  socket.end(`HTTP/1.1 ${STATUS_BY_ERROR[code ?? ''] ?? '400 Bad Request'}\r\nConnection: close\r\n\r\n`)
  // The client may never close its side of the connection.
  setTimeout(() => socket.destroy(), TIMEOUT_CHECK_INTERVAL_MS).unref()
}
