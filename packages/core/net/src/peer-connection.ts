import {
  type Address,
  BufferPool,
  type Clock,
  type Network,
  NetworkError,
  type PooledBuffer,
  type Timer,
  type Transport,
  type TransportOwner,
} from '@ottla/base'
import {
  ApiKey,
  ApiVersionsRequestType,
  type ApiVersionsResponse,
  ApiVersionsResponseType,
  ErrorCode,
  type MessageType,
  ProtocolError,
  Reader,
  readResponseHeader,
  Writer,
  writeRequestFrame,
} from '@ottla/protocol'
import { FrameReader, type FrameSink, ReadBuffer } from './frame-reader.ts'
import type { ResponseBudget } from './response-budget.ts'

export interface PeerConnectionOptions {
  readonly network: Network
  readonly address: Address
  readonly clock: Clock
  readonly clientId: string | null
  /** The default timeout for `request` in ms. 30 s if omitted. */
  readonly requestTimeoutMs?: number
  /** A buffer pool that is shared with other connections of the process. */
  readonly pool?: BufferPool
  readonly readBuffer?: ReadBuffer
  /** Shorter payloads are copied, so that a request is one write to the socket. See `Writer`. */
  readonly minLinkedBytes?: number | undefined
  /** An instrumentation hook, called for each response and each timeout. */
  readonly onExchange?: (exchange: Exchange) => void
  readonly traffic?: Traffic
}

/** Counters that any number of connections add to. Bytes are counted before encryption. */
export interface Traffic {
  requests: number
  responses: number
  sentBytes: number
  receivedBytes: number
}

/** A request and its response, for `onExchange`. Times are in ms. */
export interface Exchange {
  readonly address: Address
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
  /** Milliseconds since the epoch. */
  readonly sentAtMs: number
  readonly durationMs: number
  /** The size of the response in bytes. null if it timed out. */
  readonly responseBytes: number | null
}

/**
 * A client's connection. It can have any number of in-flight requests. The responses come in the same order. If a
 * request times out, the connection is closed, as in Kafka's clients, because the responses to later requests would be
 * late too.
 */
export class PeerConnection implements TransportOwner, FrameSink {
  readonly transport: Transport
  readonly #options: PeerConnectionOptions
  readonly #reader: FrameReader
  readonly #inFlightRequests: InFlightRequest[] = []
  readonly #flushWaiters: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] = []
  #writer: Writer
  #nextCorrelationId = 0
  #failure: NetworkError | null = null
  #isClosedLocally = false
  #timer: Timer | null = null
  #timerAt = Infinity
  /** Releases the budget of the response that is arriving. */
  #releaseBudget: (() => void) | null = null
  #apiVersionRanges: ReadonlyMap<number, { readonly min: number; readonly max: number }> | null = null
  #features: ReadonlyMap<string, number> = new Map()
  #closeCallbacks: ((error: NetworkError | null) => void)[] = []
  #writableCallbacks: (() => void)[] = []

  private constructor(transport: Transport, options: PeerConnectionOptions) {
    this.transport = transport
    this.#options = options
    this.#writer = new Writer(undefined, options.minLinkedBytes)
    this.#reader = new FrameReader(options.readBuffer ?? new ReadBuffer(), options.pool ?? new BufferPool(), this)
  }

  /** Rejects with a NetworkError. */
  static async connect(options: PeerConnectionOptions, signal?: AbortSignal): Promise<PeerConnection> {
    const transport = await options.network.connect(options.address, signal)
    const connection = new PeerConnection(transport, options)
    transport.start(connection)
    return connection
  }

  /** The address before DNS resolution. `transport.remote` holds the IP address. */
  get address(): Address {
    return this.#options.address
  }

  get closed(): boolean {
    return this.#failure !== null
  }

  /** Why the connection has ended. null while it is open, and after `close`. */
  get failure(): NetworkError | null {
    return this.#isClosedLocally ? null : this.#failure
  }

  get inFlight(): number {
    return this.#inFlightRequests.length
  }

  /** False under backpressure from a slow peer. Requests are still accepted. */
  get writable(): boolean {
    return this.transport.queuedBytes < MAX_QUEUED_BYTES
  }

  /** Calls `run` once, when all queued bytes are sent. Use this only while `writable` is false. */
  onceWritable(run: () => void): void {
    this.#writableCallbacks.push(run)
  }

  /** Resolves when the operating system has all queued bytes, so that `close` no longer discards them. */
  flushed(): Promise<void> {
    if (this.transport.queuedBytes === 0) return Promise.resolve()
    return new Promise((resolve, reject) => this.#flushWaiters.push({ resolve, reject }))
  }

  onceClosed(run: (error: NetworkError | null) => void): void {
    this.#closeCallbacks.push(run)
  }

  /**
   * Sends a request and resolves to its response. Rejects with a NetworkError (ETIMEDOUT, ECONNRESET, EPIPE) if it is
   * unknown whether the request was executed, and with a ProtocolError if the response cannot be read.
   *
   * The bytes in the response belong to the caller. With `borrow`, a large response stays in a pooled buffer. `borrow`
   * gets this buffer before the promise resolves, and the caller must release it when the bytes are no longer needed.
   */
  request<Q, R>(
    requestType: MessageType<Q>,
    responseType: MessageType<R>,
    version: number,
    body: Q,
    timeoutMs: number = this.#options.requestTimeoutMs ?? DEFAULT_REQUEST_TIMEOUT_MS,
    borrow: ((buffer: PooledBuffer) => void) | null = null,
    budget: ResponseBudget | null = null,
  ): Promise<R> {
    const decode = (response: Buffer): R => {
      const reader = new Reader(response)
      readResponseHeader(reader, requestType.key, version)
      return responseType.read(reader, version)
    }
    return this.#exchange(requestType, version, body, timeoutMs, decode, borrow, budget)
  }

  /** Sends a request that gets no response: Produce with `acks=0`. */
  send<Q>(requestType: MessageType<Q>, version: number, body: Q): void {
    if (this.#failure !== null) throw this.#failure
    this.#write(requestType, version, body)
  }

  /**
   * Fetches and caches the peer's API versions for `versionFor`. A peer that does not support this request version
   * responds with version 0 (KIP-511), and the request is retried in a supported version.
   */
  async apiVersions(
    softwareName: string,
    softwareVersion: string,
    maxVersion: number = ApiVersionsRequestType.maxVersion,
  ): Promise<ApiVersionsResponse> {
    const body = ApiVersionsRequestType.create({
      clientSoftwareName: softwareName,
      clientSoftwareVersion: softwareVersion,
    })
    let version = maxVersion
    let response = await this.#requestApiVersions(version, body)
    if (response.errorCode === ErrorCode.UNSUPPORTED_VERSION) {
      const peerRange = response.apiKeys.find((range) => range.apiKey === ApiKey.ApiVersions)
      version = Math.min(version, peerRange?.maxVersion ?? 0)
      response = await this.#requestApiVersions(version, body)
    }
    this.#apiVersionRanges = new Map(
      response.apiKeys.map((api) => [api.apiKey, { min: api.minVersion, max: api.maxVersion }]),
    )
    this.#features = new Map(response.finalizedFeatures.map((feature) => [feature.name, feature.maxVersionLevel]))
    return response
  }

  /** The finalized level of a feature, for example `transaction.version`. 0 if there is none. */
  featureLevel(name: string): number {
    return this.#features.get(name) ?? 0
  }

  /**
   * The highest version of a request that both sides support. null if there is none, or before `apiVersions` was
   * called.
   */
  versionFor(requestType: Pick<MessageType<unknown>, 'key' | 'minVersion' | 'maxVersion'>): number | null {
    const peerRange = this.#apiVersionRanges?.get(requestType.key)
    if (peerRange === undefined) return null
    const version = Math.min(peerRange.max, requestType.maxVersion)
    return version >= Math.max(peerRange.min, requestType.minVersion) ? version : null
  }

  /** Closes the connection. In-flight requests are rejected. */
  close(): void {
    this.#isClosedLocally ||= this.#failure === null
    this.#fail(closedLocallyError(), null)
  }

  // --- Called by the transport ---

  readTarget(): Uint8Array {
    return this.#reader.readTarget()
  }

  onRead(length: number): void {
    this.#reader.onRead(length)
  }

  onDrain(): void {
    for (const { resolve } of this.#flushWaiters.splice(0)) resolve()
    for (const run of this.#writableCallbacks.splice(0)) run()
  }

  onClose(error: NetworkError | null): void {
    this.#fail(error ?? new NetworkError('the peer closed the connection', 'ECONNRESET'), error)
  }

  // --- Called by the frame reader ---

  admitLength(length: number): boolean {
    if (length >= 4 && length <= MAX_RESPONSE_BYTES) return true
    const isPlausible = length >= 4 && length <= MAX_PLAUSIBLE_RESPONSE_BYTES
    this.#fail(
      this.#apiVersionRanges !== null && isPlausible
        ? responseTooLargeError(length)
        : this.#malformedResponseError(describeInvalidLength(length)),
      null,
    )
    return false
  }

  admit(bytes: Buffer, start: number): boolean {
    const budget = this.#inFlightRequests[0]?.budget ?? null
    if (budget !== null) this.#releaseBudget = budget.reserve(bytes.readInt32BE(start), this.transport)
    return true
  }

  isReadyFor(): boolean {
    return true
  }

  onFrame(frame: Buffer, buffer: PooledBuffer | null): void {
    this.#endResponse()
    const { traffic } = this.#options
    if (traffic !== undefined) {
      traffic.responses++
      traffic.receivedBytes += 4 + frame.length
    }
    const correlationId = frame.readInt32BE(0)
    const request = this.#inFlightRequests.shift()
    if (request === undefined || request.correlationId !== correlationId) {
      const error = this.#malformedResponseError(`received a response with unexpected correlation id ${correlationId}`)
      request?.fail(error)
      this.#fail(error, null)
      return
    }
    // The decoded response contains views of the frame, so the caller gets the frame's memory.
    let bytes = frame
    if (buffer === null) {
      bytes = Buffer.from(frame)
    } else if (request.borrow === null) {
      buffer.detach()
    } else {
      buffer.retain()
      request.borrow(buffer)
    }
    request.onResponse(bytes)
  }

  /**
   * If the peer has never responded, this is probably not a Kafka port (`EPROTO`). Otherwise the data was corrupted in
   * transit, and reconnecting helps (`EBADMSG`).
   */
  #malformedResponseError(message: string): NetworkError {
    return new NetworkError(message, this.#apiVersionRanges === null ? 'EPROTO' : 'EBADMSG')
  }

  async #requestApiVersions(
    version: number,
    body: Parameters<typeof ApiVersionsRequestType.write>[1],
  ): Promise<ApiVersionsResponse> {
    const timeoutMs = this.#options.requestTimeoutMs ?? DEFAULT_REQUEST_TIMEOUT_MS
    return await this.#exchange(ApiVersionsRequestType, version, body, timeoutMs, (response) => {
      const unsupported = response.length >= 6 && response.readInt16BE(4) === ErrorCode.UNSUPPORTED_VERSION
      const reader = new Reader(response)
      readResponseHeader(reader, ApiKey.ApiVersions, version)
      return ApiVersionsResponseType.read(reader, unsupported ? 0 : version)
    })
  }

  #exchange<Q, R>(
    requestType: MessageType<Q>,
    version: number,
    body: Q,
    timeoutMs: number,
    decode: (response: Buffer) => R,
    borrow: ((buffer: PooledBuffer) => void) | null = null,
    budget: ResponseBudget | null = null,
  ): Promise<R> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== null) throw this.#failure
      const correlationId = this.#write(requestType, version, body)
      const deadline = this.#options.clock.monotonic() + timeoutMs
      const report = this.#reporter(requestType.key, version, correlationId)
      this.#inFlightRequests.push({
        correlationId,
        deadline,
        borrow,
        budget,
        fail: (error) => {
          if (error instanceof NetworkError && error.code === 'ETIMEDOUT') report?.(null)
          reject(error)
        },
        onResponse: (bytes) => {
          report?.(bytes.length)
          try {
            resolve(decode(bytes))
          } catch (error) {
            // A ProtocolError means a malformed response. Any other error is a bug in the decoder.
            reject(error instanceof Error ? error : new ProtocolError(String(error)))
          }
        },
      })
      this.#arm(deadline)
    })
  }

  #reporter(
    apiKey: number,
    apiVersion: number,
    correlationId: number,
  ): ((responseBytes: number | null) => void) | undefined {
    const { onExchange, clock, address } = this.#options
    if (onExchange === undefined) return undefined
    const sentAtMs = clock.now()
    const startMs = clock.monotonic()
    return (responseBytes) => {
      const durationMs = clock.monotonic() - startMs
      onExchange({ address, apiKey, apiVersion, correlationId, sentAtMs, durationMs, responseBytes })
    }
  }

  #write<Q>(requestType: MessageType<Q>, version: number, body: Q): number {
    const correlationId = this.#nextCorrelationId
    const writer = this.#writer
    writer.reset()
    writeRequestFrame(writer, requestType, body, {
      apiVersion: version,
      correlationId,
      clientId: this.#options.clientId,
    })
    this.#nextCorrelationId = (correlationId + 1) | 0
    const chunks = writer.chunks()
    const { traffic } = this.#options
    if (traffic !== undefined) {
      traffic.requests++
      for (const chunk of chunks) traffic.sentBytes += chunk.length
    }
    this.transport.write(chunks)
    // The buffer is reused unless it is oversized or still queued for sending.
    if (this.transport.queuedBytes > 0 || writer.capacity > MAX_RETAINED_BYTES) {
      this.#writer = new Writer(undefined, this.#options.minLinkedBytes)
    }
    return correlationId
  }

  /**
   * One timer covers the earliest deadline. Responses do not cancel it, because an occasional spurious wakeup is
   * cheaper.
   */
  #arm(deadline: number): void {
    if (deadline >= this.#timerAt) return
    this.#timer?.cancel()
    this.#timerAt = deadline
    this.#timer = this.#options.clock.schedule(deadline - this.#options.clock.monotonic(), () => {
      this.#disarm()
      if (this.#inFlightRequests.length === 0) return
      const earliest = this.#inFlightRequests.reduce((least, request) => Math.min(least, request.deadline), Infinity)
      if (earliest > this.#options.clock.monotonic()) this.#arm(earliest)
      else this.#fail(new NetworkError('a request timed out', 'ETIMEDOUT'), null)
    })
  }

  #endResponse(): void {
    const release = this.#releaseBudget
    this.#releaseBudget = null
    release?.()
  }

  #disarm(): void {
    this.#timer?.cancel()
    this.#timer = null
    this.#timerAt = Infinity
  }

  #fail(error: NetworkError, reportedError: NetworkError | null): void {
    if (this.#failure !== null) return
    this.#failure = error
    this.#disarm()
    this.#reader.stop()
    this.#endResponse()
    this.transport.destroy()
    for (const request of this.#inFlightRequests.splice(0)) request.fail(error)
    for (const { reject } of this.#flushWaiters.splice(0)) reject(error)
    for (const run of this.#closeCallbacks.splice(0)) run(reportedError)
  }
}

interface InFlightRequest {
  readonly correlationId: number
  readonly deadline: number
  readonly borrow: ((buffer: PooledBuffer) => void) | null
  readonly budget: ResponseBudget | null
  onResponse(bytes: Buffer): void
  fail(error: Error): void
}

export function closedLocallyError(): NetworkError {
  return new NetworkError('the connection was closed locally', 'EPIPE')
}

/** Recognizes servers that do not speak Kafka's protocol by the first bytes of their response. */
function describeInvalidLength(length: number): string {
  const first = length >>> 24
  if (first === TLS_ALERT || first === TLS_HANDSHAKE) return 'the peer uses TLS, but this connection does not'
  if (length === HTTP_MAGIC) return 'the peer uses HTTP, not the Kafka protocol'
  return `invalid response length (${length})`
}

function responseTooLargeError(length: number): NetworkError {
  return new NetworkError(`the response of ${length} bytes exceeds the size limit`, 'EMSGSIZE')
}

const TLS_ALERT = 0x15
const TLS_HANDSHAKE = 0x16
/** The ASCII bytes "HTTP". */
const HTTP_MAGIC = 0x48545450
/** The largest request buffer that a connection retains for reuse. */
const MAX_RETAINED_BYTES = 64 * 1024
const MAX_QUEUED_BYTES = 4 * 1024 * 1024
export const DEFAULT_REQUEST_TIMEOUT_MS = 30_000
const MAX_RESPONSE_BYTES = 128 * 1024 * 1024
/** No broker sends more, so a larger length is corrupt. */
const MAX_PLAUSIBLE_RESPONSE_BYTES = 1024 * 1024 * 1024
