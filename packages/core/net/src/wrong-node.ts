/**
 * Detects a connection to the wrong node, for example after a stale DNS lookup. Most responses do not identify their
 * sender, but the wrong node rejects the same request persistently, whereas the right node soon recovers or redirects.
 */

/** A connection is suspect if all responses of an API have had an error for this long, in ms. */
const SUSPECT_MS = 1000

export class WrongNodeDetector {
  readonly #isSuspicious: (errorCode: number) => boolean
  /** When the current run of errors began, by API key. */
  readonly #sinceMs = new Map<number, number>()

  constructor(isSuspicious: (errorCode: number) => boolean) {
    this.#isSuspicious = isSuspicious
  }

  /** Returns the error code of the response if the connection is suspect now, otherwise 0. */
  responded(apiKey: number, response: object, nowMs: number): number {
    const errorCode = this.#findSuspiciousError(response)
    const sinceMs = this.#sinceMs.get(apiKey)
    if (errorCode === 0) this.#sinceMs.delete(apiKey)
    else if (sinceMs === undefined) this.#sinceMs.set(apiKey, nowMs)
    return sinceMs !== undefined && nowMs - sinceMs >= SUSPECT_MS ? errorCode : 0
  }

  /** Call for each new connection. */
  reset(): void {
    this.#sinceMs.clear()
  }

  /** Searches the response recursively for a suspicious error code. */
  #findSuspiciousError(part: object): number {
    const { errorCode = 0, partitionErrorCode = 0 } = part as { errorCode?: number; partitionErrorCode?: number }
    const own = errorCode || partitionErrorCode
    if (own !== 0 && this.#isSuspicious(own)) return own
    for (const list of Object.values(part)) {
      if (!Array.isArray(list)) continue
      for (const item of list as unknown[]) {
        if (typeof item !== 'object' || item === null || ArrayBuffer.isView(item)) break
        const found = this.#findSuspiciousError(item)
        if (found !== 0) return found
      }
    }
    return 0
  }
}
