/** Derives a chart from the columns of a query result. */
import type { SqlColumn, SqlResult } from '../../../src/sql-types.ts'
import { parseDateTimeInput } from '../../format.ts'

const MAX_BARS = 20
/** More colors would be hard to tell apart. */
const MAX_SERIES = 8
const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d[\d:.]*)(Z|[+-]\d\d:\d\d)?)?$/

export interface BarChart {
  readonly type: 'bars'
  readonly bars: readonly { readonly label: string; readonly value: number | null }[]
}

export interface LineChart {
  readonly type: 'lines'
  /** null if the x-axis counts rows. */
  readonly timeColumn: string | null
  /** Timestamps in ms or row numbers, in ascending order. */
  readonly xs: readonly number[]
  readonly series: readonly Series[]
  /** Includes the series that are not drawn. */
  readonly totalSeries: number
}

interface Series {
  readonly name: string
  /** One value for each of `xs`. */
  readonly values: readonly (number | null)[]
  readonly breaks: ReadonlySet<number>
}

interface TimeColumn extends SqlColumn {
  readonly times: readonly number[]
}

interface Point {
  readonly label: string
  readonly x: number
  readonly value: number | null
}

/** Which rows a truncated result shows. */
export function shownPart({ kind }: SqlResult): 'first' | 'latest' {
  return kind === 'newest' || kind === 'windows' ? 'latest' : 'first'
}

/** The columns that a chart can show. */
export function measuresOf({ columns }: SqlResult): string[] {
  return columns.filter(({ isNumber, isKey, time }) => isNumber && !isKey && time === null).map(({ name }) => name)
}

/** Uses lines for streams and for rows with a time, and bars otherwise. */
export function buildChart(result: SqlResult, measure: string): BarChart | LineChart {
  const { columns, rows, kind, isTable, total } = result
  const measureIndex = columns.findIndex(({ name }) => name === measure)
  // In a changelog, a deletion repeats the last values of its row.
  const deletedIndex = isTable && kind === 'newest' ? columns.findIndex(({ name }) => name === '_deleted') : -1
  const axis = findTimeColumn(result)
  const dimensions = columns.filter(
    ({ name, isNumber, isKey, time }, index) =>
      (isKey || !isNumber) && index !== deletedIndex && name !== axis?.name && time !== 'window',
  )
  const keys = dimensions.filter(({ isKey }) => isKey)
  const labelIndexes = (keys.length > 0 ? keys : dimensions).map((column) => columns.indexOf(column))
  if (labelIndexes.length === 0 && hasComputedKey(result, axis, measureIndex)) labelIndexes.push(0)
  const points = rows.map((row, index): Point => {
    const value = Number(row[measureIndex] ?? Number.NaN)
    return {
      label: labelIndexes.map((column) => row[column] ?? 'null').join(', '),
      x: axis?.times[index] ?? total - index,
      value: Number.isFinite(value) && row[deletedIndex] !== 'true' ? value : null,
    }
  })
  if (kind !== 'newest' && comparesGroups(result, axis, points)) {
    const bars = (kind === 'windows' ? points.slice(-MAX_BARS) : points.slice(0, MAX_BARS)).map(
      ({ label, value }, index) => ({
        label: labelIndexes.length === 0 ? `Row ${index + 1}` : label,
        value,
      }),
    )
    return { type: 'bars', bars }
  }
  if (kind === 'newest') points.reverse()
  const isWindowed = axis?.time === 'window'
  const isGrouped = isWindowed || axis?.isKey === true || (isTable && keys.length > 0)
  // Mostly unique labels, such as ids, identify rows rather than series.
  const hasSeries = labelIndexes.length > 0 && (isGrouped || (axis !== null && countLabels(points) <= rows.length / 2))
  const groups = Map.groupBy(
    points.filter(({ x }) => !Number.isNaN(x)).toSorted((a, b) => a.x - b.x),
    ({ label }) => (hasSeries ? label : measure),
  )
  return {
    type: 'lines',
    timeColumn: axis?.name ?? null,
    totalSeries: groups.size,
    ...alignSeries(largestGroups(groups), isWindowed),
  }
}

/** A number that is computed from a key, such as the start of a bucket, is not declared as one. */
function hasComputedKey({ isTable, rows }: SqlResult, axis: TimeColumn | null, measureIndex: number): boolean {
  return axis === null && isTable && rows.length > 1 && measureIndex > 0
}

function comparesGroups({ isTable, rows }: SqlResult, axis: TimeColumn | null, points: readonly Point[]): boolean {
  if (axis === null) return true
  // Rows of a table that share a label and a time differ in a key that is not selected, so no line can follow them.
  if (isTable && new Set(points.map(({ label, x }) => `${x} ${label}`)).size < points.length) return true
  const groupCount = countLabels(points)
  // Unique labels stand in for a key that the query does not select.
  const hasRowPerGroup = isTable && axis.time === 'record' && !axis.isKey && groupCount === rows.length
  return groupCount > 1 && (hasRowPerGroup || new Set(axis.times).size === 1)
}

function countLabels(points: readonly Point[]): number {
  return new Set(points.map(({ label }) => label)).size
}

/** Prefers a window bound. The time of a null cell is NaN. */
function findTimeColumn(result: SqlResult): TimeColumn | null {
  const { columns, rows } = result
  const isSummary = summarizesGroups(result)
  const candidates = columns.flatMap((column, position) => {
    // A value such as `max(_time)` describes a group, and is not an axis.
    if (isSummary && !column.isKey && column.time !== 'window') return []
    const times = rows.map((row) => parseTime(row[position] ?? null, column.isNumber && column.time !== null))
    const isTime = times.every((time, index) => !Number.isNaN(time) || rows[index]![position] === null)
    return isTime && times.some(Number.isFinite) ? [{ ...column, times }] : []
  })
  return candidates.find(({ time }) => time === 'window') ?? candidates[0] ?? null
}

/** True for a table with one row per key. Windows and changelogs repeat their keys. */
function summarizesGroups({ columns, rows, isTable }: SqlResult): boolean {
  if (!isTable || !columns.some(({ isKey }) => isKey)) return false
  const keys = rows.map((row) => JSON.stringify(row.filter((_, column) => columns[column]!.isKey)))
  return new Set(keys).size === rows.length
}

/** A date without an offset is read in the selected time zone, so that the axis shows it unchanged. */
function parseTime(cell: string | null, isEpochMs: boolean): number {
  if (cell === null) return Number.NaN
  if (isEpochMs) return new Date(Number(cell)).getTime()
  const [, date, clock = '00:00', offset] = DATE_TIME.exec(cell) ?? []
  if (date === undefined) return Number.NaN
  return offset === undefined ? parseDateTimeInput(`${date}T${clock}`) : Date.parse(`${date}T${clock}${offset}`)
}

type Group = readonly [name: string, points: readonly Point[]]

/** The result is sorted by name, so that live series keep their colors when they overtake each other. */
function largestGroups(groups: Iterable<Group>): Group[] {
  const magnitude = ([, points]: Group): number => points.reduce((sum, { value }) => sum + Math.abs(value ?? 0), 0)
  return [...groups]
    .sort((a, b) => magnitude(b) - magnitude(a))
    .slice(0, MAX_SERIES)
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
}

/** Puts all series on shared x values. Null values and empty windows interrupt a line. */
function alignSeries(groups: readonly Group[], isWindowed: boolean): Pick<LineChart, 'xs' | 'series'> {
  // A series can have several rows with the same timestamp, and each needs a slot.
  const slots = new Map<number, number>()
  for (const [, points] of groups) {
    for (const [x, { length }] of Map.groupBy(points, (point) => point.x)) {
      slots.set(x, Math.max(length, slots.get(x) ?? 0))
    }
  }
  const xs = [...slots].flatMap(([x, length]) => Array.from({ length }, () => x)).sort((a, b) => a - b)
  const maxDistance = isWindowed ? windowAdvance(xs) : Infinity
  const series = groups.map(([name, points]): Series => {
    const values = xs.map((): number | null => null)
    const breaks = new Set<number>()
    let slot = -1
    for (const [index, { x, value }] of points.entries()) {
      slot = xs.indexOf(x, slot + 1)
      values[slot] = value
      const previous = points[index - 1]
      if (previous !== undefined && (previous.value === null || x - previous.x > maxDistance)) breaks.add(slot)
    }
    return { name, values, breaks }
  })
  return { xs, series }
}

/** The distance between adjacent windows, or Infinity if it is irregular, as with sessions. */
function windowAdvance(starts: readonly number[]): number {
  const distances = starts
    .slice(1)
    .map((start, index) => start - starts[index]!)
    .filter((distance) => distance > 0)
  const shortest = Math.min(...distances)
  return distances.every((distance) => distance % shortest === 0) ? shortest : Infinity
}
