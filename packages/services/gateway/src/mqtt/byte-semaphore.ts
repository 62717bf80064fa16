/**
 * A FIFO semaphore whose permits are bytes. Acquired bytes also count against its parent. The shared `Semaphore` is
 * unsuitable here, because each of its releases takes time proportional to the number of free permits.
 */
export class ByteSemaphore {
  readonly #capacity: number
  readonly #parent: ByteSemaphore | null
  readonly #waiting: { readonly bytes: number; readonly resolve: () => void }[] = []
  #used = 0

  constructor(capacity: number, parent: ByteSemaphore | null = null) {
    this.#capacity = capacity
    this.#parent = parent
  }

  /** A request above the capacity waits until the whole capacity is free. */
  async acquire(bytes: number): Promise<void> {
    if (this.#waiting.length === 0 && this.#fits(bytes)) this.#used += bytes
    else await new Promise<void>((resolve) => this.#waiting.push({ bytes, resolve }))
    await this.#parent?.acquire(bytes)
  }

  release(bytes: number): void {
    this.#parent?.release(bytes)
    this.#used -= bytes
    while (this.#waiting.length > 0 && this.#fits(this.#waiting[0]!.bytes)) {
      const next = this.#waiting.shift()!
      this.#used += next.bytes
      next.resolve()
    }
  }

  #fits(bytes: number): boolean {
    return this.#used === 0 || this.#used + bytes <= this.#capacity
  }
}
