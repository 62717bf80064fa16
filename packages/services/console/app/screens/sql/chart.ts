/** Selects the chart type for a query result. */
import type { SqlResult } from '../../../src/sql-types.ts'

const BARS = 12
const TIME = /^\d{4}-\d\d-\d\d/
const WINDOW_BOUND = /^window_?(start|end)$/i

interface Chart {
  /** A line goes from the oldest to the newest point. Otherwise each point is a bar. */
  readonly isLine: boolean
  readonly points: readonly { readonly label: string; readonly value: number | null }[]
}

/** The columns that a chart can show. */
export function measuresOf({ columns }: SqlResult): string[] {
  return columns
    .filter(({ name, isNumber, isKey }) => isNumber && !isKey && !WINDOW_BOUND.test(name))
    .map(({ name }) => name)
}

/** Uses a line chart for streams and for rows keyed only by time, and a bar chart otherwise. */
export function chartOf(result: SqlResult, measure: string): Chart {
  const { columns, rows, kind } = result
  const measures = measuresOf(result)
  const at = columns.findIndex(({ name }) => name === measure)
  const labels = columns.flatMap(({ name }, column) =>
    measures.includes(name) || /^window_?end$/i.test(name) ? [] : column,
  )
  const cellOf = (row: SqlResult['rows'][number], column: number): string => {
    const { name, isNumber } = columns[column]!
    const cell = row[column] ?? 'null'
    return isNumber && WINDOW_BOUND.test(name) ? new Date(Number(cell)).toISOString() : cell
  }
  const points = rows.map((row, number) => ({
    label: labels.length === 0 ? `row ${number + 1}` : labels.map((column) => cellOf(row, column)).join(', '),
    value: row[at] === null || !Number.isFinite(Number(row[at])) ? null : Number(row[at]),
  }))
  if (kind === 'newest') {
    const line = points
      .toReversed()
      .map(({ value }, number) => ({ label: number === 0 ? 'older rows' : 'newest row', value }))
    return { isLine: true, points: line }
  }
  const isByTime = labels.length === 1 && points.every(({ label }) => TIME.test(label))
  if (!isByTime) return { isLine: false, points: points.slice(0, BARS) }
  return { isLine: true, points: withGaps(points.toSorted((a, b) => (a.label < b.label ? -1 : 1))) }
}

/** Empty windows have no row. Inserting gaps for them keeps the time axis linear. */
function withGaps(points: Chart['points']): Chart['points'] {
  const times = points.map(({ label }) => Date.parse(label))
  const span = times.at(-1)! - times[0]!
  const step = Math.max(span / 2000, Math.min(...times.slice(1).map((time, at) => time - times[at]! || Infinity)))
  if (!(span > 0 && Number.isFinite(step))) return points
  const slots: Chart['points'][number][] = Array.from({ length: Math.round(span / step) + 1 }, () => ({
    label: '',
    value: null,
  }))
  for (const [at, point] of points.entries()) slots[Math.round((times[at]! - times[0]!) / step)] = point
  return slots
}
