/** Ring buffers of recent samples. All series share the poll timestamps. */
import type { TimeSeries } from '../api-types.ts'

/** Ten minutes at one poll every two seconds. */
const MAX_SAMPLES = 300
const HISTORY_SPAN_MS = 600_000
const BUCKETS = 30
/** Full-size charts have more buckets than sparklines. */
export const CHART_BUCKETS = 120

export class History {
  readonly #times = new Float64Array(MAX_SAMPLES).fill(Number.NaN)
  readonly #series = new Map<string, Float64Array>()
  #sampleIndex = -1

  /** Starts a sample, whose values `set` then adds. */
  begin(time: number): void {
    this.#sampleIndex++
    const at = this.#sampleIndex % MAX_SAMPLES
    this.#times[at] = time
    for (const [name, values] of this.#series) {
      values[at] = Number.NaN
      if (at === 0 && values.every(Number.isNaN)) this.#series.delete(name)
    }
  }

  set(name: string, value: number | null): void {
    if (value === null) return
    let values = this.#series.get(name)
    if (values === undefined) {
      values = new Float64Array(MAX_SAMPLES).fill(Number.NaN)
      this.#series.set(name, values)
    }
    values[this.#sampleIndex % MAX_SAMPLES] = value
  }

  /**
   * The maximum in each bucket of the last ten minutes. The last bucket is shown as "now", so it holds the latest
   * sample, or null if that is missing.
   */
  levels(name: string, now: number, buckets: number = BUCKETS): TimeSeries {
    const highest = Array.from({ length: buckets }, (): number | null => null)
    for (const { time, value } of this.#samples(name)) {
      const at = buckets - 1 - Math.floor((now - time) / (HISTORY_SPAN_MS / buckets))
      if (at >= 0 && at < buckets) highest[at] = at === buckets - 1 ? value : Math.max(highest[at] ?? value, value)
    }
    if (Number.isNaN(this.#series.get(name)?.[this.#sampleIndex % MAX_SAMPLES])) highest[buckets - 1] = null
    return highest
  }

  /** A counter's rate per second in each bucket of the last ten minutes. */
  rates(name: string, now: number, spanMs: number = HISTORY_SPAN_MS, buckets: number = BUCKETS): TimeSeries {
    const width = spanMs / buckets
    const grown = new Float64Array(buckets)
    const known = new Float64Array(buckets)
    let before: Sample | null = null
    for (const sample of this.#samples(name)) {
      if (before !== null && sample.time > before.time) {
        const from = (before.time - (now - spanMs)) / width
        const to = (sample.time - (now - spanMs)) / width
        const growth = (sample.value - before.value) / (to - from)
        for (let at = Math.max(0, Math.floor(from)); at < Math.min(buckets, to); at++) {
          const share = Math.min(to, at + 1) - Math.max(from, at)
          grown[at]! += growth * share
          known[at]! += share
        }
      }
      before = sample
    }
    return Array.from(known, (share, index) => (share === 0 ? null : (grown[index]! / share / width) * 1000))
  }

  /** A counter's current rate per second. null before the second sample. */
  speed(name: string, now: number): number | null {
    return this.rates(name, now, RATE_WINDOW_MS, 1)[0]!
  }

  /** How much a counter has grown in the last ten minutes. */
  growth(name: string): number {
    const values = Array.from(this.#samples(name), ({ value }) => value)
    return values.length === 0 ? 0 : values.at(-1)! - values[0]!
  }

  /** Since when the value has continuously been at least `limit`. null if it is lower now. */
  aboveSince(name: string, limit: number): number | null {
    let since: number | null = null
    for (const { time, value } of this.#samples(name)) since = value < limit ? null : (since ?? time)
    return since
  }

  *#samples(name: string): Generator<Sample> {
    const values = this.#series.get(name)
    if (values === undefined) return
    for (let snapshot = Math.max(0, this.#sampleIndex - MAX_SAMPLES + 1); snapshot <= this.#sampleIndex; snapshot++) {
      const value = values[snapshot % MAX_SAMPLES]!
      if (!Number.isNaN(value)) yield { time: this.#times[snapshot % MAX_SAMPLES]!, value }
    }
  }
}

const RATE_WINDOW_MS = 10_000

interface Sample {
  readonly time: number
  readonly value: number
}
