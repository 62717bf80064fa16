/** Snapshot logic shared by all databases. */
import { ConfigError } from '../../../errors.ts'
import type { CaptureConfig } from '../config.ts'
import type { CapturedTable, TextRow } from '../envelope.ts'

/** The behaviour that `snapshot.mode` selects. */
export interface SnapshotPlan {
  /** Whether a stored offset is ignored. */
  readonly isRepeated: boolean
  /** Whether the connector reads the tables if it has no offset. */
  readonly readsRows: boolean
  /** Whether it reads the tables again if the log is lost. */
  readonly recovers: boolean
  readonly followsLog: boolean
}

export function snapshotPlan(config: CaptureConfig): SnapshotPlan {
  const mode = config['snapshot.mode']
  if (mode === 'configuration_based') {
    const readsRows = config['snapshot.mode.configuration.based.snapshot.data']
    return {
      isRepeated: readsRows,
      readsRows,
      recovers: config['snapshot.mode.configuration.based.snapshot.on.data.error'],
      followsLog: config['snapshot.mode.configuration.based.start.stream'],
    }
  }
  return {
    isRepeated: mode === 'always',
    readsRows: ['initial', 'always', 'initial_only', 'when_needed'].includes(mode),
    recovers: mode === 'when_needed' || config['ottla.table.mode'],
    followsLog: mode !== 'initial_only',
  }
}

/**
 * Returns a function that reorders the `selected` columns of a custom query into table order. Missing ones are NULL.
 */
export function columnReorderer({ layout }: CapturedTable, selected: readonly string[]): (row: TextRow) => TextRow {
  const missing = layout.keys.find((key) => !selected.includes(key))
  if (missing !== undefined) {
    throw new ConfigError(`the query for the snapshot of ${layout.name.join('.')} must select key column ${missing}`)
  }
  const indexes = layout.columns.map((column) => (column === null ? -1 : selected.indexOf(column.name)))
  return (row) => indexes.map((columnIndex) => row[columnIndex] ?? null)
}

interface Row {
  readonly table: object
}

/** Tags each row with Debezium's snapshot marker. Rows of one table must share the same `table` object. */
export async function* withSnapshotMarkers<R extends Row>(
  pages: AsyncIterable<readonly R[]>,
): AsyncIterable<readonly { readonly row: R; readonly mark: string }[]> {
  let earlier: R | null = null
  // Only the next row shows whether this one is the last.
  let buffered: R | null = null
  for await (const page of pages) {
    const done: { row: R; mark: string }[] = []
    for (const next of page) {
      if (buffered !== null) done.push({ row: buffered, mark: snapshotMarker(earlier, buffered, next) })
      earlier = buffered
      buffered = next
    }
    yield done
  }
  if (buffered !== null) yield [{ row: buffered, mark: 'last' }]
}

function snapshotMarker(earlier: Row | null, row: Row, next: Row): string {
  if (earlier === null) return 'first'
  if (next.table !== row.table) return 'last_in_data_collection'
  return earlier.table === row.table ? 'true' : 'first_in_data_collection'
}
