/** Turns the events of a query into results that a page can draw. A fast query does not flood the browser. */
import { type Clock, Decimal, settledWithin, stringifyJson } from '@ottla/base'
import type { QueryEvent, ResultColumn, Row } from '@ottla/sql/client'
import type { SqlProgress, SqlResult } from '../sql-types.ts'

const MAX_ROWS = 1000
/** The number of rows retained for an unbounded stream. */
const MAX_STREAM_ROWS = 200
const MAX_COLUMNS = 100
const MAX_CELL_CHARS = 300
const SNAPSHOT_INTERVAL_MS = 250

export async function* streamProgress(
  events: AsyncGenerator<QueryEvent>,
  clock: Clock,
): AsyncGenerator<SqlProgress, void> {
  let declared: readonly ResultColumn[] = []
  let rows: readonly Row[] = []
  let state: Omit<SqlResult, 'columns' | 'rows'> = { total: 0, kind: 'whole', isTable: false, isCaughtUp: false }
  for await (const event of withSnapshots(events, clock)) {
    if (event === 'snapshot') {
      yield { result: { ...state, ...tableOf(rows, declared) } }
      continue
    }
    if (event.type === 'note') {
      yield { note: event.message }
      continue
    }
    if (event.type === 'columns') {
      declared = event.columns
      state = { ...state, kind: event.ends ? 'whole' : 'newest', isTable: event.kind === 'table' }
    } else if (event.type === 'caught up') {
      state = { ...state, isCaughtUp: true }
    } else if (event.type === 'table') {
      rows = event.rows
      state = { ...state, kind: event.part === 'latest' ? 'windows' : 'table', total: event.total }
    } else {
      state = { ...state, total: state.total + event.rows.length }
      if (state.kind === 'newest') rows = [...event.rows.toReversed(), ...rows].slice(0, MAX_STREAM_ROWS)
      else rows = [...rows, ...event.rows].slice(0, MAX_ROWS)
      if (state.kind === 'whole' && state.total > MAX_ROWS) {
        state = { ...state, kind: 'first' }
        break
      }
    }
  }
  yield { result: { ...state, isCaughtUp: true, ...tableOf(rows, declared) } }
}

/** Relays items immediately, and emits a `snapshot` marker shortly after the first of each burst. */
async function* withSnapshots<T>(items: AsyncGenerator<T>, clock: Clock): AsyncGenerator<T | 'snapshot'> {
  let dueAt = Infinity
  try {
    for (let next = items.next(); ;) {
      const restMs = dueAt - clock.monotonic()
      const isDue = restMs <= 0 || (restMs < Infinity && (await timesOut(next, restMs, clock)))
      if (isDue) {
        dueAt = Infinity
        yield 'snapshot'
      }
      const item = await next
      if (item.done === true) return
      dueAt = Math.min(dueAt, clock.monotonic() + SNAPSHOT_INTERVAL_MS)
      yield item.value
      next = items.next()
      // It may reject while a snapshot is being sent. The loop receives the error later.
      next.catch(() => {})
    }
  } finally {
    // This waits for a pending `next`, which only the signal of the query ends.
    items.return(undefined).catch(() => {})
  }
}

async function timesOut(work: Promise<unknown>, ms: number, clock: Clock): Promise<boolean> {
  let isPending = true
  await settledWithin(
    clock,
    ms,
    work.finally(() => (isPending = false)),
  )
  return isPending
}

/** With `*` over an undeclared topic, the rows can have more columns than `declared`. */
export function tableOf(
  rows: readonly Row[],
  declared: readonly ResultColumn[] = [],
): Pick<SqlResult, 'columns' | 'rows'> {
  const names = new Set([...declared.map(({ name }) => name), ...rows.flatMap((row) => Object.keys(row))])
  const shown = [...names].slice(0, MAX_COLUMNS)
  const values = rows.map((row) => shown.map((name) => (Object.hasOwn(row, name) ? (row[name] ?? null) : null)))
  const columns = shown.map((name, index) => ({
    name,
    isNumber:
      values.some((row) => row[index] !== null) && values.every((row) => row[index] === null || isNumber(row[index])),
    isKey: declared.some((column) => column.name === name && column.role === 'key'),
    time: declared.find((column) => column.name === name)?.time ?? null,
  }))
  return { columns, rows: values.map((row) => row.map(cellOf)) }
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal
}

function cellOf(value: unknown): string | null {
  if (value === null) return null
  const text = typeof value === 'string' ? value : stringifyJson(value)
  return text.length <= MAX_CELL_CHARS ? text : `${text.slice(0, MAX_CELL_CHARS)}…`
}
