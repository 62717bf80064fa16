/** Decides from flush latencies whether one disk is persistently slow. It has no clock and performs no I/O. */
import type { DiskSpeed } from '@ottla/protocol'

/** Each window in which flushes complete yields one sample, their median. A stall of any length is thus one sample. */
export const WINDOW_MS = 5000
const MAX_FLUSHES_PER_WINDOW = 1000
/** A disk becomes slow when this many of its recent samples reach the threshold. */
const SLOW_SAMPLE_THRESHOLD = 5
const RECENT_SAMPLES = 6
/** The fast samples that a recovery takes. A disk may be slow only under load, so each relapse doubles the number. */
const MIN_RECOVERY_SAMPLES = 60_000 / WINDOW_MS
const MAX_RECOVERY_SAMPLES = 32 * MIN_RECOVERY_SAMPLES
const RELAPSE_WINDOWS = 3_600_000 / WINDOW_MS

export class SlowDiskDetector {
  readonly #thresholdMs: number
  #latenciesMs: number[] = []
  /** The newest samples, however old they are. */
  #samples: { readonly window: number; readonly latencyMs: number }[] = []
  #window = 0
  #lastSlowWindow = -Infinity
  #recoverySamples = MIN_RECOVERY_SAMPLES
  /** Positive exactly while the disk is slow. */
  #samplesUntilRecovery = 0

  constructor(thresholdMs: number) {
    this.#thresholdMs = thresholdMs
  }

  get speed(): DiskSpeed {
    const recent = this.#samples.filter(({ window }) => this.#window - window < RECENT_SAMPLES)
    return { flushLatencyMs: median(recent.map(({ latencyMs }) => latencyMs)), isSlow: this.#isSlow }
  }

  /** True if the disk is slow or suspected to be, and the last window had no flush that could tell. */
  get needsProbe(): boolean {
    const last = this.#samples.at(-1)
    return last !== undefined && last.window < this.#window && (this.#isSlow || last.latencyMs >= this.#thresholdMs)
  }

  recordFlush(latencyMs: number): void {
    if (this.#latenciesMs.length < MAX_FLUSHES_PER_WINDOW) this.#latenciesMs.push(Math.round(latencyMs))
  }

  /** Call this every `WINDOW_MS`. */
  endWindow(): void {
    const latencyMs = median(this.#latenciesMs)
    this.#latenciesMs = []
    this.#window++
    if (latencyMs === null) return
    this.#samples = [...this.#samples, { window: this.#window, latencyMs }].slice(-RECENT_SAMPLES)
    if (this.#isSlow) {
      this.#lastSlowWindow = this.#window
      // A lower threshold keeps a borderline disk from alternating. An isolated spike does not restart the recovery.
      const recoveryThresholdMs = this.#thresholdMs / 2
      if (latencyMs < recoveryThresholdMs) this.#samplesUntilRecovery--
      else if (this.#countSamplesFrom(recoveryThresholdMs) > 1) this.#samplesUntilRecovery = this.#recoverySamples
    } else if (this.#countSamplesFrom(this.#thresholdMs) >= SLOW_SAMPLE_THRESHOLD) {
      const isRelapse = this.#window - this.#lastSlowWindow < RELAPSE_WINDOWS
      this.#recoverySamples = isRelapse
        ? Math.min(2 * this.#recoverySamples, MAX_RECOVERY_SAMPLES)
        : MIN_RECOVERY_SAMPLES
      this.#samplesUntilRecovery = this.#recoverySamples
    }
  }

  get #isSlow(): boolean {
    return this.#samplesUntilRecovery > 0
  }

  #countSamplesFrom(minLatencyMs: number): number {
    return this.#samples.filter(({ latencyMs }) => latencyMs >= minLatencyMs).length
  }
}

function median(values: readonly number[]): number | null {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? null
}
