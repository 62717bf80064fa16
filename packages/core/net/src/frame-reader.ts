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
  readonly #shared: ReadBuffer
  readonly #pool: BufferPool
  readonly #sink: FrameSink
  /** The buffer of an incomplete frame. `#receivedBytes` and `#frameBytes` include the length prefix. */
  #partialFrame: PooledBuffer | null = null
  #filled = 0
  #total = 0
  /** Bytes that the sink is not ready for, from `#backlogStart` to `#backlogEnd`. */
  #held: PooledBuffer | null = null
  #heldStart = 0
  #heldEnd = 0
  /** The start of a frame, until the `PEEK_BYTES` that the sink needs for admission have arrived. */
  #peek: Buffer | null = null
  #peeked = 0
  /** True if the pending read targets `#partialFrame`. The transport may request its target long before it reads. */
  #readsIntoPartial = false
  #stopped = false

  constructor(shared: ReadBuffer, pool: BufferPool, sink: FrameSink) {
    this.#shared = shared
    this.#pool = pool
    this.#sink = sink
  }

  /** True if only a part of the current frame has arrived. */
  get midFrame(): boolean {
    return this.#peeked > 0 || (this.#partialFrame !== null && this.#filled < this.#total)
  }

  /** True if buffered bytes are waiting for the sink. */
  get holds(): boolean {
    return this.#held !== null || (this.#partialFrame !== null && this.#filled === this.#total)
  }

  /** The declared size of the incomplete frame. 0 if there is none, or if only its first bytes have arrived. */
  get expectedBytes(): number {
    return this.#partialFrame === null ? 0 : this.#total
  }

  /** The memory allocated for undelivered bytes. */
  get bufferedBytes(): number {
    return (this.#partialFrame?.bytes.length ?? 0) + (this.#held?.bytes.length ?? 0)
  }

  readTarget(): Uint8Array {
    this.#readsIntoPartial = this.#partialFrame !== null && this.#filled < this.#total
    if (!this.#readsIntoPartial) return this.#shared.target
    const own = this.#partialFrame!
    return own.bytes.subarray(this.#filled, Math.min(own.bytes.length, this.#total))
  }

  onRead(length: number): void {
    if (this.#stopped) return
    if (this.#readsIntoPartial) {
      this.#filled += length
      this.#onPartialRead()
      return
    }
    const bytes = this.#shared.bytes
    let start = TARGET_OFFSET
    const end = start + length
    if (this.#partialFrame !== null && this.#filled < this.#total) {
      start = this.#fillPartial(bytes, start, end)
      if (start === end || this.#stopped) return
    }
    if (this.holds) {
      this.#hold(bytes, start, end)
      return
    }
    if (this.#peeked > 0) {
      start -= this.#peeked
      this.#peek!.copy(bytes, start, 0, this.#peeked)
      this.#peeked = 0
    }
    start = this.#parse(bytes, start, end, null)
    if (start < end) this.#hold(bytes, start, end)
  }

  /** Passes waiting frames to the sink, until the sink does not accept the next one. */
  proceed(): void {
    if (this.#partialFrame !== null && this.#filled === this.#total && !this.#deliverPartial()) return
    const held = this.#held
    if (held === null || this.#stopped) return
    const stoppedAt = this.#parse(held.bytes, this.#heldStart, this.#heldEnd, held)
    if (this.#stopped) return
    this.#heldStart = stoppedAt
    if (stoppedAt < this.#heldEnd) return
    this.#held = null
    held.release()
  }

  /** Releases all memory. The sink gets no more frames. */
  stop(): void {
    this.#stopped = true
    this.#peeked = 0
    // The system may still write the next read into this buffer, so no other frame may use it.
    this.#partialFrame?.detach()
    this.#partialFrame = null
    this.#held?.release()
    this.#held = null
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
        this.#begin(bytes, start, end, total, trusted)
        return end
      }
      if (!this.#sink.wants(bytes, start)) return start
      this.#sink.onFrame(bytes.subarray(start + 4, start + total), buffer)
      start += total
    }
    return start
  }

  #begin(bytes: Buffer, start: number, end: number, total: number, trusted: boolean): void {
    // Take at least one byte more than has arrived, because the next read needs room.
    this.#partialFrame = this.#pool.take(trusted && total <= MAX_DECLARED_BYTES ? total : end - start + 1)
    bytes.copy(this.#partialFrame.bytes, 0, start, end)
    this.#filled = end - start
    this.#total = total
  }

  #fillPartial(bytes: Buffer, from: number, end: number): number {
    let start = from
    while (start < end && this.#partialFrame !== null && this.#filled < this.#total) {
      const room = Math.min(this.#partialFrame.bytes.length, this.#total) - this.#filled
      const length = Math.min(room, end - start)
      bytes.copy(this.#partialFrame.bytes, this.#filled, start, start + length)
      this.#filled += length
      start += length
      this.#onPartialRead()
    }
    return start
  }

  #onPartialRead(): void {
    const own = this.#partialFrame!
    if (this.#filled === this.#total) {
      this.#deliverPartial()
    } else if (this.#filled === own.bytes.length) {
      const larger = this.#pool.take(Math.min(2 * own.bytes.length, this.#total))
      own.bytes.copy(larger.bytes, 0, 0, this.#filled)
      own.release()
      this.#partialFrame = larger
    }
  }

  #deliverPartial(): boolean {
    const own = this.#partialFrame!
    if (!this.#sink.wants(own.bytes, 0)) return false
    const total = this.#total
    this.#partialFrame = null
    this.#sink.onFrame(own.bytes.subarray(4, total), own)
    own.release()
    return true
  }

  #hold(bytes: Buffer, start: number, end: number): void {
    const length = end - start
    const held = this.#held
    if (held !== null && this.#heldEnd + length <= held.bytes.length) {
      bytes.copy(held.bytes, this.#heldEnd, start, end)
      this.#heldEnd += length
      return
    }
    const kept = held === null ? 0 : this.#heldEnd - this.#heldStart
    const larger = this.#pool.take(kept + length)
    if (held !== null) {
      held.bytes.copy(larger.bytes, 0, this.#heldStart, this.#heldEnd)
      held.release()
    }
    bytes.copy(larger.bytes, kept, start, end)
    this.#held = larger
    this.#heldStart = 0
    this.#heldEnd = kept + length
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
  wants(bytes: Buffer, start: number): boolean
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
const MAX_DECLARED_BYTES = 2 * 1024 * 1024
