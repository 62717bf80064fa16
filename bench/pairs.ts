/** Says how much a change raises the 99th percentile on a noisy machine, and how sure this result is. */
import { median } from './report.ts'

/** Times without and with the change, from about the same moment. */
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

/** Compares the two sides of each pair, and takes the median. So a few pairs in which the machine stalls do not decide. */
export function typicalRise(pairs: readonly Pair[]): Rise {
  const ratios = pairs.map(({ plain, changed }) => p99(changed) / p99(plain))
  return { ...withInterval(ratios), plain: median(pairs.map(({ plain }) => p99(plain))) }
}

/** The bootstrap method: draws from the ratios again and again, and looks how much the result varies. */
function withInterval(ratios: readonly number[]): Omit<Rise, 'plain'> {
  const draw = (): number[] => ratios.map(() => ratios[Math.floor(Math.random() * ratios.length)]!)
  const medians = Float64Array.from({ length: DRAWS }, () => median(draw())).sort()
  return { ratio: median(ratios), low: medians[DRAWS * 0.025]!, high: medians[DRAWS * 0.975]! }
}

function p99(times: Float64Array): number {
  return times.toSorted()[Math.floor(times.length * 0.99)]!
}
