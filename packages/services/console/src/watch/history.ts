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
    const highest = filled<number | null>(buckets, null)
    this.#forEachSample(name, (time, value) => {
      const at = buckets - 1 - Math.floor((now - time) / (HISTORY_SPAN_MS / buckets))
      if (at >= 0 && at < buckets) highest[at] = at === buckets - 1 ? value : Math.max(highest[at] ?? value, value)
    })
    if (Number.isNaN(this.#series.get(name)?.[this.#sampleIndex % MAX_SAMPLES])) highest[buckets - 1] = null
    return highest
  }

  /** A counter's rate per second in each bucket of the last ten minutes. */
  rates(name: string, now: number, spanMs: number = HISTORY_SPAN_MS, buckets: number = BUCKETS): TimeSeries {
    const width = spanMs / buckets
    const start = now - spanMs
    const grown = filled(buckets, 0)
    const known = filled(buckets, 0)
    const before = { time: Number.NaN, value: Number.NaN }
    this.#forEachSample(name, (time, value) => {
      if (time > start && time > before.time) {
        const from = (before.time - start) / width
        const to = (time - start) / width
        const growth = (value - before.value) / (to - from)
        for (let at = Math.max(0, Math.floor(from)); at < Math.min(buckets, to); at++) {
          const share = Math.min(to, at + 1) - Math.max(from, at)
          grown[at]! += growth * share
          known[at]! += share
        }
      }
      before.time = time
      before.value = value
    })
    return known.map((share, index) => (share === 0 ? null : (grown[index]! / share / width) * 1000))
  }

  /** A counter's current rate per second. null before the second sample. */
  speed(name: string, now: number): number | null {
    return this.rates(name, now, RATE_WINDOW_MS, 1)[0]!
  }

  /** How much a counter has grown in the last ten minutes. */
  growth(name: string): number {
    const values: number[] = []
    this.#forEachSample(name, (_, value) => values.push(value))
    return values.length === 0 ? 0 : values.at(-1)! - values[0]!
  }

  /** A list of thousands of rows visits millions of samples, which is several times slower with a generator. */
  #forEachSample(name: string, visit: (time: number, value: number) => void): void {
    const values = this.#series.get(name)
    if (values === undefined) return
    for (let snapshot = Math.max(0, this.#sampleIndex - MAX_SAMPLES + 1); snapshot <= this.#sampleIndex; snapshot++) {
      const value = values[snapshot % MAX_SAMPLES]!
      if (!Number.isNaN(value)) visit(this.#times[snapshot % MAX_SAMPLES]!, value)
    }
  }
}

const RATE_WINDOW_MS = 10_000

function filled<T>(length: number, value: T): T[] {
  // oxlint-disable-next-line unicorn/no-new-array -- a list calls this for each row, and `Array.from` is much slower
  return new Array<T>(length).fill(value)
}
