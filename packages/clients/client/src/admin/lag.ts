/** Computes consumer group lag, in records and in time. */

import { type LruCache, ZERO_UUID } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import {
  type BatchLimits,
  batchBaseTimestamp,
  batchMagic,
  isControlBatch,
  isLogAppendTime,
  lastOffsetOf,
  maxTimestampOf,
  nextBatch,
  RecordCursor,
  readRecords,
} from '@ottla/protocol'
import { requireSync } from '../callbacks.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { fetchBatches } from '../engine/fetch-batches.ts'
import { KafkaError } from '../errors.ts'
import { type CommittedOffset, fetchCommittedOffsets } from './committed.ts'
import { describeGroup, type GroupDescription, type GroupMember } from './group-description.ts'
import type { Offsets } from './offsets.ts'
import { type AdminCallOptions, Outcomes, partial } from './partial.ts'
import { partitionName } from './partitions.ts'
import { fetchShareOffsets, type ShareOffset } from './share-groups.ts'

/** The console polls the lag and may share its thread with a broker, so huge batches are not decompressed. */
const BATCH_LIMITS: BatchLimits = { bytes: 1024 * 1024, objects: 1024 * 1024 }

export interface PartitionLag extends TopicPartition {
  /**
   * The offset of the next record for the group. null if the group has committed no offset. For a share group, this is
   * the start offset: the group has finished all records before it.
   */
  readonly committed: number | null
  readonly start: number
  /** The high watermark, as in Kafka's tools. Records that an open transaction holds back therefore count as lag. */
  readonly end: number
  /**
   * The number of records after the committed offset. If `committed` is null or beyond `end`, the lag is unknown, and
   * this is its upper bound: all records of the partition.
   */
  readonly lag: number
  /** True if `committed` is beyond `end`, or if records were deleted before the group had read them. */
  readonly isOutOfRange: boolean
  /**
   * The age of the oldest unread record, in ms. 0 if the group has read all records. null if the call did not request
   * it, if the lag is unknown, if the user may not read the topic, or if the record's timestamp is missing or more than
   * 15 s in the future. In a compressed batch that grows beyond 1 MiB, the first record of the batch counts.
   */
  readonly lagMs: number | null
  /** The member that currently reads the partition. null for share groups, because several members can read it. */
  readonly member: GroupMember | null
}

export interface LagOptions extends AdminCallOptions {
  /** Also returns `lagMs`. For this, the call reads one batch from each partition with a lag. */
  readonly time?: boolean
  /** Filters the partitions. The leaders of excluded partitions are not contacted. */
  readonly only?: (partition: TopicPartition) => boolean
}

/** What the lag of a group depends on, apart from its offsets. */
export type LagGroup = Pick<GroupDescription, 'groupId' | 'members'> & { readonly type: string }

/** Stands for the timestamp of a transaction marker. */
const MARKER = -1
/** Each costs a fetch, so the age behind a longer run of markers stays unknown. */
const MAX_MARKERS = 16

/** A timestamp further in the future reveals nothing about the age of its record. */
const MAX_CLOCK_SKEW_MS = 15_000
/** Three times the default commit interval. */
const MIN_OBSERVED_AGE_MS = 15_000

interface ObservedTimestamp {
  /** In ms, or `MARKER`. Infinity if the record has no timestamp. */
  readonly timestamp: number
  /** When this client first read the record. */
  readonly observedAtMs: number
}

/** Record timestamps by topic id, partition, leader epoch and offset. */
export type TimestampCache = LruCache<string, ObservedTimestamp>

/** Returns all partitions for which the group has an offset, and those that a member reads. Throws PartialError. */
export async function fetchGroupLag(
  engine: Engine,
  offsets: Offsets,
  groupId: string,
  { time = false, only = () => true, ...options }: LagOptions,
): Promise<PartitionLag[]> {
  const all = await fetchGroupPartitions(engine, await describeGroup(engine, groupId, options), options)
  const rows = all.filter((row) => requireSync('only', only(row)))
  const outcomes = new Outcomes<PartitionLag>()
  for (const [index, lag] of (await fetchLags(engine, offsets, rows, { time, ...options })).entries()) {
    if (lag instanceof KafkaError) outcomes.fail(partitionName(rows[index]!), lag)
    else outcomes.add(lag)
  }
  return outcomes.settle()
}

/** The partitions for which the group has an offset, and those that a member reads, sorted. */
export async function fetchGroupPartitions(
  engine: Engine,
  group: LagGroup,
  options: AdminCallOptions,
): Promise<GroupPartition[]> {
  const { groupId } = group
  const isShareGroup = group.type === 'share'
  const committed: readonly (CommittedOffset | ShareOffset)[] = isShareGroup
    ? await fetchShareOffsets(engine, groupId, options)
    : await fetchCommittedOffsets(engine, groupId, options)
  const rows = new Map<string, GroupPartition>(
    committed.map((commit) => [partitionName(commit), { ...commit, committed: commit, member: null }]),
  )
  for (const member of group.members) {
    for (const { topic, partition } of member.assignment) {
      const name = partitionName({ topic, partition })
      rows.set(name, {
        topic,
        partition,
        committed: rows.get(name)?.committed ?? null,
        member: isShareGroup ? null : member,
      })
    }
  }
  return [...rows.values()].sort(comparePartitions)
}

/** Returns one result per row. The rows may belong to different groups, which then share their requests. */
export async function fetchLags(
  engine: Engine,
  offsets: Offsets,
  rows: readonly GroupPartition[],
  { time, cache, ...options }: AdminCallOptions & { readonly time: boolean; readonly cache?: TimestampCache },
): Promise<(PartitionLag | KafkaError)[]> {
  const partitions = [...new Map(rows.map((row) => [partitionName(row), row])).values()]
  const [starts, ends] = await Promise.all([
    partial(offsets.list(partitions, 'start', options)),
    partial(offsets.list(partitions, 'end', options)),
  ])
  const startOf = new Map(starts.succeeded.map((start) => [partitionName(start), start.offset]))
  const endOf = new Map(ends.succeeded.map((end) => [partitionName(end), end.offset]))
  return await Promise.all(
    rows.map(async (row) => {
      const name = partitionName(row)
      const error = starts.failed.get(name) ?? ends.failed.get(name)
      if (error !== undefined) return error
      const lag = lagOf(row, startOf.get(name)!, endOf.get(name)!)
      if (!time || (lag.committed ?? 0) > lag.end) return lag
      if (lag.lag === 0) return { ...lag, lagMs: 0 }
      // The consumer may have started at the end, or may never commit this partition.
      if (lag.committed === null) return lag
      try {
        let offset = lag.end - lag.lag
        let next = await cachedTimestampAt(engine, row, offset, options, cache)
        // A consumer that commits after its last record leaves the transaction's marker unread, but is not behind.
        for (let markers = 1; next?.timestamp === MARKER; markers++) {
          if (++offset >= lag.end) return { ...lag, lagMs: 0 }
          next = markers === MAX_MARKERS ? null : await cachedTimestampAt(engine, row, offset, options, cache)
        }
        return next === null ? lag : { ...lag, lagMs: ageOf(next, engine.world.clock.now()) }
      } catch (failure) {
        if (!(failure instanceof KafkaError) || options.signal?.aborted === true) throw failure
        // The number of records needs only DESCRIBE, whereas their age needs READ.
        return failure.code === 'TOPIC_AUTHORIZATION_FAILED' ? lag : failure
      }
    }),
  )
}

export interface GroupPartition extends TopicPartition {
  readonly committed: CommittedOffset | ShareOffset | null
  readonly member: GroupMember | null
}

function lagOf({ topic, partition, committed, member }: GroupPartition, start: number, end: number): PartitionLag {
  const offset = committed?.offset ?? start
  // A running consumer may not have committed past a transaction's marker. Streams deletes what it has just
  // committed, which can happen between the two measurements.
  const hasMissed = start - offset > (member === null ? 0 : 1) && topicPolicy(topic).owner !== 'Streams'
  const isOutOfRange = offset > end || hasMissed
  // Records before the start are deleted, so they do not count.
  const next = offset > end ? start : Math.max(offset, start)
  // Excludes records that a share group has completed past its start offset. These are usually the earliest.
  const unfinished = committed !== null && 'unfinished' in committed ? committed.unfinished : null
  const lag = Math.max(0, Math.min(end - next, unfinished ?? Infinity))
  return { topic, partition, committed: committed?.offset ?? null, start, end, lag, isOutOfRange, lagMs: null, member }
}

/**
 * A consumer is often stuck at a malformed record. Without a usable timestamp, the age counts from the first
 * observation, but only once the record has stayed unread for longer than a consumer that progresses would leave it.
 */
function ageOf({ timestamp, observedAtMs }: ObservedTimestamp, nowMs: number): number | null {
  if (timestamp <= observedAtMs + MAX_CLOCK_SKEW_MS) return Math.max(0, nowMs - timestamp)
  return nowMs - observedAtMs >= MIN_OBSERVED_AGE_MS ? nowMs - observedAtMs : null
}

async function cachedTimestampAt(
  engine: Engine,
  { topic, partition }: TopicPartition,
  offset: number,
  options: AdminCallOptions,
  cache: TimestampCache | undefined,
): Promise<ObservedTimestamp | null> {
  // A recreated topic or an unclean election can put another record at this offset.
  const { id = ZERO_UUID, partitions = [] } = engine.metadata.topic(topic) ?? {}
  const key = `${id} ${partition} ${partitions[partition]?.leaderEpoch} ${offset}`
  const cached = cache?.get(key)
  if (cached !== undefined) return cached
  const timestamp = await timestampAt(engine, { topic, partition }, offset, options)
  if (timestamp === null) return null
  const observed = { timestamp, observedAtMs: engine.world.clock.now() }
  if (id !== ZERO_UUID) cache?.set(key, observed)
  return observed
}

/** Returns the timestamp of the first record from `offset` on. null if the broker sent no record. */
async function timestampAt(
  engine: Engine,
  topicPartition: TopicPartition,
  offset: number,
  options: AdminCallOptions,
): Promise<number | null> {
  // One byte is enough, because a broker always sends at least one batch.
  const { bytes } = await fetchBatches(engine, topicPartition, offset, 1, {
    ...options,
    returnsEmptyWhenThrottled: true,
  })
  for (let at = 0, size = nextBatch(bytes, 0); size > 0; at += size, size = nextBatch(bytes, at)) {
    if (lastOffsetOf(bytes, at) < offset) continue
    if (batchMagic(bytes, at) >= 2 && isControlBatch(bytes, at)) return MARKER
    const timestamp = findTimestamp(bytes, at, offset) ?? maxTimestampOf(bytes, at)
    return timestamp < 0 ? Infinity : timestamp
  }
  return null
}

/** Allocates no record or header objects, because a small compressed batch can hold millions. */
function findTimestamp(bytes: Buffer, position: number, offset: number): number | null {
  if (batchMagic(bytes, position) < 2) {
    return (
      readRecords(bytes, position, BATCH_LIMITS).records?.find((record) => record.offset >= offset)?.timestamp ?? null
    )
  }
  const cursor = new RecordCursor()
  if (!cursor.open(bytes, position, BATCH_LIMITS)) {
    return cursor.tooLarge && !isLogAppendTime(bytes, position) ? batchBaseTimestamp(bytes, position) : null
  }
  while (cursor.next()) {
    if (cursor.offset >= offset) return cursor.timestamp
  }
  return null
}

function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1
}
