/**
 * Buffers for reads from files. They are reused after the response was sent. A new buffer of 1 MiB is ten times as
 * expensive as a reused one, because the kernel has to find and clear its memory and the garbage collector has to free
 * it.
 */
const SMALLEST = 64 * 1024
/** The limit for idle buffers of all logs of a broker. It covers one response of the default `fetch.max.bytes`. */
export const DEFAULT_IDLE_READ_BYTES: number = 80 * 1024 * 1024

export class ReadBuffers {
  readonly #maxIdleBytes: number
  /** Free buffers by size. */
  readonly #idle = new Map<number, Buffer[]>()
  #idleBytes = 0

  constructor(maxIdleBytes: number) {
    this.#maxIdleBytes = maxIdleBytes
  }

  get idleBytes(): number {
    return this.#idleBytes
  }

  /** A buffer with at least `length` bytes. Its content is undefined. */
  take(length: number): Buffer {
    const size = sizeFor(length)
    const buffer = this.#idle.get(size)?.pop()
    if (buffer === undefined) return Buffer.allocUnsafeSlow(size)
    this.#idleBytes -= size
    return buffer
  }

  /** Frees the idle buffers. Call it periodically, or sizes that are no longer needed could fill the pool for ever. */
  clear(): void {
    this.#idle.clear()
    this.#idleBytes = 0
  }

  /** Returns a buffer that came from `take`. Nobody may use it any more. */
  giveBack(buffer: Buffer): void {
    const size = buffer.length
    if (size !== sizeFor(size) || this.#idleBytes + size > this.#maxIdleBytes) return
    let idle = this.#idle.get(size)
    if (idle === undefined) this.#idle.set(size, (idle = []))
    idle.push(buffer)
    this.#idleBytes += size
  }
}

/** There are four sizes between n and 2n, so that little memory is wasted. */
function sizeFor(length: number): number {
  if (length <= SMALLEST) return SMALLEST
  const step = 2 ** (Math.floor(Math.log2(length - 1)) - 2)
  return Math.ceil(length / step) * step
}

/** Counts the users of one read. The buffer is returned when the last of them has released it. */
export class ReadHold {
  readonly #buffers: ReadBuffers
  readonly #buffer: Buffer
  #holders = 0

  constructor(buffers: ReadBuffers, buffer: Buffer) {
    this.#buffers = buffers
    this.#buffer = buffer
  }

  retain(): void {
    this.#holders++
  }

  /** Returns the buffer at once, because nothing in it was needed. */
  drop(): void {
    if (this.#holders === 0) this.#buffers.giveBack(this.#buffer)
  }

  release(): void {
    this.#holders--
    if (this.#holders === 0) this.#buffers.giveBack(this.#buffer)
  }
}
