/** The limit on record bytes in unsent responses, across all consumers. */
const MAX_TOTAL_BYTES = 256 * 1024 * 1024
/** Guaranteed to each pair of principal and address, even when the total is exhausted. */
const GUARANTEED_BYTES_PER_CLIENT = 8 * 1024 * 1024

/** One client's view of `FetchMemory`. */
export interface FetchAccount {
  /** The address and the principal. */
  readonly client: string
  /** How many more bytes the client may read now. */
  remainingBytes(): number
  /** A negative number releases bytes. */
  add(bytes: number): void
}

/**
 * Accounts for record bytes from the start of a read until the response is sent. Otherwise a client that never reads
 * could pin `fetch.max.bytes` per connection. A client over its limit still gets one batch per response.
 */
export class FetchMemory {
  readonly #bytesByClient = new Map<string, number>()
  #totalBytes = 0

  of({ principal, clientHost }: { readonly principal: string; readonly clientHost: string }): FetchAccount {
    const key = `${clientHost} ${principal}`
    return {
      client: key,
      remainingBytes: () =>
        Math.max(
          0,
          MAX_TOTAL_BYTES - this.#totalBytes,
          GUARANTEED_BYTES_PER_CLIENT - (this.#bytesByClient.get(key) ?? 0),
        ),
      add: (bytes) => {
        this.#totalBytes += bytes
        const clientBytes = (this.#bytesByClient.get(key) ?? 0) + bytes
        if (clientBytes === 0) this.#bytesByClient.delete(key)
        else this.#bytesByClient.set(key, clientBytes)
      },
    }
  }
}
