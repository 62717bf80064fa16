import net from 'node:net'
import tls, { type ConnectionOptions } from 'node:tls'
import {
  type Address,
  after,
  ConnectFailedError,
  formatAddress,
  type Listener,
  type Network,
  NetworkError,
  stripMapped,
  type Transport,
} from '@ottla/base'
import { connectSocket } from './connecting.ts'
import { createTlsAcceptor, type SecureListening } from './secure-server.ts'
import { CERTIFICATE_REQUIRED_CODE, NodeTransport } from './transport.ts'

export interface NodeNetworkOptions {
  /** Connecting fails with ETIMEDOUT after this time, unless the caller passes a signal. Default 30 s. */
  readonly connectTimeoutMs?: number
  /** Options for TLS. If set, outgoing connections use TLS. A function is called for each connection. */
  readonly tls?: ConnectionOptions | (() => ConnectionOptions | Promise<ConnectionOptions>)
  /** If set, listeners use TLS. */
  readonly secureListening?: SecureListening
  readonly backlog?: number
  /**
   * Called if a connection could not be accepted, for example without free descriptors. Its client sees a reset. The
   * listener stays open.
   */
  readonly onAcceptError?: (error: NetworkError) => void
}

/** TCP and TLS connections, with TCP_NODELAY for low latency and keep-alive to detect dead peers. */
export class NodeNetwork implements Network {
  readonly #connectTimeoutMs: number
  readonly #tls: (() => ConnectionOptions | Promise<ConnectionOptions>) | null
  readonly #secureListening: SecureListening | null
  readonly #backlog: number
  readonly #onAcceptError: (error: NetworkError) => void

  constructor(options: NodeNetworkOptions = {}) {
    this.#connectTimeoutMs = options.connectTimeoutMs ?? DEFAULT_CONNECT_TIMEOUT_MS
    const { tls: tlsOptions } = options
    this.#tls = tlsOptions === undefined ? null : typeof tlsOptions === 'function' ? tlsOptions : () => tlsOptions
    this.#secureListening = options.secureListening ?? null
    this.#backlog = options.backlog ?? DEFAULT_BACKLOG
    this.#onAcceptError = options.onAcceptError ?? (() => {})
  }

  /** An empty host means every address of the machine. */
  listen(address: Address, accept: (transport: Transport) => void): Promise<Listener> {
    const handshake = this.#secureListening === null ? null : createTlsAcceptor(this.#secureListening)
    const onSocket = (socket: net.Socket): void => {
      // The client may have disconnected before the connection is accepted. The socket is paused, so it does not notice
      // that and stays open.
      if (socket.remoteAddress === undefined) socket.destroy()
      else if (handshake === null) accept(new NodeTransport(socket))
      else accept(Object.assign(new NodeTransport(socket), { handshake: () => handshake(socket) }))
    }
    const server = new net.Server({
      pauseOnConnect: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_DELAY_MS,
    }).on('connection', onSocket)
    return new Promise((resolve, reject) => {
      const onError = (error: NodeJS.ErrnoException): void =>
        reject(networkError(`listen ${formatAddress(address)}`, error))
      server.once('error', onError)
      const listenOptions = { port: address.port, backlog: this.#backlog }
      server.listen(address.host === '' ? listenOptions : { ...listenOptions, host: address.host }, () => {
        server.off('error', onError)
        server.on('error', (error) => this.#onAcceptError(networkError(`accept on ${formatAddress(address)}`, error)))
        resolve(new NodeListener(server))
      })
    })
  }

  /** Opens the socket synchronously unless the TLS options are async. Connect's address allowlist relies on that. */
  async connect(address: Address, signal?: AbortSignal): Promise<Transport> {
    if (this.#tls !== null) return await after(this.#tls(), (options) => this.#connectTls(address, options, signal))
    const open = (onReady: () => void): net.Socket => {
      // Pause the socket, so that it does not read before the transport is started.
      const socket = new net.Socket().pause().connect({ host: address.host, port: address.port })
      return this.#configure(socket, 'connect', signal).once('connect', onReady)
    }
    return await connectSocket(open, (error) => connectError(address, error), signal)
  }

  #connectTls(address: Address, options: ConnectionOptions, signal: AbortSignal | undefined): Promise<Transport> {
    const { host, port } = address
    // SNI allows only host names, not IP addresses.
    const sni = net.isIP(host) === 0 ? { servername: host } : {}
    // An undefined option would override the server name, and Node's own defaults.
    const defined = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
    // Errors before the handshake, such as those of DNS, say nothing about the TLS configuration.
    let isHandshaking = options.socket !== undefined
    const open = (onReady: () => void): net.Socket => {
      const socket = tls.connect({ host, port, ...sni, ...defined }).once('connect', () => {
        isHandshaking = true
      })
      return this.#configure(socket, 'secureConnect', signal).once('secureConnect', onReady)
    }
    return connectSocket(open, (error) => (isHandshaking ? tlsError : connectError)(address, error), signal)
  }

  #configure(socket: net.Socket, readyEvent: string, signal: AbortSignal | undefined): net.Socket {
    const onTimeout = (): void => void socket.destroy(Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' }))
    if (signal === undefined) socket.setTimeout(this.#connectTimeoutMs, onTimeout)
    return socket.once(readyEvent, () => {
      socket.setTimeout(0).off('timeout', onTimeout)
      socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS)
    })
  }
}

/** The OS default is two hours, but NAT gateways drop idle connections after a few minutes. */
const KEEP_ALIVE_DELAY_MS = 60_000
const DEFAULT_CONNECT_TIMEOUT_MS = 30_000
const DEFAULT_BACKLOG = 511

class NodeListener implements Listener {
  readonly address: Address
  readonly #server: net.Server
  #closed = false

  constructor(server: net.Server) {
    const bound = server.address() as net.AddressInfo
    this.address = { host: stripMapped(bound.address), port: bound.port }
    this.#server = server
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    // Do not wait for the callback, which waits until all connections are closed. The port is free when this call
    // returns.
    this.#server.close()
  }
}

/** ETLS marks a TLS configuration mismatch, which is not retriable. */
function tlsError(address: Address, error: NodeJS.ErrnoException): NetworkError {
  const code = error.code ?? 'EUNKNOWN'
  if (code === 'ECONNRESET') {
    return new NetworkError(
      `TLS with ${formatAddress(address)} failed: the peer closed the connection during the handshake; the port may not use TLS`,
      code,
      error,
    )
  }
  // In TLS 1.2, a missing client certificate is reported only as a generic handshake failure.
  if (/_ALERT_(HANDSHAKE_FAILURE|BAD_CERTIFICATE)$/.test(code)) {
    const message = `TLS with ${formatAddress(address)} failed: the peer rejected the connection. It may require a client certificate`
    return new NetworkError(message, CERTIFICATE_REQUIRED_CODE, error)
  }
  // System errors, and failures of an overloaded or restarting peer.
  if (/^E[A-Z]+$|_ALERT_INTERNAL_ERROR$|_UNEXPECTED_EOF_/.test(error.code ?? '')) return connectError(address, error)
  return new NetworkError(`TLS with ${formatAddress(address)} failed: ${error.message} (${code})`, 'ETLS', error)
}

function connectError(address: Address, error: NodeJS.ErrnoException): NetworkError {
  const code = error.code ?? 'EUNKNOWN'
  return new ConnectFailedError(`connect ${formatAddress(address)}: ${code}`, code, error)
}

function networkError(operation: string, error: NodeJS.ErrnoException): NetworkError {
  const code = error.code ?? 'EUNKNOWN'
  return new NetworkError(`${operation}: ${code}`, code, error)
}
