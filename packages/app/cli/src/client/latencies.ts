/**
 * Statistics about the latencies of many calls. To save memory, it counts the latencies in buckets. The upper limit of
 * each bucket is 1 percent above the previous one, so results are at most 1 percent too high.
 */
const GROWTH = 1.01
const SMALLEST_MS = 0.001

export interface LatencySummary {
  readonly min: number
  readonly mean: number
  readonly p50: number
  readonly p95: number
  readonly p99: number
  readonly p999: number
  readonly max: number
}

export class Latencies {
  readonly #buckets: number[] = []
  #count = 0
  #sum = 0
  #min = Number.POSITIVE_INFINITY
  #max = 0

  add(ms: number): void {
    const bucket = Math.ceil(Math.log(Math.max(ms, SMALLEST_MS) / SMALLEST_MS) / Math.log(GROWTH))
    while (this.#buckets.length <= bucket) this.#buckets.push(0)
    this.#buckets[bucket]!++
    this.#count++
    this.#sum += ms
    this.#min = Math.min(this.#min, ms)
    this.#max = Math.max(this.#max, ms)
  }

  /** All values are in ms. Returns null if there are no latencies yet. */
  summary(): LatencySummary | null {
    if (this.#count === 0) return null
    const at = (share: number): number => {
      let left = Math.ceil(share * this.#count)
      const bucket = this.#buckets.findIndex((count) => (left -= count) <= 0)
      return round(Math.min(SMALLEST_MS * GROWTH ** bucket, this.#max))
    }
    return {
      min: round(this.#min),
      mean: round(this.#sum / this.#count),
      p50: at(0.5),
      p95: at(0.95),
      p99: at(0.99),
      p999: at(0.999),
      max: round(this.#max),
    }
  }
}

function round(ms: number): number {
  return Number(ms.toPrecision(3))
}
