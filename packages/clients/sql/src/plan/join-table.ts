/** The table side of a join. */
import { type Serde, string } from '@ottla/client'
import { type KStream, type KTable, keyValueStore, type Processor } from '@ottla/streams'
import { typedJson } from '../functions/json.ts'
import type { Row } from './row.ts'

type KeyOf = (row: Row) => string

/** How far a stream may be out of order and still find replaced versions. Every update in this period takes space. */
const HISTORY_RETENTION_MS = 3_600_000

function storeOptions(
  name: string,
  isVersioned: boolean,
): { store: string } | { store: string; historyRetentionMs: number; revokesTombstones: true } {
  return {
    store: `${name}-table`,
    ...(isVersioned && { historyRetentionMs: HISTORY_RETENTION_MS, revokesTombstones: true }),
  }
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

/**
 * For `join table`: a row matches until a record with its key replaces or deletes it. Both sides pass through exactly
 * one repartition topic, because a second would delay the rows by a commit.
 */
export function currentRows(
  rows: KStream<string, Row>,
  keyOf: KeyOf,
  name: string,
  isVersioned = false,
): KTable<string, Row> {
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
  const applyChange = (_key: string, change: Change, all: readonly Change[]): Change[] => {
    // A keyless row is never removed, so older rows can be discarded.
    const others = change[1]?.id === null ? [] : all.filter(([id]) => id !== change[0])
    return change[1] === null ? others : [...others, change]
  }
  return rows
    .process(changes, { name: `${name}-changes`, stores: [store], key: string(), value: typedJson as Serde<Change> })
    .groupByKey({ name: `${name}-key` })
    .aggregate((): Change[] => [], applyChange, storeOptions(name, isVersioned))
    .mapValues((all) => (all.at(-1)?.[1] ?? null) as Row, { name: `${name}-newest` })
}
