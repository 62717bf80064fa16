/** Says whether a group gets nearer to the end of its topics. */
import type { GroupRow, Recent } from '../api-types.ts'

/** The time between two values of `unread`. */
export const TREND_STEP_MS = 2000
/** A late group may change so slowly that only a comparison over this time shows it. */
const LONG_MS = 120_000
/** With fewer values on each side, one commit would decide. */
const MIN_STEPS = 3

export interface Trend {
  readonly word: GroupRow['trend']
  /** By how many records the lag grows in a second. It is negative if the lag shrinks. */
  readonly perSecond: number
}

const STEADY: Trend = { word: 'steady', perSecond: 0 }

/**
 * The lag of a healthy group rises between two commits, and falls with each commit. So this function compares two spans
 * that are longer than the time between commits. A change counts only if the lowest and the highest value both have
 * moved.
 */
export function trendOf(unread: Recent, writtenPerSecond: number, lateMs: number, isLate: boolean): Trend {
  const first = unread.findIndex((value) => value !== null)
  const steps = Math.min(Math.ceil(lateMs / TREND_STEP_MS), Math.floor((unread.length - first) / 2))
  if (first < 0 || steps < MIN_STEPS) return { word: null, perSecond: 0 }
  // A look can be one step earlier or later than the commit.
  const noise = (writtenPerSecond * TREND_STEP_MS) / 1000
  const span = (back: number): number[] =>
    unread.slice(unread.length - back - steps, unread.length - back).filter((value) => value !== null)
  const compare = (back: number): Trend => {
    const [before, now] = [span(back), span(0)]
    if (before.length === 0 || now.length === 0) return { word: null, perSecond: 0 }
    const [low, high] = [Math.min(...now) - Math.min(...before), Math.max(...now) - Math.max(...before)]
    if (low * high <= 0 || Math.abs(high) <= noise) return STEADY
    return { word: high > 0 ? 'grows' : 'shrinks', perSecond: ((low + high) / 2 / (back * TREND_STEP_MS)) * 1000 }
  }
  const short = compare(steps)
  if (short.word !== 'steady' || !isLate) return short
  return compare(Math.min(LONG_MS / TREND_STEP_MS, unread.length - first - steps))
}
