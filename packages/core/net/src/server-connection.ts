import {
  assert,
  type BufferPool,
  type Clock,
  type NetworkError,
  type PooledBuffer,
  type Timer,
  type Transport,
  type TransportOwner,
} from '@ottla/base'
import { FrameReader, type FrameSink, type ReadBuffer } from './frame-reader.ts'
import { type ConnectionLimits, MAX_UNAUTHENTICATED_REQUEST_BYTES } from './limits.ts'
import { RequestFrame } from './request-frame.ts'
import type { MemoryUser, RequestMemory } from './request-memory.ts'
import type { ResponseMemory } from './response-memory.ts'

/** Handles the requests of all connections of a listener. `C` is the context that it keeps for each connection. */
export interface ConnectionHandler<C> {
  /** Creates the context of a new connection. */
  open(connection: ServerConnection<C>): C
  /**
   * The principal of a new connection, or null until the handler calls `authenticated`. If omitted, all clients share
   * one principal.
   */
  principalOf?(context: C): string | null
  /**
   * Decides by API key and version how to read a request, before its frame is read. null means that this listener does
   * not have the API, and the connection is closed. `connection.context` has information about the client.
   */
  policy(apiKey: number, apiVersion: number, connection: ServerConnection<C>): RequestPolicy | null
  /** Handles a request. It responds with `request.respond`, immediately or later. */
  handle(request: RequestFrame<C>, connection: ServerConnection<C>): void
  /** The connection has closed. The handler must still call `respond` on every in-flight request. */
  closed(connection: ServerConnection<C>): void
}

export interface RequestPolicy {
  /** The largest frame. A longer one closes the connection before it is read. */
  readonly maxBytes: number
  /** True if the request may start once its predecessor has called `allowNext`. Only for Produce. */
  readonly pipelined: boolean
  /** True if the frame's memory is only lent to the handler (see RequestFrame). Otherwise the handler may keep it. */
  readonly borrow: boolean
  /** True for authenticated clients, whose frames are preallocated at their declared length, up to a limit. */
  readonly trusted: boolean
  /** For a frame without a request header. Returns the frame that the handler gets. */
  readonly addHeader?: (frame: Buffer) => Buffer
}

/** The reason why a connection was closed. `kind` is for metrics and log levels, and `detail` is for people. */
export interface CloseReason {
  readonly kind:
    | 'client' // the peer closed between requests
    | 'broken' // the peer closed or reset mid-request
    | 'protocol' // the peer violated the protocol
    | 'timeout' // one of the deadlines of ConnectionLimits
    | 'refused' // by a handler: bad request, failed authentication, acks=0 with an error
    | 'idle' // for longer than `connections.max.idle.ms`
    | 'limit' // too many connections, or too much memory
    | 'shutdown'
  readonly detail: string
}

export interface ConnectionHost<C> {
  readonly clock: Clock
  readonly pool: BufferPool
  readonly memory: RequestMemory
  readonly responseMemory: ResponseMemory
  readonly readBuffer: ReadBuffer
  readonly limits: ConnectionLimits
  readonly handler: ConnectionHandler<C>
  /** Name of the listener (`PLAINTEXT`, `CONTROLLER`). */
  readonly listenerName: string
  connectionAuthenticated(connection: ServerConnection<C>): void
  connectionClosed(connection: ServerConnection<C>, reason: CloseReason): void
}

/**
 * A server-side connection. Like Kafka, it processes one request at a time and responds in order. Only Produce is
 * pipelined, within limits. It applies backpressure by pausing reads.
 */
export class ServerConnection<C> implements TransportOwner, FrameSink, MemoryUser {
  readonly id: number
  readonly transport: Transport
  readonly listenerName: string
  readonly context: C
  readonly #host: ConnectionHost<C>
  readonly #reader: FrameReader
  /** Requests whose responses are not sent yet, oldest first. A response waits for those of earlier requests. */
  readonly #requests: RequestFrame<C>[] = []
  #principal: string | null
  #requestBytes = 0
  #paused = false
  /** Guards against re-entering the frame reader. */
  #reading = false
  #closeReason: CloseReason | null = null
  /** The connection closes once its in-flight requests complete. */
  #draining = false
  /** Other requests are useless without their response, and a long poll should not outlive its client. */
  #hasProduced = false
  #hasClientClosed = false
  /** Set by `closeInOrder` while earlier requests complete. */
  #pendingCloseReason: CloseReason | null = null
  #onSentCallbacks: (() => void)[] = []
  #requestsSeen = 0
  #openedAt: number
  #activeAt: number
  #frameStartedAt = 0
  /** When the client stopped reading. Infinity if nothing is queued. */
  #sendBlockedAt = Infinity
  #sendBlockedBytes = 0
  #mutedUntil = 0
  /** The time that the handlers have taken since the last read. */
  #busyMs = 0
  /** True while reading is paused because request memory is full. */
  #isWaitingForMemory = false
  #timer: Timer | null = null
  #timerAt = Infinity

  constructor(id: number, transport: Transport, host: ConnectionHost<C>) {
    this.id = id
    this.transport = transport
    this.listenerName = host.listenerName
    this.#host = host
    this.#reader = new FrameReader(host.readBuffer, host.pool, this)
    this.#openedAt = host.clock.monotonic()
    this.#activeAt = this.#openedAt
    this.context = host.handler.open(this)
    this.#principal = host.handler.principalOf === undefined ? '' : host.handler.principalOf(this.context)
  }

  start(): void {
    if (this.closed) return
    this.#openedAt = this.#host.clock.monotonic()
    this.#activeAt = this.#openedAt
    this.transport.start(this)
    this.#arm(this.#openedAt + this.#host.limits.firstRequestTimeoutMs)
  }

  get closed(): boolean {
    return this.#closeReason !== null
  }

  /** null until the client has authenticated. */
  get principal(): string | null {
    return this.#principal
  }

  get address(): string {
    return this.transport.remote.host
  }

  get bufferedBytes(): number {
    return this.#reader.bufferedBytes
  }

  get expectedBytes(): number {
    return this.#reader.expectedBytes
  }

  get requestBytes(): number {
    return this.#requestBytes
  }

  get bufferedSince(): number {
    if (this.#isWaitingForMemory && this.#reader.midFrame) return Infinity
    return this.#reader.midFrame ? this.#frameStartedAt : this.#activeAt
  }

  /** Called by the handler after successful authentication. */
  authenticated(principal: string): void {
    this.#principal = principal
    this.#host.connectionAuthenticated(this)
  }

  /** The number of in-flight requests. */
  get pending(): number {
    return this.#requests.length
  }

  /** The time of the last received or sent byte, in ms of the monotonic clock. */
  get activeAt(): number {
    return this.#activeAt
  }

  /** True without in-flight requests and buffered frames. */
  get idle(): boolean {
    return this.#requests.length === 0 && !this.#reader.midFrame && !this.#reader.hasBacklog
  }

  /** Closes now. Responses that are not sent yet are lost. */
  close(reason: CloseReason): void {
    if (this.#closeReason !== null) return
    this.#finish(reason)
    this.transport.destroy()
  }

  /** Also ends a connection that has been closed but is still sending. */
  discardResponses(): void {
    if (!this.closed) this.#finish({ kind: 'limit', detail: 'its unread responses use memory that other clients need' })
    this.transport.destroy()
  }

  /** Flushes the completed responses before closing, so that the client receives the final error. */
  closeAfterSending(reason: CloseReason): void {
    if (this.#closeReason !== null) return
    this.#sendResponses()
    if (this.closed) return
    this.#finish(reason)
    if (this.#hasClientClosed) return
    this.transport.end()
    // A client that does not read its last response must not keep the connection open forever.
    this.#timer = this.#host.clock.schedule(this.#host.limits.sendTimeoutMs, () => this.transport.destroy())
  }

  /** Stops accepting requests, and closes once the earlier, valid requests have received their responses. */
  closeInOrder(reason: CloseReason): void {
    if (this.#closeReason !== null || this.#pendingCloseReason !== null) return
    if (this.#requests.length === 0 && this.transport.queuedBytes === 0) {
      this.close(reason)
      return
    }
    this.#pendingCloseReason = reason
    this.#advance()
  }

  /** Stops accepting requests, and closes once those in flight have completed. */
  drain(): void {
    this.#draining = true
    this.#advance()
  }

  /** Suspends request processing, to enforce a throttle time that the client might ignore. */
  mute(durationMs: number): void {
    this.#mutedUntil = Math.max(this.#mutedUntil, this.#host.clock.monotonic() + durationMs)
    this.#arm(this.#mutedUntil)
  }

  /** Called by a request on `respond` and `allowNext`. */
  requestChanged(): void {
    if (this.#closeReason !== null) return
    this.#advance()
  }

  // --- Called by the transport ---

  readTarget(): Uint8Array {
    return this.#reader.readTarget()
  }

  onRead(length: number): void {
    if (this.#closeReason !== null) return
    this.#activeAt = this.#host.clock.monotonic()
    this.#busyMs = 0
    const wasMidFrame = this.#reader.midFrame
    const seen = this.#requestsSeen
    this.#reading = true
    this.#reader.onRead(length)
    this.#reading = false
    if (this.closed) return
    if (this.#reader.midFrame && (!wasMidFrame || this.#requestsSeen !== seen)) this.#startFrameTimeout()
    this.#advance()
  }

  onDrain(): void {
    this.#activeAt = this.#host.clock.monotonic()
    this.#sendBlockedAt = Infinity
    this.#host.responseMemory.release(this)
    this.#releaseSent()
    if (this.#closeReason === null) this.#advance()
  }

  onClose(error: NetworkError | null): void {
    this.#host.responseMemory.release(this)
    this.#releaseSent()
    // A TLS socket reports the close even while it is paused. A producer with acks=0 considers its requests sent.
    if (error === null && !this.closed && this.#hasProduced && this.#reader.hasBacklog) {
      this.#hasClientClosed = true
      this.#advance()
      return
    }
    this.#timer?.cancel()
    this.#timer = null
    if (this.#closeReason !== null) return
    const clean = error === null && this.idle
    const detail = error === null ? 'closed by the client' : `${error.code}: ${error.message}`
    this.#finish({ kind: clean ? 'client' : 'broken', detail })
  }

  // --- Called by the frame reader ---

  admitLength(length: number, bytes: Buffer, start: number): boolean {
    const isInRange =
      this.#principal === null
        ? length >= MIN_HEADERLESS_BYTES && length <= MAX_UNAUTHENTICATED_REQUEST_BYTES
        : length >= MIN_REQUEST_BYTES
    const { maxRequestBytes } = this.#host.limits
    if (isInRange && length <= maxRequestBytes) return true
    const limit = length > maxRequestBytes ? `: socket.request.max.bytes is ${maxRequestBytes}` : ''
    this.closeInOrder({
      kind: 'protocol',
      detail: detectForeignProtocol(bytes, start) ?? `invalid frame length of ${length} bytes${limit}`,
    })
    return false
  }

  admit(bytes: Buffer, start: number): boolean | null {
    const length = bytes.readInt32BE(start)
    const apiKey = bytes.readInt16BE(start + 4)
    const apiVersion = bytes.readInt16BE(start + 6)
    const policy = this.#host.handler.policy(apiKey, apiVersion, this)
    if (this.closed) return null
    if (policy === null) {
      const detail =
        detectForeignProtocol(bytes, start) ??
        `API key ${apiKey} version ${apiVersion} is not supported on this listener`
      this.closeInOrder({ kind: 'protocol', detail })
      return null
    }
    if (length > policy.maxBytes) {
      const hint = detectForeignProtocol(bytes, start)
      const detail =
        hint ?? `a frame of ${length} bytes for API key ${apiKey}, which exceeds the limit of ${policy.maxBytes}`
      this.closeInOrder({ kind: 'protocol', detail })
      return null
    }
    this.#hasProduced ||= policy.pipelined
    // A client can declare a length and never send the bytes, so such memory must not fill the pool.
    return policy.trusted && this.#host.pool.lentBytes + length <= this.#host.limits.maxFrameBytesTotal / 4
  }

  isReadyFor(bytes: Buffer, start: number): boolean {
    if (this.#closeReason !== null || this.#pendingCloseReason !== null || this.#draining || this.#mutedUntil > 0) {
      return false
    }
    if (this.transport.queuedBytes > this.#host.limits.maxQueuedResponseBytes) return false
    if (this.#requests.length === 0) return true
    const limits = this.#host.limits
    if (this.#requests.length >= limits.maxPipelinedRequests || this.#requestBytes >= limits.maxPipelinedBytes) {
      return false
    }
    if (!this.#requests.at(-1)!.nextAllowed) return false
    return this.#policyOf(bytes, start)?.pipelined === true
  }

  onFrame(bytes: Buffer, buffer: PooledBuffer | null): void {
    const policy = this.#policyOf(bytes, -4)
    if (policy === null) {
      // The policy has changed after the first bytes of this frame arrived.
      this.closeInOrder({
        kind: 'protocol',
        detail: `API key ${bytes.readInt16BE(0)} is no longer supported on this listener`,
      })
      return
    }
    const frame = policy.addHeader?.(bytes) ?? bytes
    if (frame.length < MIN_REQUEST_BYTES) {
      this.closeInOrder({ kind: 'protocol', detail: `invalid frame length of ${frame.length} bytes` })
      return
    }
    const host = { pool: this.#host.pool, nowMs: this.#host.clock.monotonic(), borrow: policy.borrow }
    const request = new RequestFrame<C>(this, frame, frame === bytes ? buffer : null, host)
    this.#requestsSeen++
    this.#requests.push(request)
    this.#requestBytes += request.size
    this.#host.handler.handle(request, this)
    this.#busyMs += this.#host.clock.monotonic() - host.nowMs
    if (this.#busyMs < MAX_BUSY_MS) return
    // One read can contain thousands of requests, so yield to other connections and timers.
    this.#busyMs = 0
    this.mute(1)
  }

  // --- Request processing ---

  /** Sends completed responses, dispatches requests, then pauses or resumes reading. Safe to call at any time. */
  #advance(): void {
    this.#sendResponses()
    if (this.#reading) return
    while (!this.closed && this.#reader.hasBacklog) {
      const seen = this.#requestsSeen
      this.#reading = true
      this.#reader.proceed()
      this.#reading = false
      if (this.#reader.midFrame) this.#startFrameTimeout()
      this.#sendResponses()
      if (this.#requestsSeen === seen) break
    }
    if (this.closed) return
    if (this.#requests.length === 0) {
      const closeReason = this.#pendingCloseReason ?? (this.#draining ? SHUTDOWN_REASON : null)
      if (this.#hasClientClosed && !this.#reader.hasBacklog) {
        this.close({ kind: 'client', detail: 'closed by the client' })
        return
      }
      if (closeReason !== null) {
        this.closeAfterSending(closeReason)
        return
      }
    }
    this.#pauseOrResume()
  }

  /** Pauses only when necessary, because a paused socket does not detect a disconnect. */
  #pauseOrResume(): void {
    const { pool, clock, limits } = this.#host
    // Waiting for memory does not count toward the frame timeout.
    if (this.#isWaitingForMemory) this.#frameStartedAt = clock.monotonic()
    this.#isWaitingForMemory = pool.lentBytes > limits.maxFrameBytesTotal && this.#mustWaitForMemory()
    if (this.closed) return
    if (this.#isWaitingForMemory) this.#arm(clock.monotonic() + MEMORY_POLL_INTERVAL_MS)
    const pause = this.#reader.hasBacklog || this.#isWaitingForMemory || this.#pendingCloseReason !== null
    if (pause === this.#paused) return
    this.#paused = pause
    if (pause) this.transport.pause()
    else this.transport.resume()
  }

  /** A client above its share can still send one small request at a time, such as a heartbeat. */
  #mustWaitForMemory(): boolean {
    const { memory, limits, clock } = this.#host
    const verdict = memory.checkShare(this, limits, clock.monotonic())
    if (verdict === 'may-read') return false
    return verdict === 'exhausted' || this.#requests.length > 0 || this.#reader.expectedBytes > SMALL_FRAME_BYTES
  }

  #sendResponses(): void {
    if (this.closed) return
    let completed = 0
    for (; completed < this.#requests.length; completed++) {
      const request = this.#requests[completed]!
      if (request.response === null) break
      this.#requestBytes -= request.size
      const { chunks, onSent } = request.response
      if (chunks !== null) this.transport.write(chunks)
      if (onSent !== null) this.#onSentCallbacks.push(onSent)
    }
    if (completed === 0) return
    this.#requests.splice(0, completed)
    this.#activeAt = this.#host.clock.monotonic()
    if (this.transport.queuedBytes === 0) {
      this.#releaseSent()
      return
    }
    if (this.#sendBlockedAt === Infinity) {
      this.#sendBlockedAt = this.#activeAt
      this.#sendBlockedBytes = this.transport.queuedBytes
      this.#arm(this.#activeAt + this.#host.limits.sendTimeoutMs)
    }
    this.#host.responseMemory.update(this, this.transport.queuedBytes)
  }

  #releaseSent(): void {
    if (this.#onSentCallbacks.length === 0) return
    const sent = this.#onSentCallbacks
    this.#onSentCallbacks = []
    for (const onSent of sent) onSent()
  }

  #policyOf(bytes: Buffer, start: number): RequestPolicy | null {
    return this.#host.handler.policy(bytes.readInt16BE(start + 4), bytes.readInt16BE(start + 6), this)
  }

  #finish(reason: CloseReason): void {
    assert(this.#closeReason === null, 'a connection closes once')
    this.#closeReason = reason
    this.#timer?.cancel()
    this.#timer = null
    this.#reader.stop()
    for (const request of this.#requests.splice(0)) request.response?.onSent?.()
    this.#requestBytes = 0
    this.#host.handler.closed(this)
    this.#host.connectionClosed(this, reason)
  }

  // --- Deadlines: one timer for the earliest, re-evaluated when it fires ---

  #arm(dueMs: number): void {
    if (dueMs >= this.#timerAt || this.#closeReason !== null) return
    this.#timer?.cancel()
    this.#timerAt = dueMs
    this.#timer = this.#host.clock.schedule(dueMs - this.#host.clock.monotonic(), this.#onTimer)
  }

  #startFrameTimeout(): void {
    this.#frameStartedAt = this.#host.clock.monotonic()
    this.#arm(this.#frameStartedAt + this.#host.limits.frameTimeoutMs)
  }

  readonly #onTimer = (): void => {
    this.#timer = null
    this.#timerAt = Infinity
    const nowMs = this.#host.clock.monotonic()
    if (this.#sendBlockedAt !== Infinity && this.transport.queuedBytes < this.#sendBlockedBytes) {
      // The client is slow but reads: some bytes have gone out.
      this.#sendBlockedAt = nowMs
      this.#sendBlockedBytes = this.transport.queuedBytes
    }
    const muteEnds = this.#mutedUntil > 0 && this.#mutedUntil <= nowMs
    if (muteEnds) this.#mutedUntil = 0
    if (muteEnds || this.#isWaitingForMemory) this.#advance()
    if (this.closed) return
    const { at, detail } = this.#nextDeadline()
    if (at <= nowMs) this.close({ kind: detail === IDLE_DETAIL ? 'idle' : 'timeout', detail })
    else this.#arm(at)
  }

  #nextDeadline(): { at: number; detail: string } {
    const limits = this.#host.limits
    let next = { at: Infinity, detail: '' }
    const consider = (dueMs: number, detail: string): void => {
      if (dueMs < next.at) next = { at: dueMs, detail }
    }
    if (this.#requests.length === 0) consider(this.#activeAt + limits.idleTimeoutMs, IDLE_DETAIL)
    if (this.#requestsSeen === 0 && !this.#reader.midFrame) {
      consider(this.#openedAt + limits.firstRequestTimeoutMs, 'timed out waiting for the first request')
    }
    if (this.#reader.midFrame) {
      consider(this.#frameStartedAt + limits.frameTimeoutMs, 'timed out waiting for the rest of a request')
    }
    if (this.#mutedUntil > 0) consider(this.#mutedUntil, 'muted')
    consider(this.#sendBlockedAt + limits.sendTimeoutMs, 'the client is not reading its responses')
    // A connection with an in-flight request is not idle.
    return next.at === Infinity ? { at: this.#host.clock.monotonic() + limits.idleTimeoutMs, detail: '' } : next
  }
}

/** Returns the name of another protocol, if the first bytes show that the client uses it. */
function detectForeignProtocol(bytes: Buffer, start: number): string | null {
  const first = bytes.toString('latin1', start, start + 4)
  if (/^(GET|PUT|HEAD|POST|DELE|OPTI|CONN|PATC|PRI) ?/.test(first)) {
    return 'received an HTTP request: this port speaks the Kafka protocol'
  }
  if (bytes[start] === 0x16 && bytes[start + 1] === 0x03) {
    return 'received a TLS handshake: this listener is plaintext, but the client is configured for SSL'
  }
  return null
}

/** The size of the API key, the version and the correlation id. */
const MIN_REQUEST_BYTES = 8
/** The shortest message of SASL PLAIN. */
const MIN_HEADERLESS_BYTES = 4
const SMALL_FRAME_BYTES = 64 * 1024
const MAX_BUSY_MS = 20
const IDLE_DETAIL = 'idle'
const SHUTDOWN_REASON: CloseReason = { kind: 'shutdown', detail: 'the listener is closing' }
const MEMORY_POLL_INTERVAL_MS = 20
