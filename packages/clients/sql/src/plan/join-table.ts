/** The table side of a join. */
import { partitionOfKey, type Serde, string } from '@ottla/client'
import { type KStream, type KTable, keyValueStore, type Processor } from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { typedJson } from '../functions/json.ts'
import type { Context } from './context.ts'
import type { Row } from './row.ts'

type KeyOf = (row: Row) => string

/** How far a stream may be out of order and still find replaced versions. Every update in this period takes space. */
const HISTORY_RETENTION_MS = 3_600_000
const VERSIONED = { historyRetentionMs: HISTORY_RETENTION_MS, revokesTombstones: true } as const
/** Each lookup visits all of these rows. */
const MAX_ROWS_PER_JOIN_KEY = 10_000

function storeOptions(
  name: string,
  isVersioned: boolean,
): { store: string } | { store: string; historyRetentionMs: number; revokesTombstones: true } {
  return {
    store: `${name}-table`,
    ...(isVersioned && VERSIONED),
  }
}

/** The table that a stream joins. `isSecondaryKey` is true if its rows have a primary key other than the join key. */
export function lookupTable(
  rows: KStream<string, Row>,
  keyOf: KeyOf,
  name: string,
  isSecondaryKey: boolean,
  { firstVersionTime, dialect }: Context,
): KTable<string, Row> {
  const isVersioned = firstVersionTime !== undefined
  if (!isSecondaryKey) return newestRows(rows, keyOf, name, isVersioned)
  return isVersioned && dialect >= 3 ? indexedRows(rows, keyOf, name) : currentRows(rows, keyOf, name, isVersioned)
}

/** A tombstone has no columns, so it deletes a row only if the join is on the key. */
export function newestRows(
  rows: KStream<string, Row>,
  keyOf: KeyOf,
  name: string,
  isVersioned = false,
): KTable<string, Row> {
  return rows
    .map((_key, row): [string, Row] => [keyOf(row), (row.value === null ? null : row) as Row], { name: `${name}-key` })
    .toTable({ name: `${name}-table`, ...storeOptions(name, isVersioned) })
}

/** A row added to those with a given join key, or null if it was removed. */
type Change = readonly [id: string, row: Row | null]

/** The changes of a table by join key. A row matches until a record with its primary key replaces or deletes it. */
function changesByJoinKey(rows: KStream<string, Row>, keyOf: KeyOf, name: string): KStream<string, Change> {
  const store = keyValueStore(`${name}-keys`, { key: string(), value: string() })
  const changes: Processor<string, Row, string, Change> = (context) => {
    const keys = context.getStateStore(store)
    return ({ value: row }) => {
      // Nothing replaces a record without a key.
      const id = row.id ?? `→${row.partition}/${row.offset}`
      const old = keys.get(id) ?? null
      const key = row.value === null ? null : keyOf(row)
      if (old !== null && old !== key) context.forward({ key: old, value: [id, null] })
      if (key !== null) context.forward({ key, value: [id, row] })
      if (key === null) keys.delete(id)
      else if (row.id !== null && old !== key) keys.put(id, key)
    }
  }
  return rows.process(changes, {
    name: `${name}-changes`,
    stores: [store],
    key: string(),
    value: typedJson as Serde<Change>,
  })
}

/** For a temporal join on a column other than the primary key. */
function indexedRows(rows: KStream<string, Row>, keyOf: KeyOf, name: string): KTable<string, Row> {
  // JSON contains no line break.
  const separator = '\n'
  const index = {
    separator,
    compare: (one: Row, other: Row) => one.partition - other.partition || one.offset - other.offset,
    onVisit: (count: number): void => {
      if (count > MAX_ROWS_PER_JOIN_KEY)
        throw new SqlError(
          `more than ${MAX_ROWS_PER_JOIN_KEY} rows of the table have had the same join key. Join a table that has it as its primary key`,
        )
    },
  }
  // Rows without a primary key share one history, because none of them is ever removed.
  const toEntry = (key: string, [id, row]: Change): [string, Row] => [
    key + separator + JSON.stringify(row === null ? id : row.id),
    row as Row,
  ]
  const partitioner = (key: string, _row: Row, count: number): number =>
    partitionOfKey(Buffer.from(key.slice(0, key.lastIndexOf(separator))), count)
  return changesByJoinKey(rows, keyOf, name)
    .map(toEntry, { name: `${name}-entry` })
    .repartition({ name: `${name}-key`, partitioner })
    .toTable({ name: `${name}-table`, store: `${name}-table`, ...VERSIONED, index })
}

/** For a join with the current rows on a column other than the primary key. Versioned only before dialect 3. */
function currentRows(rows: KStream<string, Row>, keyOf: KeyOf, name: string, isVersioned = false): KTable<string, Row> {
  const applyChange = (_key: string, change: Change, all: readonly Change[]): Change[] => {
    // A keyless row is never removed, so older rows can be discarded.
    const others = change[1]?.id === null ? [] : all.filter(([id]) => id !== change[0])
    return change[1] === null ? others : [...others, change]
  }
  return changesByJoinKey(rows, keyOf, name)
    .groupByKey({ name: `${name}-key` })
    .aggregate((): Change[] => [], applyChange, storeOptions(name, isVersioned))
    .mapValues((all) => (all.at(-1)?.[1] ?? null) as Row, { name: `${name}-newest` })
}
