import { type BufferPool, type PooledBuffer } from '@ottla/base'

/**
 * Reads frames from a byte stream. A frame consists of a 32-bit length and this number of bytes.
 *
 * All connections of a process read into one shared buffer, so an idle connection needs no memory. Complete frames are
 * handled in this buffer. An incomplete frame gets its own pooled buffer for the rest of its bytes. A client can
 * declare any length, so this buffer grows only when bytes arrive, unless the sink trusts the client.
 *
 * The sink can stop the stream before any frame. The bytes that are already read wait in a pooled buffer until
 * `proceed`.
 */
export class FrameReader {
  readonly #readBuffer: ReadBuffer
  readonly #pool: BufferPool
  readonly #sink: FrameSink
  /** The buffer of an incomplete frame. `#receivedBytes` and `#frameBytes` include the length prefix. */
  #partialFrame: PooledBuffer | null = null
  #receivedBytes = 0
  #frameBytes = 0
  /** Bytes that the sink is not ready for, from `#backlogStart` to `#backlogEnd`. */
  #backlog: PooledBuffer | null = null
  #backlogStart = 0
  #backlogEnd = 0
  /** The start of a frame, until the `PEEK_BYTES` that the sink needs for admission have arrived. */
  #peek: Buffer | null = null
  #peeked = 0
  /** True if the pending read targets `#partialFrame`. The transport may request its target long before it reads. */
  #readsIntoPartial = false
  #stopped = false

  constructor(shared: ReadBuffer, pool: BufferPool, sink: FrameSink) {
    this.#readBuffer = shared
    this.#pool = pool
    this.#sink = sink
  }

  /** True if only a part of the current frame has arrived. */
  get midFrame(): boolean {
    return this.#peeked > 0 || (this.#partialFrame !== null && this.#receivedBytes < this.#frameBytes)
  }

  /** True if buffered bytes are waiting for the sink. */
  get hasBacklog(): boolean {
    return this.#backlog !== null || (this.#partialFrame !== null && this.#receivedBytes === this.#frameBytes)
  }

  /** The declared size of the incomplete frame. 0 if there is none, or if only its first bytes have arrived. */
  get expectedBytes(): number {
    return this.#partialFrame === null ? 0 : this.#frameBytes
  }

  /** The memory allocated for undelivered bytes. */
  get bufferedBytes(): number {
    return (this.#partialFrame?.bytes.length ?? 0) + (this.#backlog?.bytes.length ?? 0)
  }

  readTarget(): Uint8Array {
    this.#readsIntoPartial = this.#partialFrame !== null && this.#receivedBytes < this.#frameBytes
    if (!this.#readsIntoPartial) return this.#readBuffer.target
    const partial = this.#partialFrame!
    return partial.bytes.subarray(this.#receivedBytes, Math.min(partial.bytes.length, this.#frameBytes))
  }

  onRead(length: number): void {
    if (this.#stopped) return
    if (this.#readsIntoPartial) {
      this.#receivedBytes += length
      this.#onPartialRead()
      return
    }
    const bytes = this.#readBuffer.bytes
    let start = TARGET_OFFSET
    const end = start + length
    if (this.#partialFrame !== null && this.#receivedBytes < this.#frameBytes) {
      start = this.#fillPartial(bytes, start, end)
      if (start === end || this.#stopped) return
    }
    if (this.hasBacklog) {
      this.#appendToBacklog(bytes, start, end)
      return
    }
    if (this.#peeked > 0) {
      start -= this.#peeked
      this.#peek!.copy(bytes, start, 0, this.#peeked)
      this.#peeked = 0
    }
    start = this.#parse(bytes, start, end, null)
    if (start < end) this.#appendToBacklog(bytes, start, end)
  }

  /** Passes waiting frames to the sink, until the sink does not accept the next one. */
  proceed(): void {
    if (this.#partialFrame !== null && this.#receivedBytes === this.#frameBytes && !this.#deliverPartial()) return
    const backlog = this.#backlog
    if (backlog === null || this.#stopped) return
    const stoppedAt = this.#parse(backlog.bytes, this.#backlogStart, this.#backlogEnd, backlog)
    if (this.#stopped) return
    this.#backlogStart = stoppedAt
    if (stoppedAt < this.#backlogEnd) return
    this.#backlog = null
    backlog.release()
  }

  /** Releases all memory. The sink gets no more frames. */
  stop(): void {
    this.#stopped = true
    this.#peeked = 0
    // The system may still write the next read into this buffer, so no other frame may use it.
    this.#partialFrame?.detach()
    this.#partialFrame = null
    this.#backlog?.release()
    this.#backlog = null
  }

  /** Returns `end`, or the start of the first frame that the sink does not accept yet. */
  #parse(bytes: Buffer, from: number, end: number, buffer: PooledBuffer | null): number {
    let start = from
    while (start < end && !this.#stopped) {
      const length = end - start
      if (length >= 4 && !this.#sink.admitLength(bytes.readInt32BE(start), bytes, start)) {
        this.stop()
        return end
      }
      if (length < PEEK_BYTES) {
        this.#peek ??= Buffer.alloc(PEEK_BYTES)
        bytes.copy(this.#peek, 0, start, end)
        this.#peeked = length
        return end
      }
      const trusted = this.#sink.admit(bytes, start)
      if (trusted === null) {
        this.stop()
        return end
      }
      const total = 4 + bytes.readInt32BE(start)
      if (length < total) {
        this.#beginPartial(bytes, start, end, total, trusted)
        return end
      }
      if (!this.#sink.isReadyFor(bytes, start)) return start
      this.#sink.onFrame(bytes.subarray(start + 4, start + total), buffer)
      start += total
    }
    return start
  }

  #beginPartial(bytes: Buffer, start: number, end: number, total: number, trusted: boolean): void {
    // Take at least one byte more than has arrived, because the next read needs room.
    this.#partialFrame = this.#pool.take(trusted && total <= MAX_PREALLOCATED_BYTES ? total : end - start + 1)
    bytes.copy(this.#partialFrame.bytes, 0, start, end)
    this.#receivedBytes = end - start
    this.#frameBytes = total
  }

  #fillPartial(bytes: Buffer, from: number, end: number): number {
    let start = from
    while (start < end && this.#partialFrame !== null && this.#receivedBytes < this.#frameBytes) {
      const freeBytes = Math.min(this.#partialFrame.bytes.length, this.#frameBytes) - this.#receivedBytes
      const length = Math.min(freeBytes, end - start)
      bytes.copy(this.#partialFrame.bytes, this.#receivedBytes, start, start + length)
      this.#receivedBytes += length
      start += length
      this.#onPartialRead()
    }
    return start
  }

  #onPartialRead(): void {
    const partial = this.#partialFrame!
    if (this.#receivedBytes === this.#frameBytes) {
      this.#deliverPartial()
    } else if (this.#receivedBytes === partial.bytes.length) {
      const larger = this.#pool.take(Math.min(2 * partial.bytes.length, this.#frameBytes))
      partial.bytes.copy(larger.bytes, 0, 0, this.#receivedBytes)
      partial.release()
      this.#partialFrame = larger
    }
  }

  #deliverPartial(): boolean {
    const partial = this.#partialFrame!
    if (!this.#sink.isReadyFor(partial.bytes, 0)) return false
    const total = this.#frameBytes
    this.#partialFrame = null
    this.#sink.onFrame(partial.bytes.subarray(4, total), partial)
    partial.release()
    return true
  }

  #appendToBacklog(bytes: Buffer, start: number, end: number): void {
    const length = end - start
    const backlog = this.#backlog
    if (backlog !== null && this.#backlogEnd + length <= backlog.bytes.length) {
      bytes.copy(backlog.bytes, this.#backlogEnd, start, end)
      this.#backlogEnd += length
      return
    }
    const backlogBytes = backlog === null ? 0 : this.#backlogEnd - this.#backlogStart
    const larger = this.#pool.take(backlogBytes + length)
    if (backlog !== null) {
      backlog.bytes.copy(larger.bytes, 0, this.#backlogStart, this.#backlogEnd)
      backlog.release()
    }
    bytes.copy(larger.bytes, backlogBytes, start, end)
    this.#backlog = larger
    this.#backlogStart = 0
    this.#backlogEnd = backlogBytes + length
  }
}

/** The receiver of frames. In `bytes`, the length of the frame begins at `start`, and the frame follows it. */
export interface FrameSink {
  /** Called when the length has arrived. Return false to end the stream. */
  admitLength(length: number, bytes: Buffer, start: number): boolean
  /**
   * Called when the first 4 bytes of the frame have arrived. Return null to end the stream. Return true to preallocate
   * the declared length, up to a limit.
   */
  admit(bytes: Buffer, start: number): boolean | null
  /** Called before each complete frame. Return false to stop the stream until `proceed` is called. */
  isReadyFor(bytes: Buffer, start: number): boolean
  /**
   * If `buffer` is null, the frame is in the shared buffer and only valid during this call. Otherwise retain `buffer`
   * to keep the frame.
   */
  onFrame(frame: Buffer, buffer: PooledBuffer | null): void
}

/** The buffer that all connections of a process read into. */
export class ReadBuffer {
  readonly bytes: Buffer
  readonly target: Buffer

  constructor() {
    this.bytes = Buffer.allocUnsafeSlow(TARGET_OFFSET + READ_BUFFER_BYTES)
    this.target = this.bytes.subarray(TARGET_OFFSET)
  }
}

/** At 64 KiB 6.6 % of the bytes are copied twice; at 16 KiB fewer, but in four times as many reads. */
const READ_BUFFER_BYTES = 64 * 1024

/**
 * The size of the length, the API key and the version. With these, the sink can decide about a frame. Every valid frame
 * is at least as long.
 */
export const PEEK_BYTES = 8

/** Headroom before the read target, where a frame's peeked bytes are copied to make it contiguous. */
const TARGET_OFFSET = PEEK_BYTES

/**
 * Above this size, even trusted frames get memory only when bytes arrive. A request with a full default batch is
 * smaller.
 */
const MAX_PREALLOCATED_BYTES = 2 * 1024 * 1024
