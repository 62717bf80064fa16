import {
  type Address,
  type BufferPool,
  type Clock,
  formatAddress,
  type Listener,
  type Logger,
  type Meter,
  type Metrics,
  type Network,
  type Timer,
  type Transport,
} from '@ottla/base'
import { AuthenticatedConnections } from './authenticated.ts'
import type { ReadBuffer } from './frame-reader.ts'
import type { ConnectionLimits } from './limits.ts'
import { RequestMemory } from './request-memory.ts'
import { ResponseMemory } from './response-memory.ts'
import { type CloseReason, type ConnectionHandler, type ConnectionHost, ServerConnection } from './server-connection.ts'
import { UnauthenticatedConnections } from './unauthenticated.ts'

/** The admission decision for a new connection: after `waitMs`, it is served or closed. */
export interface Admission {
  readonly waitMs: number
  readonly isRefused: boolean
}

export interface ServerListenerOptions<C> {
  /** Kafka's name of the listener: `PLAINTEXT`, `CONTROLLER`, ... */
  readonly name: string
  readonly network: Network
  readonly address: Address
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly handler: ConnectionHandler<C>
  readonly limits: ConnectionLimits
  /** Shared by all listeners of the process. */
  readonly pool: BufferPool
  /** Shared by all listeners of the pool. Missing if there is only this one. */
  readonly memory?: RequestMemory
  readonly readBuffer: ReadBuffer
  /** `max.connections`. At the limit a new connection replaces one that is not authenticated, or else an idle one. */
  readonly maxConnections: number | (() => number)
  /** `max.connections.per.ip`, which may depend on the address. Further connections are closed immediately. */
  readonly maxConnectionsPerIp: number | ((ip: string) => number)
  /** Limits the connection creation rate. Default: unlimited. */
  readonly admit?: (ip: string) => Admission
}

/** Accepts connections on one address, enforces connection limits, and reports metrics. */
export class ServerListener<C> implements ConnectionHost<C> {
  readonly clock: Clock
  readonly pool: BufferPool
  readonly memory: RequestMemory
  readonly responseMemory: ResponseMemory
  readonly readBuffer: ReadBuffer
  readonly limits: ConnectionLimits
  readonly handler: ConnectionHandler<C>
  readonly listenerName: string
  readonly #options: ServerListenerOptions<C>
  readonly #connections = new Set<ServerConnection<C>>()
  /** Connections whose TLS handshake is not complete. */
  readonly #handshakes = new Set<Transport>()
  readonly #unauthenticated: UnauthenticatedConnections
  readonly #authenticated = new AuthenticatedConnections<ServerConnection<C>>()
  readonly #countByIp = new Map<string, number>()
  readonly #creationMeter: Meter
  readonly #closeMeter: Meter
  /** Rejected connections whose close is delayed, to slow down reconnects. */
  readonly #delayedRejections = new Map<Transport, Timer>()
  #listener: Listener | null = null
  #nextId = 0
  #drainWaiters: (() => void)[] = []
  #warningsLeft = MAX_WARNINGS_PER_WINDOW
  #warningWindowEndsAt = 0

  private constructor(options: ServerListenerOptions<C>) {
    this.#options = options
    this.clock = options.clock
    this.pool = options.pool
    this.memory = options.memory ?? new RequestMemory(options.pool)
    this.responseMemory = new ResponseMemory(options.limits.maxResponseBytesTotal)
    this.#unauthenticated = new UnauthenticatedConnections(options.clock)
    this.readBuffer = options.readBuffer
    this.limits = options.limits
    this.handler = options.handler
    this.listenerName = options.name
    const tags = { listener: options.name }
    const id = (name: string) => ({ group: 'kafka.server', type: 'socket-server-metrics', name, tags })
    this.#creationMeter = options.metrics.meter(id('connection-creation-total'))
    this.#closeMeter = options.metrics.meter(id('connection-close-total'))
    options.metrics.gauge(id('connection-count'), () => this.#connections.size)
  }

  /** Resolves when clients can connect. If the port is taken, it rejects with a NetworkError with code EADDRINUSE. */
  static async listen<C>(options: ServerListenerOptions<C>): Promise<ServerListener<C>> {
    const listener = new ServerListener(options)
    listener.#listener = await options.network.listen(options.address, (transport) => listener.#accept(transport))
    return listener
  }

  /** The bound address, with the assigned port if 0 was requested. */
  get address(): Address {
    return this.#listener!.address
  }

  get connections(): ReadonlySet<ServerConnection<C>> {
    return this.#connections
  }

  /** Includes connections that are still in their TLS handshake. */
  get connectionCount(): number {
    return this.#connections.size + this.#handshakes.size
  }

  connectionsFrom(ip: string): number {
    return this.#countByIp.get(ip) ?? 0
  }

  /** Established connections stay open. */
  async stopAccepting(): Promise<void> {
    for (const [transport, timer] of this.#delayedRejections) {
      timer.cancel()
      transport.destroy()
    }
    this.#delayedRejections.clear()
    for (const transport of this.#handshakes) this.#abortHandshake(transport, SHUTDOWN_REASON)
    await this.#listener!.close()
  }

  /** Stops accepting, waits up to `timeoutMs` for in-flight requests, and resolves once all connections are closed. */
  async drain(timeoutMs: number): Promise<void> {
    await this.stopAccepting()
    // An idle connection closes immediately and leaves the set. JavaScript allows that during the loop.
    for (const connection of this.#connections) connection.drain()
    if (this.#connections.size === 0) return
    const timer = this.clock.schedule(timeoutMs, () => this.#closeAll())
    await new Promise<void>((resolve) => this.#drainWaiters.push(resolve))
    timer.cancel()
  }

  /** Accepts no more connections and closes the open ones immediately. */
  async close(): Promise<void> {
    const stopped = this.stopAccepting()
    this.#closeAll()
    await stopped
  }

  connectionAuthenticated(connection: ServerConnection<C>): void {
    this.#unauthenticated.delete(connection.transport)
    // The client may have left while its credentials were being verified.
    if (!connection.closed) this.#authenticated.add(connection)
  }

  connectionClosed(connection: ServerConnection<C>, reason: CloseReason): void {
    this.#connections.delete(connection)
    this.#authenticated.delete(connection)
    this.memory.users.delete(connection)
    this.#recordClose(connection.transport, reason)
    if (this.#connections.size > 0) return
    for (const resolve of this.#drainWaiters.splice(0)) resolve()
  }

  #recordClose(transport: Transport, reason: CloseReason): void {
    this.#unauthenticated.delete(transport)
    this.#closeMeter.mark(1)
    const ip = transport.remote.host
    const left = (this.#countByIp.get(ip) ?? 1) - 1
    if (left === 0) this.#countByIp.delete(ip)
    else this.#countByIp.set(ip, left)
    this.#logClose(transport, reason)
  }

  #accept(transport: Transport): void {
    const ip = transport.remote.host
    const { waitMs, isRefused } = this.#options.admit?.(ip) ?? ADMIT_IMMEDIATELY
    if (isRefused) {
      this.#refuseLater(transport, waitMs, `too many new connections from ${ip} (connection_creation_rate)`)
      return
    }
    const fromIp = this.#countByIp.get(ip) ?? 0
    if (fromIp >= this.#maxConnectionsFrom(ip)) {
      this.#refuse(transport, `limit reached: ${fromIp} connections from ${ip}`)
      return
    }
    if (this.#unauthenticated.size >= this.limits.maxUnauthenticated && !this.#unauthenticated.evictFor(ip)) {
      this.#refuse(transport, `${this.#unauthenticated.size} connections have not authenticated yet`)
      return
    }
    if (this.connectionCount >= this.#maxConnections() && !this.#evictFor(ip)) {
      this.#refuse(transport, `limit reached: ${this.connectionCount} connections, and none can be evicted`)
      return
    }
    this.#countByIp.set(ip, this.connectionsFrom(ip) + 1)
    this.#creationMeter.mark(1)
    const deadline = this.clock.monotonic() + waitMs + this.limits.authenticationTimeoutMs
    const begin =
      transport.handshake === undefined
        ? this.#prepareConnection(transport, deadline)
        : this.#prepareHandshake(transport, deadline)
    if (waitMs > 0) this.clock.schedule(waitMs, begin)
    else begin()
  }

  /** Returns a function that starts reading. The client must authenticate by `deadline`. */
  #prepareConnection(transport: Transport, deadline: number): () => void {
    const connection = new ServerConnection(this.#nextId++, transport, this)
    this.#connections.add(connection)
    this.memory.users.add(connection)
    if (connection.principal === null) {
      this.#unauthenticated.add(transport, deadline, (reason) => connection.close(reason))
    } else {
      this.#authenticated.add(connection)
    }
    return () => connection.start()
  }

  /** Returns the function that starts the TLS handshake. */
  #prepareHandshake(transport: Transport, deadline: number): () => void {
    this.#handshakes.add(transport)
    this.#unauthenticated.add(transport, deadline, (reason) => this.#abortHandshake(transport, reason))
    const finish = (secure: Transport | null): void => {
      if (secure === null) {
        this.#abortHandshake(transport, { kind: 'broken', detail: 'the TLS handshake failed' })
      } else if (this.#handshakes.delete(transport)) {
        this.#unauthenticated.delete(transport)
        this.#prepareConnection(secure, deadline)()
      } else {
        secure.destroy()
      }
    }
    return () => void transport.handshake!().then(finish)
  }

  #abortHandshake(transport: Transport, reason: CloseReason): void {
    if (!this.#handshakes.delete(transport)) return
    transport.destroy()
    this.#recordClose(transport, reason)
  }

  #maxConnections(): number {
    const { maxConnections } = this.#options
    return typeof maxConnections === 'number' ? maxConnections : maxConnections()
  }

  #maxConnectionsFrom(ip: string): number {
    const { maxConnectionsPerIp } = this.#options
    return typeof maxConnectionsPerIp === 'number' ? maxConnectionsPerIp : maxConnectionsPerIp(ip)
  }

  /**
   * Unauthenticated clients must not evict authenticated ones one by one. A few addresses may still authenticate
   * concurrently, or a single reconnecting client could lock out all others.
   */
  #evictFor(ip: string): boolean {
    const unauthenticated = this.#unauthenticated
    if (unauthenticated.evictFor(ip)) return true
    if (unauthenticated.countOf(ip) > 0 || unauthenticated.size >= Math.max(2, this.#maxConnections() / 10)) {
      return false
    }
    const victim = this.#authenticated.victimFor(ip)
    victim?.close({ kind: 'limit', detail: 'evicted an idle connection to admit a new one' })
    return victim !== undefined
  }

  #refuseLater(transport: Transport, waitMs: number, detail: string): void {
    const timer = this.clock.schedule(waitMs, () => {
      this.#delayedRejections.delete(transport)
      this.#refuse(transport, detail)
    })
    this.#delayedRejections.set(transport, timer)
  }

  #refuse(transport: Transport, detail: string): void {
    transport.destroy()
    this.#logClose(transport, { kind: 'limit', detail })
  }

  #closeAll(): void {
    for (const connection of this.#connections) connection.close(SHUTDOWN_REASON)
  }

  /** Rate-limited, so that a client cannot flood the log. */
  #logClose(transport: Transport, reason: CloseReason): void {
    const level = EXPECTED_CLOSES.has(reason.kind) ? 'debug' : 'warn'
    const { logger, name } = this.#options
    if (!logger.enabled(level)) return
    const fields = { listener: name, peer: formatAddress(transport.remote), ...reason }
    if (level === 'debug') {
      logger.log('debug', 'connection closed', fields)
      return
    }
    const nowMs = this.clock.monotonic()
    if (nowMs >= this.#warningWindowEndsAt) {
      this.#warningWindowEndsAt = nowMs + WARNING_WINDOW_MS
      this.#warningsLeft = MAX_WARNINGS_PER_WINDOW
    }
    if (this.#warningsLeft === 0) return
    this.#warningsLeft--
    const last = this.#warningsLeft === 0
    logger.log(
      'warn',
      last ? 'connection closed; temporarily suppressing similar messages' : 'connection closed',
      fields,
    )
  }
}

const SHUTDOWN_REASON: CloseReason = { kind: 'shutdown', detail: 'the listener is closing' }
const ADMIT_IMMEDIATELY: Admission = { waitMs: 0, isRefused: false }
const EXPECTED_CLOSES: ReadonlySet<CloseReason['kind']> = new Set(['client', 'broken', 'idle', 'shutdown'])
const MAX_WARNINGS_PER_WINDOW = 20
const WARNING_WINDOW_MS = 60_000
