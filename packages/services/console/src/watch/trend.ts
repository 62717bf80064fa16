/** Determines whether a group's lag is growing or shrinking. */

import { maxOf, minOf } from '@ottla/base/arrays'
import type { GroupRow, TimeSeries } from '../api-types.ts'

/** The time between two values of `unread`. */
export const TREND_STEP_MS = 2000
/** A late group may change so slowly that only a comparison over this time shows it. */
const LONG_WINDOW_MS = 120_000
/** With fewer samples per window, a single commit would decide the trend. */
const MIN_STEPS = 3

export interface Trend {
  readonly direction: GroupRow['trend']
  /** The change in lag, in records per second. Negative if the lag shrinks. */
  readonly perSecond: number
}

const STEADY: Trend = { direction: 'steady', perSecond: 0 }

/**
 * A healthy group's lag is a sawtooth that drops at each commit, so this compares two windows longer than the commit
 * interval. A change counts only if both the minimum and the maximum have moved.
 */
export function trendOf(unread: TimeSeries, writtenPerSecond: number, lateMs: number, isLate: boolean): Trend {
  const first = unread.findIndex((value) => value !== null)
  const steps = Math.min(Math.ceil(lateMs / TREND_STEP_MS), Math.floor((unread.length - first) / 2))
  if (first < 0 || steps < MIN_STEPS) return { direction: null, perSecond: 0 }
  // A sample can be one interval before or after the commit.
  const noise = (writtenPerSecond * TREND_STEP_MS) / 1000
  const span = (back: number): number[] =>
    unread.slice(unread.length - back - steps, unread.length - back).filter((value) => value !== null)
  const compare = (back: number): Trend => {
    const before = span(back)
    const now = span(0)
    if (before.length === 0 || now.length === 0) return { direction: null, perSecond: 0 }
    const low = minOf(now) - minOf(before)
    const high = maxOf(now) - maxOf(before)
    if (low * high <= 0 || Math.abs(high) <= noise) return STEADY
    return { direction: high > 0 ? 'grows' : 'shrinks', perSecond: ((low + high) / 2 / (back * TREND_STEP_MS)) * 1000 }
  }
  const short = compare(steps)
  if (short.direction !== 'steady' || !isLate) return short
  return compare(Math.min(LONG_WINDOW_MS / TREND_STEP_MS, unread.length - first - steps))
}
