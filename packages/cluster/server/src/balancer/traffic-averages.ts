/** The number of samples over which traffic is averaged. */
const HORIZON = 30

/** The counters of a partition's leader. */
export interface TrafficReading {
  readonly leaderEpoch: number
  readonly bytesIn: number
  readonly bytesOut: number
}

interface Rates {
  readonly bytesInPerSecond: number
  readonly bytesOutPerSecond: number
}

interface History {
  readonly reading: TrafficReading | null
  readonly samples: number
  readonly average: Rates
}

const NO_HISTORY: History = { reading: null, samples: 0, average: { bytesInPerSecond: 0, bytesOutPerSecond: 0 } }

/** Long-term averages of each partition's traffic. Unlike a broker's meters, they survive a move. */
export class TrafficAverages {
  #histories = new Map<string, History>()
  #updatedMs = 0

  of(key: string): Rates {
    return (this.#histories.get(key) ?? NO_HISTORY).average
  }

  /** `readings` has every partition, with null if its leader has not reported. Yields between partitions. */
  *update(readings: ReadonlyMap<string, TrafficReading | null>, nowMs: number): Generator<void, void> {
    const seconds = (nowMs - this.#updatedMs) / 1000
    const samples = new Map<string, Rates>()
    let current = 0
    let usual = 0
    for (const [key, reading] of readings) {
      const history = this.#histories.get(key) ?? NO_HISTORY
      const sample = ratesBetween(history.reading, reading, seconds)
      if (sample !== null) {
        samples.set(key, sample)
        current += sample.bytesInPerSecond + sample.bytesOutPerSecond
        usual += history.average.bytesInPerSecond + history.average.bytesOutPerSecond
      }
      yield
    }
    // Quiet periods count for less. Otherwise every night would undo the placement that the day requires.
    const significance = current >= usual ? 1 : current / usual
    const histories = new Map<string, History>()
    for (const [key, reading] of readings) {
      const history = { ...(this.#histories.get(key) ?? NO_HISTORY), reading }
      const sample = samples.get(key)
      histories.set(key, sample === undefined ? history : withSample(history, sample, significance))
      yield
    }
    this.#histories = histories
    this.#updatedMs = nowMs
  }
}

/** null if the readings are not from the same counters. */
function ratesBetween(before: TrafficReading | null, after: TrafficReading | null, seconds: number): Rates | null {
  if (before === null || after === null || before.leaderEpoch !== after.leaderEpoch || seconds <= 0) return null
  if (after.bytesIn < before.bytesIn || after.bytesOut < before.bytesOut) return null
  return {
    bytesInPerSecond: (after.bytesIn - before.bytesIn) / seconds,
    bytesOutPerSecond: (after.bytesOut - before.bytesOut) / seconds,
  }
}

function withSample({ reading, samples, average }: History, sample: Rates, significance: number): History {
  const weight = significance / Math.min(HORIZON, samples + 1)
  const blend = (key: keyof Rates): number => average[key] + weight * (sample[key] - average[key])
  return {
    reading,
    samples: samples + 1,
    average: { bytesInPerSecond: blend('bytesInPerSecond'), bytesOutPerSecond: blend('bytesOutPerSecond') },
  }
}
