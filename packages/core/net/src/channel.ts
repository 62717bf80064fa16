import {
  type Address,
  backoffMs,
  formatAddress,
  type Logger,
  type LogLevel,
  NetworkError,
  type PooledBuffer,
  type Random,
  type Timer,
  untilAborted,
} from '@ottla/base'
import { type AnyMessageType, errorInfo, type RequestType } from '@ottla/protocol'
import { ConnectionSetup, type ConnectionSetupOptions } from './connection-setup.ts'
import { closedLocallyError, type PeerConnection } from './peer-connection.ts'
import type { ResponseBudget } from './response-budget.ts'
import { WrongNodeDetector } from './wrong-node.ts'

export interface ChannelOptions extends ConnectionSetupOptions {
  readonly random: Random
  /** Logs the first of consecutive failures, and the recovery. */
  readonly logger?: Logger
  /**
   * A connection that has sent nothing for this long, in ms, is replaced before the next request, because a NAT gateway
   * may have dropped it silently. By default, connections are never replaced.
   */
  readonly maxIdleMs?: number
  /** The initial reconnect backoff, which doubles with each failure. Default 50 ms. */
  readonly reconnectBackoffMs?: number
  /** The maximum reconnect backoff. Default 1 s. */
  readonly reconnectBackoffMaxMs?: number
  /** Reports usable connections, their end, and failed attempts. `error` is null if the channel chose to disconnect. */
  readonly onEvent?: (type: 'connected' | 'disconnected' | 'failed', error: Error | null) => void
  /** Called when a request or a connection attempt times out. */
  readonly onTimeout?: () => void
  /**
   * Addresses known to speak the Kafka protocol, so that malformed data from them means corruption. Channels may share
   * the set.
   */
  readonly knownNodes?: Set<string>
  /**
   * True for error codes that suggest a connection to the wrong node. If such errors last for a second, or if the peer
   * lacks an API, the channel closes the connection. The next request resolves the name again.
   */
  readonly isWrongNode?: (errorCode: number) => boolean
}

export interface ChannelRequestOptions {
  /** A timeout also closes the connection, because later responses are queued behind this one. */
  readonly timeoutMs?: number
  /** When this signal aborts, the call rejects. The broker may still execute the request. */
  readonly signal?: AbortSignal
  /**
   * Lets a large response stay in a pooled buffer. The channel calls this function with the buffer before the promise
   * resolves, even if the call was aborted. Release the buffer when the bytes of the response are no longer needed.
   */
  readonly borrow?: (buffer: PooledBuffer) => void
  /** The response is not read from the socket until this budget has room. The wait counts toward the timeout. */
  readonly responseBudget?: ResponseBudget | null
  /** The highest version to use, for callers that do not support later ones. */
  readonly maxVersion?: number
}

/** The peer and this client have no version of the request in common. */
export class UnsupportedRequestError extends Error {
  override readonly name = 'UnsupportedRequestError'
}

/**
 * Sends requests to one address. It connects lazily, reconnects, negotiates versions and authenticates. Requests are
 * queued during throttling (KIP-219) and backpressure.
 *
 * A failed connection attempt rejects all queued requests, so that callers can try another address. Requests made
 * during the reconnect backoff wait for the next attempt.
 *
 * A broker processes one request per connection at a time, so use a separate channel for long-running requests such as
 * Fetch and JoinGroup.
 */
export class Channel {
  readonly address: Address
  readonly #options: ChannelOptions
  #connection: PeerConnection | null = null
  readonly #setup: ConnectionSetup
  /** True while the channel connects, authenticates, or waits before the next attempt. */
  #isConnecting = false
  #queue: QueuedRequest[] = []
  #failures = 0
  #retryAt = 0
  #throttledUntil = 0
  #reauthenticateAt = Infinity
  /** When the connection was last used, on both clocks: the monotonic one stops while a machine is suspended. */
  readonly #lastUsed = { monotonicMs: 0, wallMs: 0 }
  #timer: Timer | null = null
  #closed = false
  #lastError: Error | null = null
  readonly #knownNodes: Set<string>
  readonly #wrongNodeDetector: WrongNodeDetector | null
  #loggedErrorCode = 0

  constructor(options: ChannelOptions) {
    this.address = options.address
    this.#options = options
    this.#setup = new ConnectionSetup(options)
    this.#knownNodes = options.knownNodes ?? new Set()
    this.#wrongNodeDetector = options.isWrongNode === undefined ? null : new WrongNodeDetector(options.isWrongNode)
  }

  /** The number of in-flight and queued requests. */
  get load(): number {
    return this.#queue.length + (this.#connection?.inFlight ?? 0)
  }

  /** True if connected, even while throttled. */
  get connected(): boolean {
    return this.#connection !== null
  }

  /** True during the reconnect backoff. */
  get failing(): boolean {
    return this.#failures > 0 && this.#retryAt > this.#options.clock.monotonic()
  }

  /** The number of consecutive failed connection attempts. */
  get failures(): number {
    return this.#failures
  }

  /** The error of the last attempt to connect. null if it succeeded. */
  get lastError(): Error | null {
    return this.#lastError
  }

  /**
   * Sends a request in the highest version that both sides support. `body` can be a function, which gets this version.
   *
   * Rejects with a NetworkError, an UnsupportedRequestError, a ProtocolError if the response is unreadable, the reason
   * of the signal, or the error of `authenticate`. After a NetworkError with the code ETIMEDOUT, ECONNRESET or EPIPE,
   * the broker may have executed the request.
   */
  request<Q, R>(
    type: RequestType<Q, R>,
    body: Q | ((version: number) => Q),
    options: ChannelRequestOptions = {},
  ): Promise<R> {
    const { signal } = options
    if (signal?.aborted === true) return Promise.reject(signal.reason as Error)
    this.#dropIfExpired()
    const sent =
      this.#queue.length === 0 && this.#canSend()
        ? this.#send(this.#connection!, type, body, options)
        : this.#enqueue(type, body, options)
    return signal === undefined ? sent : untilAborted(sent, signal)
  }

  /**
   * Sends a request that gets no response (Produce with `acks=0`). Resolves when the operating system has the bytes.
   */
  sendOnly<Q>(
    type: RequestType<Q, unknown>,
    body: Q | ((version: number) => Q),
    options: Pick<ChannelRequestOptions, 'maxVersion'> = {},
  ): Promise<void> {
    this.#dropIfExpired()
    return new Promise((resolve, reject) => {
      this.#queue.push({
        fail: reject,
        send: (connection) => {
          connection.send(type, ...this.#resolveVersion(connection, type, body, options.maxVersion))
          this.#markUsed()
          resolve(connection.flushed())
        },
      })
      this.#pump()
    })
  }

  /** Returns the version for a request. null if the broker does not support it, or if there is no connection yet. */
  versionFor(type: ApiRange): number | null {
    return this.#connection?.versionFor(type) ?? null
  }

  /** Resolves when the channel is connected and authenticated. Rejects with the error if that fails. */
  connect(): Promise<PeerConnection> {
    this.#dropIfExpired()
    return new Promise((resolve, reject) => {
      this.#queue.push({ fail: reject, send: resolve })
      this.#pump()
    })
  }

  /** Rejects all pending and future requests. */
  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#timer?.cancel()
    this.#setup.close()
    this.#connection?.close()
    this.#connection = null
    this.#failQueue(closedLocallyError())
  }

  #enqueue<Q, R>(
    type: RequestType<Q, R>,
    body: Q | ((version: number) => Q),
    options: ChannelRequestOptions,
  ): Promise<R> {
    return new Promise((resolve, reject) => {
      const { signal } = options
      this.#queue.push({
        fail: reject,
        send: (connection) => {
          if (signal?.aborted === true) reject(signal.reason as Error)
          else this.#send(connection, type, body, options).then(resolve, reject)
        },
      })
      this.#pump()
    })
  }

  async #send<Q, R>(
    connection: PeerConnection,
    type: RequestType<Q, R>,
    body: Q | ((version: number) => Q),
    options: ChannelRequestOptions,
  ): Promise<R> {
    const [version, message] = this.#resolveVersion(connection, type, body, options.maxVersion)
    const timeoutMs = options.timeoutMs ?? this.#options.requestTimeoutMs
    const { borrow, responseBudget } = options
    this.#markUsed()
    let response: R
    try {
      response = await connection.request(type, type.response, version, message, timeoutMs, borrow, responseBudget)
    } catch (error) {
      this.#noteTimeout(error)
      throw error
    }
    this.#checkNode(connection, type.key, response as object)
    const { throttleTimeMs } = response as { readonly throttleTimeMs?: number }
    if (throttleTimeMs !== undefined && throttleTimeMs > 0) this.#throttle(throttleTimeMs)
    return response
  }

  /** Responses do not count, because a thawed process may read one that arrived long ago. */
  #markUsed(): void {
    const { clock, maxIdleMs } = this.#options
    if (maxIdleMs === undefined) return
    this.#lastUsed.monotonicMs = clock.monotonic()
    this.#lastUsed.wallMs = clock.now()
  }

  /** Enforces `maxIdleMs` on use. A timer could not: it does not fire while the process is frozen. */
  #dropIfExpired(): void {
    const { clock, maxIdleMs } = this.#options
    const connection = this.#connection
    if (maxIdleMs === undefined || connection === null || this.#isConnecting || this.load > 0) return
    const idleMs = Math.max(clock.monotonic() - this.#lastUsed.monotonicMs, clock.now() - this.#lastUsed.wallMs)
    if (idleMs <= maxIdleMs || connection.transport.queuedBytes > 0) return
    this.#connection = null
    connection.close()
  }

  #checkNode(connection: PeerConnection, apiKey: number, response: object): void {
    const errorCode = this.#wrongNodeDetector?.recordResponse(apiKey, response, this.#options.clock.monotonic()) ?? 0
    if (errorCode === 0 || !this.#disconnectIfIdle(connection) || errorCode === this.#loggedErrorCode) return
    this.#loggedErrorCode = errorCode
    const error = errorInfo(errorCode).name
    this.#log('info', 'reconnecting, because this address may have resolved to the wrong node', { error })
  }

  /** Closes a connection that may lead to the wrong node. Returns false if other requests still need it. */
  #disconnectIfIdle(connection: PeerConnection): boolean {
    if (this.#wrongNodeDetector === null || this.#connection !== connection) return false
    if (connection.inFlight > 0 || connection.transport.queuedBytes > 0 || this.#isConnecting) return false
    this.#connection = null
    connection.close()
    this.#pump()
    return true
  }

  #resolveVersion<Q>(
    connection: PeerConnection,
    type: RequestType<Q, unknown>,
    body: Q | ((version: number) => Q),
    maxVersion: number | undefined,
  ): [number, Q] {
    const { key, minVersion } = type
    const version = connection.versionFor(maxVersion === undefined ? type : { key, minVersion, maxVersion })
    if (version === null) {
      const name = type.name.replace(/Request$/, '')
      // This may be the wrong kind of listener. Disconnect, unless queued requests still need the connection.
      if (this.#queue.length === 0) this.#disconnectIfIdle(connection)
      throw new UnsupportedRequestError(`${this.#hostPort} supports no version of ${name} that this client can use`)
    }
    return [version, typeof body === 'function' ? (body as (version: number) => Q)(version) : body]
  }

  #canSend(): boolean {
    const connection = this.#connection
    if (connection === null || this.#isConnecting) return false
    const now = this.#options.clock.monotonic()
    return now >= this.#throttledUntil && now < this.#reauthenticateAt && connection.writable
  }

  #pump(): void {
    while (this.#queue.length > 0 && this.#canSend()) {
      const next = this.#queue.shift()!
      try {
        next.send(this.#connection!)
      } catch (error) {
        next.fail(error as Error)
      }
    }
    if (this.#queue.length === 0 || this.#isConnecting) return
    if (this.#closed) this.#failQueue(closedLocallyError())
    else if (this.#connection === null) this.#connectAfterBackoff()
    else this.#waitForConnection(this.#connection)
  }

  /** Waits until the connection can accept requests again. */
  #waitForConnection(connection: PeerConnection): void {
    const now = this.#options.clock.monotonic()
    if (now >= this.#reauthenticateAt) void this.#reauthenticate(connection)
    else if (now < this.#throttledUntil) this.#wakeAt(this.#throttledUntil)
    else connection.onceWritable(() => this.#pump())
  }

  #connectAfterBackoff(): void {
    if (this.#options.clock.monotonic() < this.#retryAt) this.#wakeAt(this.#retryAt)
    else void this.#connect()
  }

  #wakeAt(dueMs: number): void {
    if (this.#timer !== null) return
    this.#timer = this.#options.clock.schedule(dueMs - this.#options.clock.monotonic(), () => {
      this.#timer = null
      this.#pump()
    })
  }

  async #connect(): Promise<void> {
    this.#isConnecting = true
    let connection: PeerConnection | null = null
    try {
      connection = await this.#setup.open()
      await this.#authenticate(connection)
      if (this.#closed) throw closedLocallyError()
    } catch (error) {
      connection?.close()
      this.#isConnecting = false
      const wasDamaged = isProtocolMismatch(error) && this.#knownNodes.has(this.#hostPort)
      this.#onConnectFailure(wasDamaged ? new NetworkError(error.message, 'EBADMSG') : (error as Error))
      return
    }
    this.#isConnecting = false
    this.#knownNodes.add(this.#hostPort)
    if (this.#failures > 1) this.#log('info', 'the node is reachable again', {})
    this.#failures = 0
    this.#lastError = null
    this.#throttledUntil = 0
    this.#wrongNodeDetector?.reset()
    this.#connection = connection
    this.#markUsed()
    this.#options.onEvent?.('connected', null)
    if (connection.closed) this.#onClosed(connection)
    else connection.onceClosed(() => this.#onClosed(connection))
    this.#pump()
  }

  #onClosed(connection: PeerConnection): void {
    this.#options.onEvent?.('disconnected', connection.failure)
    if (this.#connection !== connection) return
    this.#connection = null
    this.#pump()
  }

  async #authenticate(connection: PeerConnection): Promise<void> {
    const { clock, random } = this.#options
    this.#reauthenticateAt = Infinity
    const lifetimeMs = await this.#setup.authenticate(connection)
    // Reauthenticate after 85 to 95 % of the session lifetime. The jitter spreads out clients.
    if (lifetimeMs !== Infinity) this.#reauthenticateAt = clock.monotonic() + lifetimeMs * (0.85 + 0.1 * random.float())
  }

  async #reauthenticate(connection: PeerConnection): Promise<void> {
    this.#isConnecting = true
    try {
      await this.#authenticate(connection)
    } catch (error) {
      // A token may have expired on its way, or the principal may have changed. A new connection shows whether the
      // failure is permanent.
      this.#log('debug', 'reauthentication failed; reconnecting', { reason: (error as Error).message })
      this.#connection = null
      connection.close()
    }
    this.#isConnecting = false
    this.#pump()
  }

  #onConnectFailure(error: Error): void {
    const { clock, random, reconnectBackoffMs = 50, reconnectBackoffMaxMs = 1000 } = this.#options
    const retries = this.#failures++
    if (this.#failures === 1 && !this.#closed) {
      this.#log('warn', 'cannot reach a node; retrying', { reason: error.message })
    }
    this.#lastError = error
    if (!this.#closed) this.#options.onEvent?.('failed', error)
    this.#noteTimeout(error)
    this.#retryAt = clock.monotonic() + backoffMs(retries, reconnectBackoffMs, reconnectBackoffMaxMs, random)
    this.#failQueue(error)
  }

  #noteTimeout(error: unknown): void {
    if (error instanceof NetworkError && error.code === 'ETIMEDOUT') this.#options.onTimeout?.()
  }

  get #hostPort(): string {
    return formatAddress(this.address)
  }

  #log(level: LogLevel, message: string, fields: Readonly<Record<string, unknown>>): void {
    this.#options.logger?.log(level, message, { address: this.#hostPort, ...fields })
  }

  #failQueue(error: Error): void {
    for (const request of this.#queue.splice(0)) request.fail(error)
  }

  #throttle(durationMs: number): void {
    this.#throttledUntil = Math.max(this.#throttledUntil, this.#options.clock.monotonic() + durationMs)
  }
}

type ApiRange = Pick<AnyMessageType, 'key' | 'minVersion' | 'maxVersion'>

interface QueuedRequest {
  send(connection: PeerConnection): void
  fail(error: Error): void
}

function isProtocolMismatch(error: unknown): error is NetworkError {
  return error instanceof NetworkError && error.code === 'EPROTO'
}
