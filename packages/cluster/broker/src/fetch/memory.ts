/** The records that all consumers together may have in responses that are not sent yet, in bytes. */
const TOTAL_BYTES = 256 * 1024 * 1024
/** Each principal at each address may have so many bytes, also if the total is used up. */
const SHARE_BYTES = 8 * 1024 * 1024

/** The part of `FetchMemory` for one client. */
export interface FetchAccount {
  /** The address and the principal. */
  readonly client: string
  /** How many more bytes the client may read now. */
  left(): number
  /** A negative number gives bytes back. */
  add(bytes: number): void
}

/**
 * Counts records from the start of their read until their response is sent. Otherwise a small request would keep
 * `fetch.max.bytes` in memory, for each connection of a client that does not read. A client without bytes left gets one
 * batch in each response, so no fetch fails.
 */
export class FetchMemory {
  readonly #byClient = new Map<string, number>()
  #bytes = 0

  of({ principal, clientHost }: { readonly principal: string; readonly clientHost: string }): FetchAccount {
    const key = `${clientHost} ${principal}`
    return {
      client: key,
      left: () => Math.max(0, TOTAL_BYTES - this.#bytes, SHARE_BYTES - (this.#byClient.get(key) ?? 0)),
      add: (bytes) => {
        this.#bytes += bytes
        const own = (this.#byClient.get(key) ?? 0) + bytes
        if (own === 0) this.#byClient.delete(key)
        else this.#byClient.set(key, own)
      },
    }
  }
}
