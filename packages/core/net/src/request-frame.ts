import { assert, type BufferPool, type PooledBuffer } from '@ottla/base'
import type { ServerConnection } from './server-connection.ts'

/**
 * One request of a connection, from its frame to its response. The handler must call `respond` exactly once, even if
 * the connection is closed, because this call releases the memory of the frame.
 */
export class RequestFrame<C> {
  readonly connection: ServerConnection<C>
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
  /** Milliseconds on the monotonic clock at which the request was complete. */
  readonly receivedAt: number
  /** The frame's size in bytes, charged to the connection until the response. */
  readonly size: number
  #bytes: Buffer
  #buffer: PooledBuffer | null
  #borrowed: boolean
  readonly #pool: BufferPool
  /** null until `respond` is called. */
  response: OutgoingResponse | null = null
  nextAllowed = false

  constructor(connection: ServerConnection<C>, frame: Buffer, buffer: PooledBuffer | null, host: RequestHost) {
    this.connection = connection
    this.apiKey = frame.readInt16BE(0)
    this.apiVersion = frame.readInt16BE(2)
    this.correlationId = frame.readInt32BE(4)
    this.receivedAt = host.nowMs
    this.size = frame.length
    this.#pool = host.pool
    this.#bytes = frame
    this.#buffer = buffer
    this.#borrowed = false
    if (host.borrow) {
      buffer?.retain()
      this.#borrowed = buffer === null
    } else if (buffer === null || frame.length <= MAX_COPIED_FRAME_BYTES) {
      this.#bytes = Buffer.from(frame)
      this.#buffer = null
    } else {
      // Decoded values may refer to the frame for any time, so the pool must not use this memory again.
      buffer.detach()
    }
  }

  /**
   * The frame: header and body, without the length. With `borrow` the bytes are valid until `respond`, or, if `buffer`
   * is null, until `handle` returns.
   */
  get bytes(): Buffer {
    return this.#bytes
  }

  /** Retain this buffer to keep a slice of `bytes` after the response. If it is null, see `own`. */
  get buffer(): PooledBuffer | null {
    return this.#buffer
  }

  /**
   * Copies a borrowed frame from the shared read buffer to its own buffer, which is valid until the response. Call it
   * inside `handle`, and before you decode anything, because decoded values would still refer to the shared buffer.
   */
  own(): void {
    if (!this.#borrowed) return
    const buffer = this.#pool.take(this.#bytes.length)
    this.#bytes.copy(buffer.bytes)
    this.#bytes = buffer.bytes.subarray(0, this.#bytes.length)
    this.#buffer = buffer
    this.#borrowed = false
  }

  /**
   * Lets the next pipelined request start before this one completes. Produce calls this once its batches are appended.
   */
  allowNext(): void {
    this.nextAllowed = true
    this.connection.requestChanged()
  }

  /**
   * Sends a complete response frame, or nothing for null (`acks=0`). The chunks must stay unchanged until `onSent`,
   * which runs once, when they are written to the socket or the connection closes.
   */
  respond(chunks: readonly Uint8Array[] | null, onSent?: () => void): void {
    assert(this.response === null, 'a request has only one response')
    this.response = { chunks, onSent: onSent ?? null }
    const buffer = this.#buffer
    this.#buffer = null
    buffer?.release()
    if (this.connection.closed) onSent?.()
    else this.connection.requestChanged()
  }
}

export interface OutgoingResponse {
  readonly chunks: readonly Uint8Array[] | null
  readonly onSent: (() => void) | null
}

export interface RequestHost {
  readonly pool: BufferPool
  readonly nowMs: number
  readonly borrow: boolean
}

/** Smaller frames are copied. That costs less than a pooled buffer that cannot be reused. */
const MAX_COPIED_FRAME_BYTES = 16 * 1024
