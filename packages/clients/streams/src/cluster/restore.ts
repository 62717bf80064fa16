import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { RawRecord } from '../record.ts'
import type { StreamsMetrics, Task } from '../runtime/task.ts'
import { changelogTopic } from '../runtime/topic-names.ts'
import type { Topology } from '../topology/topology.ts'
import { EVENT_TIME_HEADER, readTimeHeader } from '../watermarks/headers.ts'
import type { ChangelogPosition, SavedState } from './saved-state.ts'

const FETCH_BYTES = 8 * 1024 * 1024
/** All tasks restore concurrently, and each holds one decoded batch on the heap. */
const MAX_BATCH_RECORDS = 1000

export interface RestoreOptions {
  readonly kafka: Kafka
  readonly applicationId: string
  readonly topology: Topology
  readonly isolationLevel: 'read_committed' | 'read_uncommitted'
  /** null: the state is only in memory. */
  readonly saved: SavedState | null
  readonly metrics: StreamsMetrics
  /** Abandons the restore, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal
}

type RestoredTask = Pick<Task, 'partition' | 'stores' | 'tables' | 'codecs'>

/**
 * Restores a task's stores from disk and then from their changelogs. `restoredOffsets` holds the offsets already
 * restored. Returns the next offsets.
 */
export async function restore(
  task: RestoredTask,
  options: RestoreOptions,
  restoredOffsets: ReadonlyMap<string, ChangelogPosition> | null = null,
): Promise<Map<string, ChangelogPosition>> {
  const { kafka, applicationId, topology, isolationLevel, saved, signal } = options
  const { partition, stores, tables } = task
  if (stores.size === 0) return new Map()
  const names = [...stores.keys()]
  const partitions = names.map((name) => ({ topic: changelogTopic(applicationId, topology, name), partition }))
  const { offsets } = kafka.admin()
  // A commit returns before all partitions have its marker, so the last changes may still be invisible, and reading
  // must wait for them.
  const [starts, ends] = await Promise.all([
    offsets.list(partitions, 'start'),
    offsets.listEnds(partitions, { isolation: 'uncommitted' }),
  ])
  const ranges = []
  for (const [index, { topic, offset: to, leaderEpoch }] of ends.entries()) {
    const start = starts[index]!.offset
    const known = restoredOffsets?.get(topic)
    if (known !== undefined) {
      const observedEpoch = known.offset < start ? leaderEpoch : known.leaderEpoch
      ranges.push({ topic, partition, from: Math.max(start, known.offset), to, observedEpoch })
      continue
    }
    const table = tables.get(names[index]!)
    ranges.push({
      topic,
      partition,
      from: table === undefined ? start : await saved!.restoreOffset(table, topic, { partition, from: start, to }),
      to,
      observedEpoch: leaderEpoch,
    })
  }
  // Exclude trailing transaction markers, so that standby offsets are comparable with those of the active task.
  const next = new Map(
    ranges.map(({ topic, from, observedEpoch }) => [topic, { offset: from, leaderEpoch: observedEpoch }]),
  )
  for (const [topic, position] of next) saved?.restored(topic, partition, position)
  try {
    await readRanges(kafka, ranges, changelogApplier(task, options, next), {
      isolationLevel,
      maxPartitionFetchBytes: FETCH_BYTES,
      maxBatchRecords: MAX_BATCH_RECORDS,
      ...(signal && { signal }),
    })
    signal?.throwIfAborted()
    await saved?.endRestore(task)
  } catch (error) {
    saved?.dropRestore(task)
    throw error
  }
  return next
}

/** Applies all new records of the changelogs until `signal`. Keeps `offsets` up to date. */
export async function followChangelogs(
  task: RestoredTask,
  options: RestoreOptions,
  offsets: Map<string, ChangelogPosition>,
  signal: AbortSignal,
): Promise<void> {
  const { partition } = task
  const ranges = Array.from(offsets, ([topic, { offset, leaderEpoch }]) => ({
    topic,
    partition,
    from: offset,
    to: null,
    observedEpoch: leaderEpoch,
  }))
  await readRanges(options.kafka, ranges, changelogApplier(task, options, offsets), {
    isolationLevel: options.isolationLevel,
    signal,
    requiresSameLog: true,
    backsOffWhenIdle: true,
    maxBatchRecords: MAX_BATCH_RECORDS,
  })
}

/** Keeps `offsets` up to date. */
function changelogApplier(
  task: RestoredTask,
  { applicationId, topology, metrics, saved }: RestoreOptions,
  offsets: Map<string, ChangelogPosition>,
): (records: readonly ConsumerRecord[]) => Promise<null> {
  const byTopic = new Map(
    Array.from(task.stores, ([name, store]) => [changelogTopic(applicationId, topology, name), store]),
  )
  return async (records) => {
    const { topic, offset, leaderEpoch } = records.at(-1)!
    const store = byTopic.get(topic)!
    try {
      for (const record of records) store.restore(withEventTime(record))
    } catch (cause) {
      throw new StreamsError(
        'RESTORE_FAILED',
        `the records of changelog "${topic}" do not match their store. An earlier version of the application probably used another kind of store with this name. To recompute the state, run \`ottla streams rebuild ${applicationId}\``,
        { cause },
      )
    }
    await task.codecs.prepareFor(
      topic,
      records,
      (entry) => store.serializedIn?.(entry) ?? { key: entry.key, values: [entry.value] },
    )
    metrics.restoredRecords += records.length
    const position = { offset: offset + 1, leaderEpoch }
    offsets.set(topic, position)
    saved?.restored(topic, task.partition, position)
    await saved?.saveRestored(task)
    return null
  }
}

function withEventTime(record: ConsumerRecord): RawRecord {
  const timestamp = readTimeHeader(record.headers, EVENT_TIME_HEADER)
  return timestamp === undefined ? record : { key: record.key, value: record.value, headers: record.headers, timestamp }
}
