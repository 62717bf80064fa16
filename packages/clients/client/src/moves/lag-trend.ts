/** Estimates from recent measurements when a replication lag will reach zero. */
export class LagTrend {
  readonly #windowMs: number
  /** The oldest first. Only the first can be older than the window. */
  readonly #samples: { readonly timeMs: number; readonly lagBytes: number }[] = []

  constructor(windowMs: number) {
    this.#windowMs = windowMs
  }

  record(timeMs: number, lagBytes: number): void {
    this.#samples.push({ timeMs, lagBytes })
    while (this.#samples.length > 1 && timeMs - this.#samples[1]!.timeMs >= this.#windowMs) this.#samples.shift()
  }

  /** Infinity if the lag has not shrunk for a whole window, and null if it is too early to tell. */
  get remainingMs(): number | null {
    const first = this.#samples[0]
    const last = this.#samples.at(-1)
    if (first === undefined || last === undefined) return null
    const elapsedMs = last.timeMs - first.timeMs
    if (last.lagBytes < first.lagBytes) return (last.lagBytes * elapsedMs) / (first.lagBytes - last.lagBytes)
    return elapsedMs >= this.#windowMs ? Infinity : null
  }
}
