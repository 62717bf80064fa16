/** The table side of a join. */
import { partitionOfKey, string } from '@ottla/client'
import { type KStream, type KTable, keyValueStore, type Processor } from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { captureTimeAt } from './capture-time.ts'
import type { Context } from './context.ts'
import { originOf, type Update, withoutSuperseded } from './moved-keys.ts'
import type { KeyPartitioner } from './partitioning.ts'
import type { Row } from './row.ts'
import type { SourceSerdes } from './row-serdes.ts'
import { type Change, versionsByJoinKey, versionsByPrimaryKey, winsTie } from './table-versions.ts'

type KeyOf = (row: Row) => string

/** A source that is stored as a table. */
interface TableInput {
  readonly sourceIndex: number
  /** The prefix of its steps, stores and topics. */
  readonly name: string
  readonly keyOf: KeyOf
  /** True if versions are dated by their database transactions. */
  readonly usesCaptureTime?: boolean
  /** For a persistent lookup by primary key. Default: the hash of the topology key. */
  readonly partitioner?: KeyPartitioner | undefined
  /** For a lookup in a `select` without `emit`. Collects the join keys that several different rows have. */
  readonly ambiguousKeys?: Set<string> | undefined
}

/** How far a stream may be out of order and still find replaced versions. Every update in this period takes space. */
const HISTORY_RETENTION_MS = 3_600_000
const VERSIONED_STORE_OPTIONS = { historyRetentionMs: HISTORY_RETENTION_MS, revokesTombstones: true } as const
/** Each lookup visits all of these rows. */
const MAX_ROWS_PER_JOIN_KEY = 10_000

/** The table that a stream joins. Unless the source is a table, the join key serves as its primary key. */
export function lookupTable(input: TableInput, isOnKey: boolean, context: Context): KTable<string, Row> {
  const { sourceIndex, name, keyOf } = input
  const isTable = context.scope.sources[sourceIndex]!.kind === 'table'
  const { firstVersionTime, onProblem } = context
  const isVersioned = firstVersionTime !== undefined
  // In a transient query, `SupersededRecords` covers neither old versions nor undeclared topics.
  const tracksMovedKeys = isVersioned || (context.isBatch === true && !isTable) || context.tracksMovedKeys
  if (isOnKey || !isTable) {
    const read = (index: number): KStream<string, Row> => collectingAmbiguousKeys(context.read(index), input)
    return newestRows(input, { ...context, tracksMovedKeys, ...(!isOnKey && { read }) }, isVersioned)
  }
  const rows = context.read(sourceIndex)
  const serdes = context.serdesOf(sourceIndex)
  if (!tracksMovedKeys) return currentRows(changesByJoinKey(rows, keyOf, name), input, serdes)
  const byId = rows
    .selectKey((_key, row) => row.id ?? `→${row.partition}`, { name: `${name}-id` })
    .repartition({ name: `${name}-id`, key: string(), value: serdes.row })
  if (isVersioned) return indexedRows(versionsByJoinKey(byId, keyOf, name, onProblem), input, serdes)
  const describe = (row: Row): Update => (row.id === null ? { origin: null, isDeletion: false } : updateOf(row))
  return currentRows(changesByJoinKey(withoutSuperseded(byId, describe, name, onProblem), keyOf, name), input, serdes)
}

/** Records with the same key are versions of one row. Those without a key are all different rows. */
function collectingAmbiguousKeys(
  rows: KStream<string, Row>,
  { name, keyOf, ambiguousKeys }: TableInput,
): KStream<string, Row> {
  if (ambiguousKeys === undefined) return rows
  const store = keyValueStore(`${name}-ids`, { key: string(), value: string() })
  const collect: Processor<string, Row, string, Row> = (context) => {
    const ids = context.getStateStore(store)
    return (record) => {
      const { value: row } = record
      const key = row.value === null ? null : keyOf(row)
      if (key !== null) {
        const id = row.id ?? `→${row.partition}/${row.offset}`
        const known = ids.get(key) ?? null
        if (known === null) ids.put(key, id)
        else if (known !== id) ambiguousKeys.add(key)
      }
      context.forward(record)
    }
  }
  return rows.processValues(collect, { name: `${name}-ids`, stores: [store] })
}

function updateOf(row: Row): Update {
  return { origin: originOf(row), isDeletion: row.value === null }
}

/** A tombstone has no columns, so it deletes a row only if the join is on the key. */
export function newestRows(
  { sourceIndex, name, keyOf, usesCaptureTime = false, partitioner }: TableInput,
  { read, serdesOf, tracksMovedKeys, onProblem, ignoredUpdates }: Context,
  isVersioned = false,
): KTable<string, Row> {
  const rows = read(sourceIndex)
  const isUnchanged = ignoredUpdates?.isPruned === true ? ignoredUpdates.ofRow(sourceIndex) : undefined
  const options = { name: `${name}-table`, store: `${name}-table`, value: serdesOf(sourceIndex).row, isUnchanged }
  const orTombstone = (row: Row): Row => (row.value === null ? null : row) as Row
  if (!tracksMovedKeys) {
    return rows
      .map((_key, row): [string, Row] => [keyOf(row), orTombstone(row)], { name: `${name}-key` })
      .toTable(options)
  }
  const byKey = rows
    .selectKey((_key, row) => keyOf(row), { name: `${name}-key` })
    .repartition({
      name: options.name,
      value: options.value,
      ...(partitioner && { partitioner: (key, _row, count) => partitioner(key, count) }),
    })
  const updates = isVersioned
    ? versionsByPrimaryKey(byKey, name, onProblem)
    : withoutSuperseded(byKey, updateOf, name, onProblem)
  // Only the versioned store can hold the fraction of a capture time, so this follows the repartitioning.
  const toVersion: Processor<string, Row, string, Row> =
    (context) =>
    ({ key, value: row, timestamp }) => {
      const captureTime = isVersioned && usesCaptureTime ? captureTimeAt(row, timestamp) : undefined
      context.forward({ key, value: orTombstone(row), timestamp: captureTime ?? timestamp })
    }
  return updates
    .processValues(toVersion, { name: `${name}-row` })
    .toTable({ ...options, ...(isVersioned && { ...VERSIONED_STORE_OPTIONS, winsTie }) })
}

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
  })
}

/** Only keyless rows of different partitions share an index entry. They rank like the rows of separate entries. */
const winsIndexTie = (row: Row, stored: Row): boolean => row.partition >= stored.partition

/** For a temporal join on a column other than the primary key. */
function indexedRows(
  changes: KStream<string, Change>,
  { name, usesCaptureTime = false }: TableInput,
  serdes: SourceSerdes,
): KTable<string, Row> {
  // JSON contains no line break.
  const separator = '\n'
  const index = {
    separator,
    compare: (left: Row, right: Row) => left.partition - right.partition || left.offset - right.offset,
    onVisit: (count: number): void => {
      if (count > MAX_ROWS_PER_JOIN_KEY) {
        throw new SqlError(
          `join limit exceeded: more than ${MAX_ROWS_PER_JOIN_KEY} rows of the table have had the same join key. Join a table whose primary key is the join key`,
        )
      }
    },
  }
  // Rows without a primary key share one history, because none of them is ever removed.
  const entryKey = (key: string, [id, row]: Change): string =>
    key + separator + JSON.stringify(row?.id === null ? null : id)
  const toVersion: Processor<string, Change, string, Row> =
    (context) =>
    ({ key, timestamp, value: change }) => {
      const [, row = null, captureTime = timestamp] = (change as Change | null) ?? []
      context.forward({ key, value: row as Row, timestamp: usesCaptureTime ? captureTime : timestamp })
    }
  const partitioner = (key: string, _change: Change, count: number): number =>
    partitionOfKey(Buffer.from(key.slice(0, key.lastIndexOf(separator))), count)
  return changes
    .selectKey(entryKey, { name: `${name}-entry` })
    .repartition({ name: `${name}-key`, value: serdes.change, partitioner })
    .processValues(toVersion, { name: `${name}-row`, value: serdes.row })
    .toTable({
      name: `${name}-table`,
      store: `${name}-table`,
      ...VERSIONED_STORE_OPTIONS,
      index,
      winsTie: winsIndexTie,
    })
}

/** For a join with the current rows on a column other than the primary key. */
function currentRows(
  changes: KStream<string, Change>,
  { name, ambiguousKeys }: TableInput,
  serdes: SourceSerdes,
): KTable<string, Row> {
  const applyChange = (key: string, change: Change, all: readonly Change[]): Change[] => {
    // A keyless row is never removed, so older rows can be discarded.
    const others = change[1]?.id === null ? [] : all.filter(([id]) => id !== change[0])
    const rows = change[1] === null ? others : [...others, change]
    ambiguousKeys?.[rows.length > 1 ? 'add' : 'delete'](key)
    return rows
  }
  return changes
    .groupByKey({ name: `${name}-key`, value: serdes.change })
    .aggregate((): Change[] => [], applyChange, { store: `${name}-table` })
    .mapValues((all) => (all.at(-1)?.[1] ?? null) as Row, { name: `${name}-newest` })
}
