/** Connection limits. A listener's configuration overrides the defaults. */
export interface ConnectionLimits {
  /** `socket.request.max.bytes`: the largest frame of any request. */
  readonly maxRequestBytes: number
  /** `connections.max.idle.ms`: a connection without any activity for this time is closed. */
  readonly idleTimeoutMs: number
  /**
   * The maximum time from the first to the last byte of a frame. Kafka has no such limit, and keeps an incomplete frame
   * for 10 minutes.
   */
  readonly frameTimeoutMs: number
  /** The maximum time from the start of a connection to the first byte of its first request. */
  readonly firstRequestTimeoutMs: number
  /** The maximum time from the start of a connection to the end of its TLS handshake and its authentication. */
  readonly authenticationTimeoutMs: number
  /** The maximum number of connections of a listener that are not authenticated yet. */
  readonly maxUnauthenticated: number
  /** If a client does not read its responses for this time, its connection is closed. */
  readonly sendTimeoutMs: number
  /** The maximum number of in-flight requests per connection, for APIs that allow pipelining (Produce). */
  readonly maxPipelinedRequests: number
  /** The maximum total size of a connection's pipelined requests. */
  readonly maxPipelinedBytes: number
  /**
   * `queued.max.request.bytes`: the frame memory of all connections, above which the heaviest clients are paused (see
   * `RequestMemory`). Kafka's default is unlimited.
   */
  readonly maxFrameBytesTotal: number
  /** Request processing pauses while unsent responses exceed this size. */
  readonly maxQueuedResponseBytes: number
  /** The unsent responses of a listener, above which the heaviest client loses connections. */
  readonly maxResponseBytesTotal: number
}

export const DEFAULT_CONNECTION_LIMITS: ConnectionLimits = {
  maxRequestBytes: 104_857_600,
  idleTimeoutMs: 600_000,
  frameTimeoutMs: 30_000,
  firstRequestTimeoutMs: 30_000,
  authenticationTimeoutMs: 30_000,
  maxUnauthenticated: 1000,
  sendTimeoutMs: 60_000,
  maxPipelinedRequests: 64,
  maxPipelinedBytes: 8 * 1024 * 1024,
  maxFrameBytesTotal: 256 * 1024 * 1024,
  maxQueuedResponseBytes: 1024 * 1024,
  maxResponseBytesTotal: 1024 * 1024 * 1024,
}

/** The largest frame of a request that carries no records. */
export const MAX_SMALL_REQUEST_BYTES: number = 1024 * 1024

/** The largest frame before the client has authenticated. */
export const MAX_UNAUTHENTICATED_REQUEST_BYTES: number = 64 * 1024
