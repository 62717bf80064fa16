/** Lines over time. The right edge is "now". */
import type { VNode } from 'preact'
import type { TimeSeries } from '../../src/api-types.ts'
import { timeOfDay, zoneOffsetMs } from '../format.ts'

export interface Line {
  /** `written`, `read` or `behind`: the class of the line. */
  readonly kind: string
  readonly values: TimeSeries
}

interface PlotProps {
  /** The description for screen readers. */
  readonly label: string
  readonly lines: readonly Line[]
  readonly height: number
  /** Formats a y-axis label. */
  readonly format: (value: number) => string
  /** The minimum upper bound of the y-axis. Default 1. */
  readonly minScale?: number
  /** The index of the highlighted value. */
  readonly highlightedIndex?: number | null
}

const WIDTH = 1000
/** Points that are further apart are not connected, because the data between them is missing. */
const MAX_GAP = 8

export function Plot({ label, lines, height, format, minScale = 1, highlightedIndex = null }: PlotProps): VNode {
  const top = roundUpScale(Math.max(minScale, ...lines.flatMap(({ values }) => values.map((value) => value ?? 0))))
  return (
    <div class="plot">
      <svg height={height} viewBox={`0 0 ${WIDTH} ${height}`} preserveAspectRatio="none" role="img" aria-label={label}>
        <path class="grid" d={`M0 .5H${WIDTH}M0 ${height / 2}H${WIDTH}M0 ${height - 0.5}H${WIDTH}`} />
        {lines.map(({ kind, values }) => (
          <path key={kind} class={kind} d={pathOf(values, top, height)} />
        ))}
        {highlightedIndex !== null && (
          <path class="marked" d={`M${(highlightedIndex * WIDTH) / (lines[0]!.values.length - 1)} 0V${height}`} />
        )}
      </svg>
      <span class="y" style={{ top: '0' }}>
        {format(top)}
      </span>
      <span class="y" style={{ top: '50%' }}>
        {format(top / 2)}
      </span>
    </div>
  )
}

function pathOf(values: TimeSeries, top: number, height: number): string {
  const step = WIDTH / (values.length - 1)
  let last = Number.NEGATIVE_INFINITY
  return values
    .map((value, at) => {
      if (value === null) return ''
      const isJoined = at - last <= MAX_GAP
      last = at
      const point = `${(at * step).toFixed(1)} ${(height - 1 - (value / top) * (height - 2)).toFixed(1)}`
      // A single value is a dot.
      return isJoined ? `L${point}` : `M${point}h0`
    })
    .join('')
}

/** Rounds the maximum up, so that the scale rarely changes. */
function roundUpScale(highest: number): number {
  const power = 10 ** Math.floor(Math.log10(highest))
  return [1, 2, 3, 4, 6, 8, 10].map((factor) => factor * power).find((top) => top >= highest)!
}

const TICKS_MS = [2, 15, 120, 360].map((minutes) => minutes * 60_000)

/** The time axis. The default span is ten minutes. */
export function TimeAxis({ now, spanMs = 600_000 }: { readonly now: number; readonly spanMs?: number }): VNode {
  const tickMs = TICKS_MS.find((ms) => spanMs / ms <= 5)!
  const last = now - ((now + zoneOffsetMs(now)) % tickMs)
  const ticks = Array.from({ length: spanMs / tickMs }, (_, at) => last - at * tickMs)
  // Leave space for the label "now". Narrow charts also hide the ticks near it.
  const shown = ticks.filter((tick) => now - tick > spanMs / 9)
  return (
    <div class="times" aria-hidden="true">
      {shown.map((tick) => (
        <span
          key={tick}
          class={now - tick > spanMs / 4.5 ? '' : 'near'}
          style={{ '--at': `${((now - tick) / spanMs) * 100}%` }}
        >
          {timeOfDay(tick)}
        </span>
      ))}
      <b>now</b>
    </div>
  )
}
