/** Charts one numeric column of a query result. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { SqlResult } from '../../../src/sql-types.ts'
import { percent, XAxis } from '../../components/chart/axes.tsx'
import { useChartCursor } from '../../components/chart/cursor.ts'
import { Plot } from '../../components/chart/plot.tsx'
import { integerTicks, positionBetween, timeTicks, valueScale } from '../../components/chart/scale.ts'
import { formatExact, formatTimestamp, UNKNOWN } from '../../format.ts'
import { type BarChart, buildChart, type LineChart, measuresOf, shownPart } from './chart.ts'

const SCIENTIFIC_FORMAT = new Intl.NumberFormat('en', { notation: 'scientific' })
const COMPACT_FORMAT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 })
const DETAILED_FORMAT = new Intl.NumberFormat('en', {
  maximumFractionDigits: 2,
  maximumSignificantDigits: 4,
  roundingPriority: 'morePrecision',
})

function formatValue(value: number | null, format = DETAILED_FORMAT): string {
  if (value === null) return UNKNOWN
  const isExtreme = value !== 0 && (Math.abs(value) < 1e-4 || Math.abs(value) >= 1e15)
  return (isExtreme ? SCIENTIFIC_FORMAT : format).format(value)
}

const formatTick = (value: number): string => formatValue(value, COMPACT_FORMAT)

export function ResultChart({ result }: { readonly result: SqlResult }): VNode | null {
  const chosen = useSignal('')
  const measures = measuresOf(result)
  const measure = measures.includes(chosen.value) ? chosen.value : measures.at(-1)
  if (measure === undefined) return null
  const chart = buildChart(result, measure)
  return (
    <div class="result-chart">
      <div class="bar">
        <label class="check">
          Chart
          <select class="quiet" value={measure} onChange={({ currentTarget }) => (chosen.value = currentTarget.value)}>
            {measures.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <span class="soft">{describeOmissions(chart, result)}</span>
      </div>
      {chart.type === 'lines' ? (
        <LineChartView chart={chart} measure={measure} />
      ) : (
        <BarChartView chart={chart} measure={measure} />
      )}
    </div>
  )
}

function describeOmissions(chart: BarChart | LineChart, result: SqlResult): string {
  const charted = chart.type === 'bars' ? chart.bars.length : result.rows.length
  const notes: string[] = []
  if (charted < result.total) notes.push(`Only the ${shownPart(result)} ${formatExact(charted)} rows are charted.`)
  if (chart.type === 'lines' && chart.totalSeries > chart.series.length) {
    notes.push(`Showing the ${chart.series.length} largest of ${formatExact(chart.totalSeries)} series.`)
  }
  return notes.join(' ')
}

function LineChartView({ chart, measure }: { readonly chart: LineChart; readonly measure: string }): VNode {
  const { xs, series, timeColumn } = chart
  const from = xs[0]!
  const to = xs.at(-1)!
  const positions = xs.map((x) => positionBetween(x, from, to))
  const cursor = useChartCursor(positions)
  const shownIndex = cursor.index ?? xs.length - 1
  const formatX = timeColumn === null ? (row: number): string => `Row ${formatExact(row)}` : formatTimestamp
  const lines = series.map((line, index) => ({ ...line, kind: `series-${index}` }))
  return (
    <div role="group" aria-label="Chart. Use the arrow keys to read its values" tabIndex={0} {...cursor.handlers}>
      <figure>
        <Plot
          label={`${measure} from ${formatX(from)} to ${formatX(to)}`}
          lines={lines}
          positions={positions}
          height={200}
          minScale={0}
          format={formatTick}
          highlightedIndex={cursor.index}
        />
        <XAxis ticks={timeColumn === null ? integerTicks(from, to, formatExact) : timeTicks(from, to)} />
        <figcaption aria-live={cursor.index === null ? 'off' : 'polite'} aria-atomic="true">
          <span>
            {timeColumn} <b>{formatX(xs[shownIndex]!)}</b>
          </span>
          {lines.map(({ name, kind, values }) => (
            <span key={kind} class={`key ${kind}`}>
              {name} <b>{formatValue(values[shownIndex] ?? null)}</b>
            </span>
          ))}
        </figcaption>
      </figure>
    </div>
  )
}

function BarChartView({ chart: { bars }, measure }: { readonly chart: BarChart; readonly measure: string }): VNode {
  const { ticks, positionOf } = valueScale(
    bars.map(({ value }) => value),
    { intervals: 5, format: formatTick },
  )
  const zero = positionOf(0)
  return (
    <figure class="bars">
      <ul aria-label={`Bar chart of ${measure}`}>
        {bars.map(({ label, value }, index) => {
          const end = positionOf(value ?? 0)
          return (
            <li key={index}>
              <span title={label}>{label}</span>
              <b>{formatValue(value)}</b>
              <div style={{ '--zero': percent(zero) }}>
                <i style={{ left: percent(Math.min(zero, end)), width: percent(Math.abs(end - zero)) }} />
              </div>
            </li>
          )
        })}
      </ul>
      <XAxis ticks={ticks} />
    </figure>
  )
}
