/**
 * Bounds the response bytes that a group of connections and their consumers hold. A fetch cannot bound its own
 * response, because a broker always sends at least one whole batch (KIP-74).
 */
export class ResponseBudget {
  readonly #capacityBytes: number
  readonly #waiters = new Set<() => void>()
  #usedBytes = 0

  constructor(capacityBytes: number) {
    this.#capacityBytes = capacityBytes
  }

  /** While true, idle holders must discard their bytes. They can therefore never block the waiting responses. */
  get isUnderPressure(): boolean {
    return this.#usedBytes > this.#capacityBytes / 2
  }

  /** Counts bytes that are already in memory. A negative number releases them. */
  add(bytes: number): void {
    this.#usedBytes += bytes
    for (const admit of this.#waiters) {
      if (this.#usedBytes >= this.#capacityBytes) return
      this.#waiters.delete(admit)
      admit()
    }
  }

  /**
   * Counts a response in transit, and pauses its source until any capacity is free, in FIFO order. Call the returned
   * function once, when the response has arrived or failed.
   */
  reserve(bytes: number, source: { pause(): void; resume(): void }): () => void {
    if (this.#usedBytes < this.#capacityBytes) {
      this.#usedBytes += bytes
      return () => this.add(-bytes)
    }
    const admit = (): void => {
      this.#usedBytes += bytes
      source.resume()
    }
    source.pause()
    this.#waiters.add(admit)
    return () => (this.#waiters.delete(admit) ? source.resume() : this.add(-bytes))
  }
}
