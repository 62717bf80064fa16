import { SqlError } from '@ottla/sql'

/** The state of one run of a query. */
export interface StateAccount extends Disposable {
  /** The size at which the query was evicted, or 0. */
  readonly evictedBytes: number
  /** Adds a positive or negative number of bytes. Throws like `check`, if the state grows. */
  readonly resize: (bytes: number) => void
  /** Throws SqlError if the query has been evicted. */
  readonly check: () => void
}

interface Usage {
  readonly principal: string
  bytes: number
  evictedBytes: number
}

const ADVICE = {
  memory: 'Raise max.state.bytes, or keep the state on disk with `npm install lmdb@3` and a state or data directory',
  disk: 'Raise max.state.disk.bytes',
}

/** Bounds the state of all persistent queries. When it is full, the largest query of the largest user is evicted. */
export class StateBudget {
  readonly #medium: keyof typeof ADVICE
  readonly #maxBytes: number
  readonly #usages = new Set<Usage>()
  #bytes = 0

  constructor(medium: 'memory' | 'disk', maxBytes: number) {
    this.#medium = medium
    this.#maxBytes = maxBytes
  }

  /**
   * Throws SqlError if the query's `previous` run was evicted at a size that still does not fit. Otherwise each retry
   * would restore the whole state, only to fail again.
   */
  open(principal: string, previous: StateAccount | undefined): StateAccount {
    if (this.#bytes + (previous?.evictedBytes ?? 0) > this.#maxBytes) throw this.#limitError()
    const usage = { principal, bytes: 0, evictedBytes: 0 }
    this.#usages.add(usage)
    const check = (): void => {
      if (usage.evictedBytes > 0) throw this.#limitError()
    }
    const resize = (bytes: number): void => {
      usage.bytes += bytes
      if (this.#usages.has(usage)) this.#bytes += bytes
      while (this.#bytes > this.#maxBytes) {
        const largest = this.#largest()
        largest.evictedBytes = largest.bytes
        this.#release(largest)
      }
      if (bytes > 0) check()
    }
    return {
      get evictedBytes() {
        return usage.evictedBytes
      },
      resize,
      check,
      [Symbol.dispose]: () => this.#release(usage),
    }
  }

  #limitError(): SqlError {
    return new SqlError(
      `the state of the persistent queries exceeds the ${this.#medium} limit of ${this.#maxBytes} bytes, and this query's author uses the largest share. ${ADVICE[this.#medium]}`,
    )
  }

  #release(usage: Usage): void {
    if (this.#usages.delete(usage)) this.#bytes -= usage.bytes
  }

  #largest(): Usage {
    const totals = new Map<string, number>()
    for (const { principal, bytes } of this.#usages) totals.set(principal, (totals.get(principal) ?? 0) + bytes)
    return [...this.#usages].sort(
      (a, b) => totals.get(b.principal)! - totals.get(a.principal)! || b.bytes - a.bytes,
    )[0]!
  }
}
