import { SqlError } from '@ottla/sql'

/** The state of one run of a query. */
export interface StateAccount extends Disposable {
  /** Throws like `check`, if the state grows. */
  readonly resize: (bytes: number) => void
  /** Throws SqlError if the query has been evicted. */
  readonly check: () => void
}

interface Usage {
  readonly principal: string
  bytes: number
}

/** Bounds the state of all persistent queries. When it is full, the largest query of the largest user is evicted. */
export class StateMemory {
  readonly #maxBytes: number
  readonly #usages = new Set<Usage>()
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  open(principal: string): StateAccount {
    const usage = { principal, bytes: 0 }
    this.#usages.add(usage)
    const check = (): void => {
      if (this.#usages.has(usage)) return
      throw new SqlError(
        `the state of the persistent queries exceeds ${this.#maxBytes} bytes, and this query's author has the most. Raise max.state.bytes, or add servers`,
      )
    }
    const resize = (bytes: number): void => {
      usage.bytes += bytes
      if (this.#usages.has(usage)) this.#bytes += bytes
      while (this.#bytes > this.#maxBytes) this.#release(this.#largest())
      if (bytes > 0) check()
    }
    return { resize, check, [Symbol.dispose]: () => this.#release(usage) }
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
