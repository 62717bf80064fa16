import { type Client, largestClient } from './request-memory.ts'

interface SlowReader extends Client {
  /** Closes the connection and discards its unsent responses. */
  discardResponses(): void
}

/** Bounds the unsent responses of a listener. The client that holds the most pays for an excess. */
export class ResponseMemory {
  readonly #maxBytes: number
  readonly #unsentBytes = new Map<SlowReader, number>()
  #totalBytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Records the current backlog of a connection. May close connections, including this one. */
  update(reader: SlowReader, unsentBytes: number): void {
    this.release(reader)
    this.#unsentBytes.set(reader, unsentBytes)
    this.#totalBytes += unsentBytes
    // A single response may exceed the limit.
    while (this.#totalBytes > this.#maxBytes && this.#unsentBytes.size > 1) {
      const [oldest] = largestClient([...this.#unsentBytes.keys()], (other) => this.#unsentBytes.get(other)!)
      this.release(oldest!)
      oldest!.discardResponses()
    }
  }

  release(reader: SlowReader): void {
    this.#totalBytes -= this.#unsentBytes.get(reader) ?? 0
    this.#unsentBytes.delete(reader)
  }
}
