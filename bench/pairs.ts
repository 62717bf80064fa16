/** Says how much a change raises the 99th percentile on a noisy machine, and how sure this result is. */
import { median } from './report.ts'

/** The times of two rounds that ran one directly after the other. */
export interface Pair {
  readonly plain: Float64Array
  readonly changed: Float64Array
}

/** 1.05 means 5 % more. With a confidence of 95 %, the true ratio is between `low` and `high`. */
export interface Rise {
  readonly ratio: number
  readonly low: number
  readonly high: number
  /** The 99th percentile without the change. */
  readonly plain: number
}

const DRAWS = 1000

/** Compares the two rounds of each pair, and takes the median. So a few rounds in which the machine stalls do not decide. */
export function typicalRise(pairs: readonly Pair[]): Rise {
  const ratios = pairs.map(({ plain, changed }) => p99([changed]) / p99([plain]))
  return { ...withInterval(ratios, median), plain: median(pairs.map(({ plain }) => p99([plain]))) }
}

/** Compares all times together. This also shows rare stalls by the change, but the stalls of the machine make it less exact. */
export function overallRise(pairs: readonly Pair[]): Rise {
  const ratioOf = (some: readonly Pair[]): number =>
    p99(some.map(({ changed }) => changed)) / p99(some.map(({ plain }) => plain))
  return { ...withInterval(pairs, ratioOf), plain: p99(pairs.map(({ plain }) => plain)) }
}

/** The bootstrap method: draws from the items again and again, and looks how much the result varies. */
function withInterval<T>(items: readonly T[], ratioOf: (some: readonly T[]) => number): Omit<Rise, 'plain'> {
  const draw = (): T[] => items.map(() => items[Math.floor(Math.random() * items.length)]!)
  const ratios = Float64Array.from({ length: DRAWS }, () => ratioOf(draw())).sort()
  return { ratio: ratioOf(items), low: ratios[DRAWS * 0.025]!, high: ratios[DRAWS * 0.975]! }
}

function p99(rounds: readonly Float64Array[]): number {
  const times = new Float64Array(rounds.reduce((count, { length }) => count + length, 0))
  let at = 0
  for (const round of rounds) {
    times.set(round, at)
    at += round.length
  }
  return times.sort()[Math.floor(times.length * 0.99)]!
}
