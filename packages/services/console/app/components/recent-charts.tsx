/** Charts of the last ten minutes, one below the other. */
import type { ComponentChildren, VNode } from 'preact'
import type { TimeSeries } from '../../src/api-types.ts'
import { formatRate, timeOfDay } from '../format.ts'
import { TimeAxis } from './chart/axes.tsx'
import { evenPositions, useChartCursor } from './chart/cursor.ts'
import { Plot } from './chart/plot.tsx'

const SPAN_MS = 600_000

/** The time whose values the captions show. */
interface TimeCursor {
  /** The index of the values. null means the newest ones. */
  readonly highlightedIndex: number | null
  /** `now`, or `at 12:03:44`. */
  readonly timeLabel: string
  readonly valueOf: (values: TimeSeries) => string
}

interface RecentChartsProps {
  readonly time: number
  /** Records per second. */
  readonly written: TimeSeries
  readonly read: TimeSeries
  readonly height: number
  /** An additional chart above the throughput chart. */
  readonly above?: (mark: TimeCursor) => ComponentChildren
}

/** The pointer or the arrow keys mark a time in all charts. The captions show its values. */
export function RecentCharts({ time, written, read, height, above }: RecentChartsProps): VNode {
  const { index: highlightedIndex, handlers } = useChartCursor(evenPositions(written.length))
  const last = written.length - 1
  // The newest bucket may still be empty.
  const valueOf = (values: TimeSeries): string =>
    formatRate(
      (highlightedIndex === null ? values.findLast((value) => value !== null) : values[highlightedIndex]) ?? null,
    )
  const timeLabel =
    highlightedIndex === null ? 'now' : `at ${timeOfDay(time - (1 - highlightedIndex / last) * SPAN_MS, true)}`
  return (
    <div
      class="recent-charts"
      role="group"
      aria-label="Charts. Use the arrow keys to see earlier values"
      tabIndex={0}
      {...handlers}
    >
      {above?.({ highlightedIndex, timeLabel, valueOf })}
      <figure>
        <figcaption>
          <b>Records per second</b>
          <span class="key written">
            <b>{valueOf(written)}</b> written
          </span>
          <span class="key read">
            <b>{valueOf(read)}</b> read
          </span>
          {above === undefined && highlightedIndex !== null && <span>{timeLabel}</span>}
        </figcaption>
        <Plot
          label={`${valueOf(written)} records per second are written ${timeLabel}, and ${valueOf(read)} are read`}
          lines={[
            { kind: 'written', values: written },
            { kind: 'read', values: read },
          ]}
          height={height}
          format={formatRate}
          highlightedIndex={highlightedIndex}
        />
        <TimeAxis now={time} />
      </figure>
    </div>
  )
}
