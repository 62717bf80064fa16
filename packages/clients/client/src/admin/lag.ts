/** Computes consumer group lag, in records and in time. */
import {
  type BatchLimits,
  batchBaseTimestamp,
  batchMagic,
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
import { describeGroup, type GroupMember } from './group-description.ts'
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
  readonly end: number
  /** The number of records after the committed offset. If `committed` is null, all records of the partition count. */
  readonly lag: number
  /**
   * The age of the oldest unread record, in ms. 0 if the group has read all records. null if the call did not request
   * it, or if the record has no timestamp. In a compressed batch that grows beyond 1 MiB, the first record of the batch
   * counts.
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

/** Returns all partitions for which the group has an offset, and those that a member reads. Throws PartialError. */
export async function fetchGroupLag(
  engine: Engine,
  offsets: Offsets,
  groupId: string,
  { time = false, only = () => true, ...options }: LagOptions,
): Promise<PartitionLag[]> {
  const group = await describeGroup(engine, groupId, options)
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
  const sorted = [...rows.values()].filter((row) => requireSync('only', only(row))).sort(comparePartitions)
  const [starts, ends] = await Promise.all([
    partial(offsets.list(sorted, 'start', options)),
    partial(offsets.list(sorted, 'end', { ...options, isolation: 'committed' })),
  ])
  const startOf = new Map(starts.succeeded.map((start) => [partitionName(start), start.offset]))
  const endOf = new Map(ends.succeeded.map((end) => [partitionName(end), end.offset]))
  const outcomes = new Outcomes<PartitionLag>()
  const lags = await Promise.all(
    sorted.map(async (row) => {
      const name = partitionName(row)
      const error = starts.failed.get(name) ?? ends.failed.get(name)
      if (error !== undefined) return error
      const next = { start: startOf.get(name)!, end: endOf.get(name)! }
      return await fetchPartitionLag(engine, row, next, time, options)
    }),
  )
  for (const [index, lag] of lags.entries()) {
    if (lag instanceof KafkaError) outcomes.fail(partitionName(sorted[index]!), lag)
    else outcomes.add(lag)
  }
  return outcomes.settle()
}

interface GroupPartition extends TopicPartition {
  readonly committed: CommittedOffset | ShareOffset | null
  readonly member: GroupMember | null
}

async function fetchPartitionLag(
  engine: Engine,
  { topic, partition, committed, member }: GroupPartition,
  { start, end }: { readonly start: number; readonly end: number },
  time: boolean,
  options: AdminCallOptions,
): Promise<PartitionLag> {
  // Records before the start are deleted, so they do not count.
  const next = Math.max(committed?.offset ?? start, start)
  // Excludes records that a share group has completed past its start offset. These are usually the earliest.
  const unfinished = committed !== null && 'unfinished' in committed ? committed.unfinished : null
  const lag = Math.max(0, Math.min(end - next, unfinished ?? Infinity))
  const oldestTimestamp =
    !time || lag === 0 ? null : await timestampAt(engine, { topic, partition }, end - lag, options)
  const lagMs = !time
    ? null
    : lag === 0
      ? 0
      : oldestTimestamp === null
        ? null
        : Math.max(0, engine.world.clock.now() - oldestTimestamp)
  return { topic, partition, committed: committed?.offset ?? null, start, end, lag, lagMs, member }
}

/** Returns the timestamp of the first record from `offset` on, in ms. null if it has none. */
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
    const timestamp = findTimestamp(bytes, at, offset) ?? maxTimestampOf(bytes, at)
    return timestamp < 0 ? null : timestamp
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
