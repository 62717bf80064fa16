import { expect, it } from 'vitest'
import type { SqlColumn, SqlResult } from '../../../src/sql-types.ts'
import { type BarChart, buildChart, type LineChart, measuresOf } from './chart.ts'

type Row = (string | number | null)[]

const TIME_KINDS: Record<string, SqlColumn['time']> = { WINDOWSTART: 'window', ROWTIME: 'record' }

/** The columns are the keys, followed by the measure `n`. */
function result(keys: string[], ...rows: Row[]): SqlResult {
  const columns = [...keys, 'n'].map((name, index) => ({
    name,
    isNumber: typeof rows[0]![index] === 'number',
    isKey: name !== 'n',
    time: TIME_KINDS[name] ?? null,
  }))
  const cells = rows.map((row) => row.map((cell) => (cell === null ? null : String(cell))))
  return { columns, rows: cells, total: rows.length, kind: 'table', isTable: true, isCaughtUp: true }
}

function withValueColumn(rows: SqlResult, name: string): SqlResult {
  return { ...rows, columns: rows.columns.map((one) => (one.name === name ? { ...one, isKey: false } : one)) }
}

it('draws groups as bars, even if their key is a number', () => {
  const groups = result(['id'], [7, -2], [8, null])
  expect(measuresOf(groups)).toEqual(['n'])
  expect(buildChart(groups, 'n')).toEqual({
    type: 'bars',
    bars: [
      { label: '7', value: -2 },
      { label: '8', value: null },
    ],
  })
})

it('sorts windows by time, and interrupts the line at empty windows and nulls', () => {
  expect(buildChart(result(['WINDOWSTART'], [40, 3], [0, 1], [10, 2], [50, null], [60, 4]), 'n')).toMatchObject({
    xs: [0, 10, 40, 50, 60],
    series: [{ name: 'n', values: [1, 2, 3, null, 4], breaks: new Set([2, 4]) }],
  })
})

it('draws the eight series with the largest magnitude', () => {
  const rows = Array.from({ length: 24 }, (_, index): Row => [index % 2, index >> 1, -index])
  const { series, totalSeries } = buildChart(result(['WINDOWSTART', 'id'], ...rows), 'n') as LineChart
  expect([series.map(({ name }) => name).join(' '), totalSeries]).toEqual(['4 5 6 7 8 9 10 11', 12])
  expect(series[0]!.values).toEqual([-8, -9])
})

it('keeps rows that share a timestamp, and does not mistake ids for series', () => {
  const rows = result(['ROWTIME', 'id'], [9, 'c', 3], [null, 'd', 4], [5, 'b', 2], [5, 'a', 1])
  const stream = { ...withValueColumn(rows, 'ROWTIME'), kind: 'newest', isTable: false } as const
  expect(buildChart(stream, 'n')).toMatchObject({ xs: [5, 5, 9], series: [{ values: [1, 2, 3] }] })
})

it('numbers the rows of a stream', () => {
  const stream = { ...result([], [3], [2]), kind: 'newest', isTable: false, total: 500 } as const
  expect(buildChart(stream, 'n')).toMatchObject({ timeColumn: null, xs: [499, 500], series: [{ values: [2, 3] }] })
})

it.each([
  ['a single window', result(['WINDOWSTART', 'id'], [0, 'a', 1], [0, 'b', 2])],
  ['timestamps beyond the range of Date', result(['WINDOWSTART'], [1e18, 1], [2e18, 2])],
  ['text that only begins with a date', result(['file'], ['2001-01-01.csv', 1], ['2001-01-02.csv', 2])],
])('uses bars for %s', (_, rows) => {
  expect(buildChart(rows, 'n').type).toBe('bars')
})

const DAYS = ['2001-01-01', '2001-01-02'] as const
const sparse = result(['day', 'region'], [DAYS[0], 'EU', 1], [DAYS[0], 'US', 50], [DAYS[1], 'EU', 2])

it.each([
  ['a date in "group by"', { ...sparse, kind: 'whole' } as const],
  ['a formatted window bound', withValueColumn(sparse, 'day')],
])('draws a line per group for %s', (_, rows) => {
  expect(buildChart(rows, 'n')).toMatchObject({
    series: [
      { name: 'EU', values: [1, 2] },
      { name: 'US', values: [50, null] },
    ],
  })
})

it.each(['table', 'whole'] as const)('does not connect groups by their latest time in a %s result', (kind) => {
  const groups = withValueColumn(result(['region', 'latest'], ['EU', DAYS[0], 1], ['US', DAYS[1], 50]), 'latest')
  expect(buildChart({ ...groups, kind }, 'n')).toMatchObject({ bars: [{ label: 'EU' }, { label: 'US' }] })
})

it('does not connect groups by their latest time if their key is not selected', () => {
  const groups = result(['name', 'ROWTIME'], ['EU', 10, 1], ['US', 20, 50])
  const withoutKey = withValueColumn(withValueColumn(groups, 'name'), 'ROWTIME')
  expect(buildChart(withoutKey, 'n')).toMatchObject({ bars: [{ label: 'EU' }, { label: 'US' }] })
})

it('interrupts the line of a changelog where its row is deleted', () => {
  const changes = result(['id', '_deleted'], ['a', null, 1], ['a', 'true', 3], ['a', null, 3])
  expect(buildChart({ ...withValueColumn(changes, '_deleted'), kind: 'newest' }, 'n')).toMatchObject({
    series: [{ name: 'a', values: [3, null, 1], breaks: new Set([2]) }],
  })
})

it('does not connect the groups of a window if their key is not selected', () => {
  const { bars } = buildChart(result(['WINDOWSTART'], [0, 1], [0, 50], [10, 2], [10, 60]), 'n') as BarChart
  expect(bars.map(({ value }) => value)).toEqual([1, 50, 2, 60])
})
