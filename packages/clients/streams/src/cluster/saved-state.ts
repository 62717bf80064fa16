import type { Kafka, RecordMetadata } from '@ottla/client'
import type { LogPosition } from '@ottla/client/log-position'
import type { StateDir, StateTable, TableCheckpoint } from '@ottla/streams-state'
import { StreamsError } from '../errors.ts'
import type { Task } from '../runtime/task.ts'
import { changelogTopic, storedPart } from '../runtime/topic-names.ts'
import type { StoreBuilder } from '../state/store.ts'
import type { Topology } from '../topology/topology.ts'
import { taskId } from './member-info.ts'

/** Disk writes take milliseconds, so they are less frequent than commits. */
const MIN_SAVE_INTERVAL_MS = 1000
/** The changelog is already durable, so saving only shortens the replay after a crash. */
const MAX_SAVE_INTERVAL_MS = 30_000
/** A save can rewrite the whole database, so it waits for updates that amount to its size divided by this. */
const TARGET_WRITE_AMPLIFICATION = 8
/**
 * The wait after a save, as a multiple of its duration. Random keys rewrite much of a large table however few have
 * changed, so frequent saves would leave no time for processing.
 */
const SAVE_BACKOFF_FACTOR = 9
/** Brokers may remove tombstones after a day, so an older table could miss deletions. */
const MAX_CHECKPOINT_AGE_MS = 24 * 60 * 60 * 1000

type SavedTask = Pick<Task, 'partition' | 'tables'>

/** The next offset of a changelog, and a leader epoch in which it was valid. */
export type ChangelogPosition = Required<Pick<LogPosition, 'offset' | 'leaderEpoch'>>

interface Range {
  readonly partition: number
  readonly from: number
  readonly to: number
}

/** The persistent state of a thread's tasks, with its changelog checkpoints. */
export class SavedState {
  readonly #kafka: Kafka
  readonly #applicationId: string
  readonly #topology: Topology
  readonly #dir: StateDir
  /** The next offset of each changelog partition. null: not known, because the broker did not return it. */
  readonly #offsets = new Map<string, ChangelogPosition | null>()
  /** The store of each changelog. */
  readonly #stores = new Map<string, StoreBuilder>()
  /** The tables that are being restored. They share the write buffer. */
  readonly #restoring = new Set<StateTable>()
  #earliestSaveAt = 0
  #latestSaveAt = 0

  constructor(kafka: Kafka, applicationId: string, topology: Topology, dir: StateDir) {
    this.#kafka = kafka
    this.#applicationId = applicationId
    this.#topology = topology
    this.#dir = dir
  }

  open(store: StoreBuilder, partition: number): StateTable {
    const { name } = store
    // Drop any offset left by an earlier task, so that the table is not checkpointed before it is restored.
    this.#offsets.delete(`${this.#changelogOf(name)}/${partition}`)
    this.#stores.set(this.#changelogOf(name), store)
    return this.#dir.table(this.#tableOf(name, partition))
  }

  /** Returns the sum of the changelog offsets for each task of a sub-topology whose stores are all on disk. */
  offsetSums(subTopology: number, stores: readonly StoreBuilder[]): [id: string, sum: number][] {
    const changelogs = stores.map(({ name }) => this.#kafka.engine.metadata.topic(this.#changelogOf(name)))
    return (changelogs[0]?.partitions ?? []).flatMap((_, partition) => {
      const checkpoints = stores.map(({ name }) => this.#dir.checkpointOf(this.#tableOf(name, partition)))
      if (
        checkpoints.some((checkpoint, index) => checkpoint === null || checkpoint.topicId !== changelogs[index]?.id)
      ) {
        return []
      }
      return [[taskId(subTopology, partition), checkpoints.reduce((sum, checkpoint) => sum + checkpoint!.offset, 0)]]
    })
  }

  /** Returns the offset to restore from. A table whose checkpoint does not match the changelog is rebuilt. */
  async restoreOffset(table: StateTable, topic: string, { partition, from, to }: Range): Promise<number> {
    this.#restoring.add(table)
    await this.#dir.recover(table)
    const { checkpoint } = table
    const { clock } = this.#kafka.engine.world
    const { layout, restoreOnlyWrites } = this.#stores.get(topic)!
    const isSame = checkpoint !== null && checkpoint.topicId === this.#topicIdOf(topic) && checkpoint.layout === layout
    const isInRange = isSame && checkpoint.offset >= from && checkpoint.offset <= to
    if (isInRange && (checkpoint.offset === to || clock.now() - checkpoint.savedAt < MAX_CHECKPOINT_AGE_MS)) {
      const position = { partition, ...checkpoint }
      if ((await this.#kafka.admin().offsets.findTruncation(topic, position, { isObservedEpoch: true })) === null) {
        return checkpoint.offset
      }
    }
    if (restoreOnlyWrites) this.#dir.beginLoad(table)
    else table.clear()
    return from
  }

  /** The tables of this changelog partition are complete up to this offset. */
  restored(topic: string, partition: number, position: ChangelogPosition): void {
    this.#offsets.set(`${topic}/${partition}`, position)
  }

  /** Produce responses carry no leader epoch. A stale one from the metadata costs at most a needless restore. */
  #positionAt(topic: string, partition: number, offset: number): ChangelogPosition {
    return { offset, leaderEpoch: this.#kafka.engine.metadata.topic(topic)?.partitions[partition]?.leaderEpoch ?? -1 }
  }

  /** Call with each response of the producer. */
  stored(results: readonly RecordMetadata[]): void {
    // One send can span several changelog partitions. Only the last offset of each matters.
    for (const [index, { topic, partition, offset }] of results.entries()) {
      if (results[index + 1]?.partition === partition) continue
      const id = `${topic}/${partition}`
      if (this.#offsets.has(id)) {
        this.#offsets.set(id, offset === null ? null : this.#positionAt(topic, partition, offset + 1))
      }
    }
  }

  /** True if the changes of these tasks need too much memory. */
  isFull(tasks: readonly SavedTask[], share = 1): boolean {
    return sumOf(tasks, 'changedBytes') > this.#dir.maxChangedBytes * share
  }

  #isSaveDue(tasks: readonly SavedTask[], nowMs: number): boolean {
    if (this.isFull(tasks)) return true
    if (nowMs < this.#earliestSaveAt) return false
    return (
      nowMs >= this.#latestSaveAt || sumOf(tasks, 'updatedBytes') * TARGET_WRITE_AMPLIFICATION >= this.#dir.diskBytes
    )
  }

  /** Persists a restoring task's buffered changes if they exceed the memory limit. They are already committed. */
  async saveRestored(task: SavedTask): Promise<void> {
    const share = Math.min(1, task.tables.size / this.#restoring.size)
    if (this.isFull([task], share)) await this.#write([task])
  }

  /** Call after a successful restore, to make the tables readable. */
  async endRestore(task: SavedTask): Promise<void> {
    for (const checkpoint of this.#checkpointsOf([task])) {
      if (checkpoint.table.isLoading) await this.#dir.endLoad(checkpoint)
    }
    for (const table of task.tables.values()) this.#restoring.delete(table)
  }

  /** Call after a failed restore. */
  dropRestore({ tables }: SavedTask): void {
    for (const table of tables.values()) {
      this.#dir.dropLoad(table)
      this.#restoring.delete(table)
    }
  }

  /** Persists buffered changes after a commit. `isLast` is true if the tasks are being revoked. */
  async save(active: readonly Task[], standby: readonly Task[], isLast: boolean): Promise<void> {
    const { clock } = this.#kafka.engine.world
    const startMs = clock.monotonic()
    if (!isLast && !this.#isSaveDue([...active, ...standby], startMs)) return
    // Another process on this machine may own a standby's task and be ahead of it.
    const superseded = await this.#write([...active, ...standby])
    const endMs = clock.monotonic()
    this.#latestSaveAt = endMs + MAX_SAVE_INTERVAL_MS
    this.#earliestSaveAt = endMs + Math.max(MIN_SAVE_INTERVAL_MS, SAVE_BACKOFF_FACTOR * (endMs - startMs))
    if (active.some(({ tables }) => [...tables.values()].some((table) => superseded.includes(table)))) {
      throw new StreamsError(
        'STATE_CONFLICT',
        'cannot save the state: another application has written to this state directory: choose another `stateDir` or `applicationId`',
      )
    }
  }

  async #write(tasks: readonly SavedTask[]): Promise<StateTable[]> {
    const changed = this.#checkpointsOf(tasks).filter(({ table }) => table.hasChanges)
    // Otherwise changes without a known offset would trigger writes indefinitely.
    for (const { tables } of tasks) {
      for (const table of tables.values()) {
        table.changedBytes = 0
        table.updatedBytes = 0
      }
    }
    return await this.#dir.write(changed)
  }

  /** Returns the tables whose offsets are known. */
  #checkpointsOf(tasks: readonly SavedTask[]): TableCheckpoint[] {
    const savedAt = this.#kafka.engine.world.clock.now()
    return tasks.flatMap(({ tables, partition }) =>
      Array.from(tables).flatMap(([store, table]) => {
        const topic = this.#changelogOf(store)
        const position = this.#offsets.get(`${topic}/${partition}`) ?? null
        const { layout } = this.#stores.get(topic)!
        return position === null
          ? []
          : { table, checkpoint: { topicId: this.#topicIdOf(topic), ...position, savedAt, layout } }
      }),
    )
  }

  #changelogOf(store: string): string {
    return changelogTopic(this.#applicationId, this.#topology, store)
  }

  #tableOf(store: string, partition: number): string {
    return `${storedPart(this.#topology, 'store', store).storedName}/${partition}`
  }

  #topicIdOf(topic: string): string {
    return this.#kafka.engine.metadata.topic(topic)!.id
  }
}

function sumOf(tasks: readonly SavedTask[], size: 'changedBytes' | 'updatedBytes'): number {
  let bytes = 0
  for (const { tables } of tasks) {
    for (const table of tables.values()) bytes += table[size]
  }
  return bytes
}
