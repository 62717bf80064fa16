/**
 * Notices a connection that may lead to another node than the wanted one, for example because a name still had its old
 * address. Most responses do not say who has sent them. But the wrong node refuses the same request again and again,
 * while the errors of the right one soon end or move the caller to another node.
 */

/** A connection is suspect if all responses of an API have had an error for this long, in ms. */
const SUSPECT_MS = 1000

export class WrongNodeWatch {
  readonly #isSign: (errorCode: number) => boolean
  /** The time of the first of the errors in a row, by API key. */
  readonly #sinceMs = new Map<number, number>()

  constructor(isSign: (errorCode: number) => boolean) {
    this.#isSign = isSign
  }

  /** Returns the error code of the response if the connection is suspect now, otherwise 0. */
  responded(apiKey: number, response: object, nowMs: number): number {
    const errorCode = this.#signIn(response)
    const sinceMs = this.#sinceMs.get(apiKey)
    if (errorCode === 0) this.#sinceMs.delete(apiKey)
    else if (sinceMs === undefined) this.#sinceMs.set(apiKey, nowMs)
    return sinceMs !== undefined && nowMs - sinceMs >= SUSPECT_MS ? errorCode : 0
  }

  /** Call it for each new connection. */
  reset(): void {
    this.#sinceMs.clear()
  }

  /** Looks at the response, its topics, their partitions and so on. */
  #signIn(part: object): number {
    const { errorCode = 0, partitionErrorCode = 0 } = part as { errorCode?: number; partitionErrorCode?: number }
    const own = errorCode || partitionErrorCode
    if (own !== 0 && this.#isSign(own)) return own
    for (const list of Object.values(part)) {
      if (!Array.isArray(list)) continue
      for (const item of list as unknown[]) {
        if (typeof item !== 'object' || item === null || ArrayBuffer.isView(item)) break
        const found = this.#signIn(item)
        if (found !== 0) return found
      }
    }
    return 0
  }
}
