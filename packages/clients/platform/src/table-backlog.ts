/** Tells whether compaction may have removed a table's tombstones before a consumer group has read them. */
import type { Clock } from '@ottla/base'
import { type ConsumerRecord, type Kafka, KafkaError, type OffsetRange, readRanges } from '@ottla/client'

/** The group has read everything that the topic had at this time. */
export type BacklogCheckpoint = {
  readonly topicId: string
  readonly atMs: number
  readonly endOffsets: readonly number[]
  /** If a replay began at this time instead: where the topic ended. It needs none of the earlier tombstones. */
  readonly replayEndOffsets?: readonly number[]
  /** The topic's `delete.retention.ms` at this time, unless it was not compacted. */
  readonly retentionMs?: number
}

interface TableBacklogOptions {
  readonly kafka: Kafka
  readonly groupId: string
  readonly topic: string
  readonly clock: Clock
  /** Set it if the reader notices by itself that retention has deleted records. */
  readonly ignoresUncompacted?: boolean
  /** Set it if the reader keeps its state and offsets when a restore or a failover changes the topic's id. */
  readonly followsRestores?: boolean
  readonly signal: () => AbortSignal | undefined
  readonly load: () => BacklogCheckpoint | null
  readonly store: (checkpoint: BacklogCheckpoint) => Promise<void>
}

/** A running reader is always a few commits behind its checkpoint, which a very short retention must not interrupt. */
export const MIN_BACKLOG_MS = 3_600_000
const CHECKPOINT_INTERVAL_MS = 60_000
/** Kafka's default, for an account that may not describe the topic's configs. */
const DEFAULT_DELETE_RETENTION_MS = 86_400_000

export class TableBacklog {
  readonly #options: TableBacklogOptions
  readonly #kafka: Kafka
  /** Is stored once the group has reached it. */
  #next: BacklogCheckpoint | null = null
  #nextUpdateAtMs = 0

  constructor(options: TableBacklogOptions) {
    this.#options = options
    this.#kafka = options.kafka
  }

  /** A replay sees a row only if its tombstone still has the whole retention time left. */
  async restart(topicId: string): Promise<void> {
    const startOffsets = byPartition(await this.#ranges()).map(({ from }) => from)
    const current = await this.#current(topicId)
    await this.#options.store({ ...current, endOffsets: startOffsets, replayEndOffsets: current.endOffsets })
  }

  get isDue(): boolean {
    return this.#options.clock.monotonic() >= this.#nextUpdateAtMs
  }

  async update(topicId: string): Promise<void> {
    const { clock, load, store } = this.#options
    const isFirst = this.#next === null
    this.#next ??= await this.#current(topicId)
    if (await this.#hasReached(this.#next)) {
      // Another member of the group may have stored a later one.
      if (this.#next.atMs >= (load()?.atMs ?? 0)) await store(this.#next)
      if (!isFirst) this.#next = await this.#current(topicId)
    }
    this.#nextUpdateAtMs = clock.monotonic() + CHECKPOINT_INTERVAL_MS
  }

  /** Only for a group that cannot have moved past a gap unnoticed. */
  async advanceToCommitted(): Promise<void> {
    const last = this.#options.load()
    if (last === null) return
    const committed = await this.#committed()
    const endOffsets = byPartition(await this.#ranges()).map(({ partition }) =>
      Math.max(last.endOffsets[partition] ?? 0, committed.get(partition) ?? 0),
    )
    if (endOffsets.join() !== last.endOffsets.join()) await this.#options.store({ ...last, endOffsets })
  }

  /** The group's offsets are no evidence, because other tasks may already have moved them past the gap. */
  async mayMissDeletes(topicId: string, minAgeMs = 0): Promise<boolean> {
    const { load, clock, followsRestores } = this.#options
    const last = load()
    const nowMs = clock.now()
    if (last === null || nowMs - last.atMs < minAgeMs) return false
    if (last.topicId !== topicId && followsRestores !== true) return false
    const ranges = await this.#ranges()
    const purgeOffsets = await this.#kafka.admin().offsets.listPurgeOffsets(ranges)
    const neededFrom = (partition: number): number =>
      Math.max(last.endOffsets[partition] ?? 0, last.replayEndOffsets?.[partition] ?? 0)
    if (ranges.some(({ partition }, index) => (purgeOffsets[index] ?? 0) > neededFrom(partition))) return true
    // Neither Apache Kafka nor a restored topic tells what was removed before the retention was raised.
    const isPurgeKnown = last.topicId === topicId && !purgeOffsets.includes(null)
    const earlierMs = isPurgeKnown ? Infinity : (last.retentionMs ?? Infinity)
    const horizonMs = nowMs - Math.min(earlierMs, await this.#deleteRetentionMs())
    if (last.atMs >= horizonMs) return false
    for (const [index, range] of ranges.entries()) {
      let next = last.endOffsets[range.partition] ?? 0
      if (isPurgeKnown && Math.max(range.from, purgeOffsets[index]!) <= next) continue
      // All records after a recent one are recent too. Before it, any missing offset may have been a tombstone.
      const isLast = ({ offset, timestamp }: ConsumerRecord): boolean => offset !== next++ || timestamp >= horizonMs
      const found = await this.#find([{ ...range, from: next }], 'read_uncommitted', isLast)
      if (found === null ? next < range.to : found.offset >= next) return true
    }
    return false
  }

  async #current(topicId: string): Promise<BacklogCheckpoint> {
    const atMs = this.#options.clock.now()
    const [ranges, retentionMs] = await Promise.all([this.#ranges(), this.#deleteRetentionMs()])
    const endOffsets = byPartition(ranges).map(({ to }) => to)
    return { topicId, atMs, endOffsets, ...(Number.isFinite(retentionMs) && { retentionMs }) }
  }

  /** Transaction markers can follow the last record, so the offsets alone do not tell. */
  async #hasReached({ endOffsets }: BacklogCheckpoint): Promise<boolean> {
    const committed = await this.#committed()
    const unread = (await this.#ranges()).map(({ topic, partition, from }) => ({
      topic,
      partition,
      from: Math.max(from, committed.get(partition) ?? 0),
      to: endOffsets[partition] ?? 0,
    }))
    return (await this.#find(unread, 'read_committed', () => true)) === null
  }

  /** By partition. */
  async #committed(): Promise<Map<number, number>> {
    const { groupId, topic } = this.#options
    const offsets = (await this.#kafka.admin().groups.committed(groupId)).filter((offset) => offset.topic === topic)
    return new Map(offsets.map(({ partition, offset }) => [partition, offset]))
  }

  async #find(
    ranges: readonly OffsetRange[],
    isolationLevel: 'read_committed' | 'read_uncommitted',
    matches: (record: ConsumerRecord) => boolean,
  ): Promise<ConsumerRecord | null> {
    const signal = this.#options.signal()
    let found: ConsumerRecord | null = null
    await readRanges(this.#kafka, ranges, async (records) => (found ??= records.find(matches) ?? null), {
      ...(signal && { signal }),
      isolationLevel,
    })
    signal?.throwIfAborted()
    return found
  }

  async #deleteRetentionMs(): Promise<number> {
    try {
      const { configs } = this.#kafka.admin()
      const keys = ['delete.retention.ms', 'cleanup.policy']
      const [topic] = await configs.describe({ type: 'topic', name: this.#options.topic }, { keys })
      const [retentionMs, policy] = keys.map((key) => topic!.entries.find(({ name }) => name === key)?.value)
      if (this.#options.ignoresUncompacted === true && policy?.includes('compact') === false) return Infinity
      return Number(retentionMs ?? DEFAULT_DELETE_RETENTION_MS)
    } catch (error) {
      if (!(error instanceof KafkaError) || !error.code.endsWith('_AUTHORIZATION_FAILED')) throw error
      return DEFAULT_DELETE_RETENTION_MS
    }
  }

  #ranges(): Promise<OffsetRange[]> {
    return this.#kafka.admin().offsets.ranges(this.#options.topic)
  }
}

function byPartition(ranges: readonly OffsetRange[]): OffsetRange[] {
  return ranges.toSorted((a, b) => a.partition - b.partition)
}
