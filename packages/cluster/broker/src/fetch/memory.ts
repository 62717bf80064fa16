/** The limit on record bytes in unsent responses, across all consumers. */
const TOTAL_BYTES = 256 * 1024 * 1024
/** Guaranteed to each pair of principal and address, even when the total is exhausted. */
const GUARANTEED_BYTES_PER_CLIENT = 8 * 1024 * 1024

/** One client's view of `FetchMemory`. */
export interface FetchAccount {
  /** The address and the principal. */
  readonly client: string
  /** How many more bytes the client may read now. */
  left(): number
  /** A negative number releases bytes. */
  add(bytes: number): void
}

/**
 * Accounts for record bytes from the start of a read until the response is sent. Otherwise a client that never reads
 * could pin `fetch.max.bytes` per connection. A client over its limit still gets one batch per response.
 */
export class FetchMemory {
  readonly #byClient = new Map<string, number>()
  #bytes = 0

  of({ principal, clientHost }: { readonly principal: string; readonly clientHost: string }): FetchAccount {
    const key = `${clientHost} ${principal}`
    return {
      client: key,
      left: () => Math.max(0, TOTAL_BYTES - this.#bytes, GUARANTEED_BYTES_PER_CLIENT - (this.#byClient.get(key) ?? 0)),
      add: (bytes) => {
        this.#bytes += bytes
        const own = (this.#byClient.get(key) ?? 0) + bytes
        if (own === 0) this.#byClient.delete(key)
        else this.#byClient.set(key, own)
      },
    }
  }
}
