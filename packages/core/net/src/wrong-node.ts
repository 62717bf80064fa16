/**
 * Detects a connection to the wrong node, for example after a stale DNS lookup. Most responses do not identify their
 * sender, but the wrong node rejects the same request persistently, whereas the right node soon recovers or redirects.
 */

/** A connection is suspect if all responses of an API have had an error for this long, in ms. */
const SUSPECT_AFTER_MS = 1000

export class WrongNodeDetector {
  readonly #isSuspicious: (errorCode: number) => boolean
  /** When the current run of errors began, by API key. */
  readonly #failingSinceMs = new Map<number, number>()

  constructor(isSuspicious: (errorCode: number) => boolean) {
    this.#isSuspicious = isSuspicious
  }

  /** Returns the error code of the response if the connection is suspect now, otherwise 0. */
  recordResponse(apiKey: number, response: object, nowMs: number): number {
    const errorCode = this.#findSuspiciousError(response)
    const sinceMs = this.#failingSinceMs.get(apiKey)
    if (errorCode === 0) this.#failingSinceMs.delete(apiKey)
    else if (sinceMs === undefined) this.#failingSinceMs.set(apiKey, nowMs)
    return sinceMs !== undefined && nowMs - sinceMs >= SUSPECT_AFTER_MS ? errorCode : 0
  }

  /** Call for each new connection. */
  reset(): void {
    this.#failingSinceMs.clear()
  }

  /** Searches the response recursively for a suspicious error code. */
  #findSuspiciousError(struct: object): number {
    const { errorCode = 0, partitionErrorCode = 0 } = struct as { errorCode?: number; partitionErrorCode?: number }
    const code = errorCode || partitionErrorCode
    if (code !== 0 && this.#isSuspicious(code)) return code
    for (const list of Object.values(struct)) {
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
