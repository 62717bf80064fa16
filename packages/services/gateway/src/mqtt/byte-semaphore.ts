import { Semaphore } from '@ottla/base'

/** A FIFO semaphore whose permits are bytes. Acquired bytes also count against its parent. */
export class ByteSemaphore {
  readonly #capacity: number
  readonly #semaphore: Semaphore
  readonly #parent: ByteSemaphore | null

  constructor(capacity: number, parent: ByteSemaphore | null = null) {
    this.#capacity = capacity
    this.#semaphore = new Semaphore(capacity)
    this.#parent = parent
  }

  /** `bytes` must be positive. A request above the capacity waits until the whole capacity is free. */
  async acquire(bytes: number): Promise<void> {
    await this.#semaphore.acquire(Math.min(bytes, this.#capacity))
    await this.#parent?.acquire(bytes)
  }

  release(bytes: number): void {
    this.#parent?.release(bytes)
    this.#semaphore.release(Math.min(bytes, this.#capacity))
  }
}
