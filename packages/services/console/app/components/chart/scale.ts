/** Chooses round tick values for the axes of a chart. */
import { formatDay, timeOfDay, zoneOffsetMs } from '../../format.ts'

export interface Tick {
  /** From 0 at the start of the axis to 1 at its end. */
  readonly position: number
  readonly label: string
}

export interface ValueScale {
  readonly positionOf: (value: number) => number
  readonly ticks: readonly Tick[]
}

interface ScaleOptions {
  /** The approximate number of intervals between ticks. */
  readonly intervals: number
  readonly format: (value: number) => string
  /** The minimum upper bound, which keeps noise in an idle metric from filling the chart. */
  readonly minScale?: number
}

/** A linear scale that always includes zero, so that lengths are proportional to values. */
export function valueScale(values: readonly (number | null)[], options: ScaleOptions): ValueScale {
  const { intervals, format, minScale = 0 } = options
  const numbers = values.filter((value) => value !== null)
  const lowest = Math.min(0, ...numbers)
  const highest = Math.max(minScale, ...numbers)
  // Dividing first avoids an overflow for the largest doubles.
  const rawStep = highest / intervals - lowest / intervals
  const step = roundUp(Math.max(rawStep || 1, numbers.every(Number.isInteger) ? 1 : 1e-300))
  const first = Math.floor(lowest / step)
  const steps = Math.max(1, Math.ceil(highest / step) - first)
  return {
    positionOf: (value) => (value / step - first) / steps,
    ticks: Array.from({ length: steps + 1 }, (_, index) => ({
      position: index / steps,
      label: format(Number(((first + index) * step).toPrecision(12))),
    })),
  }
}

function roundUp(step: number): number {
  const power = 10 ** Math.floor(Math.log10(step))
  return power * ([1, 2, 3, 5].find((factor) => factor * power >= step) ?? 10)
}

const MAX_INTERVALS = 7
const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const MONTH_MS = 30.44 * DAY_MS
const TIME_STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1000),
  ...[1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * MINUTE_MS),
  ...[1, 2, 7, 14].map((days) => days * DAY_MS),
]

function multiples(step: number, from: number, to: number): number[] {
  const first = Math.ceil(from / step)
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, index) => (first + index) * step)
}

/** The position of a value on a horizontal axis. A single point is centered. */
export function positionBetween(value: number, from: number, to: number): number {
  return from === to ? 0.5 : (value - from) / (to - from)
}

export function integerTicks(from: number, to: number, format: (value: number) => string): Tick[] {
  return multiples(roundUp(Math.max(1, (to - from) / MAX_INTERVALS)), from, to).map((value) => ({
    position: positionBetween(value, from, to),
    label: format(value),
  }))
}

/** Ticks at round times in the selected time zone. Midnight is labeled with its date. */
export function timeTicks(from: number, to: number): Tick[] {
  const stepMs = TIME_STEPS_MS.find((ms) => (to - from) / ms <= MAX_INTERVALS)
  const wallFrom = from + zoneOffsetMs(from)
  const wallTo = wallFrom + (to - from)
  const wallTimes = stepMs === undefined ? monthStarts(wallFrom, wallTo) : multiples(stepMs, wallFrom, wallTo)
  const hasSeconds = stepMs !== undefined && stepMs < MINUTE_MS
  return (wallTimes.length === 0 ? [wallFrom] : wallTimes)
    .map((wallTime) => {
      // The offset can change within the range, with daylight saving time.
      const time = wallTime - zoneOffsetMs(wallTime - zoneOffsetMs(wallTime))
      const label = wallTime % DAY_MS === 0 ? formatDay(time) : timeOfDay(time, hasSeconds)
      return { position: positionBetween(time, from, to), label }
    })
    .filter(({ position }) => position >= 0 && position <= 1)
}

function monthStarts(from: number, to: number): number[] {
  const minMonths = (to - from) / MONTH_MS / MAX_INTERVALS
  const step = [1, 2, 3, 6, 12].find((months) => months >= minMonths) ?? 12 * roundUp(minMonths / 12)
  const monthOf = (time: number): number => 12 * new Date(time).getUTCFullYear() + new Date(time).getUTCMonth()
  return multiples(step, monthOf(from), monthOf(to)).map((month) => new Date(0).setUTCFullYear(0, month))
}
