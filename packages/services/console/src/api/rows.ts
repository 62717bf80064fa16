/** Converts cluster snapshots to table rows. */

import { maxOf } from '@ottla/base/arrays'
import type { GroupRow, TopicRow } from '../api-types.ts'
import {
  activityOf,
  groupTrend,
  hasPartialLag,
  lagThresholdMs,
  statusOf,
  timeLagOf,
  totalLag,
} from '../watch/group-status.ts'
import type { ClusterSnapshot, GroupState, TopicState } from '../watch/snapshot.ts'
import { sum, type Watcher } from '../watch/watcher.ts'

export function topicRows(snapshot: ClusterSnapshot, watcher: Watcher): TopicRow[] {
  const row = createTopicRowMapper(snapshot, watcher)
  return Array.from(snapshot.topics.values(), row)
}

export function topicRow(topic: TopicState, snapshot: ClusterSnapshot, watcher: Watcher): TopicRow {
  return createTopicRowMapper(snapshot, watcher)(topic)
}

/** Sizes and readers are collected once for all topics. */
function createTopicRowMapper(
  snapshot: ClusterSnapshot,
  { deadLetters, history, lastWrites, idleTopicTimestamps, mirrors }: Watcher,
): (topic: TopicState) => TopicRow {
  const sizes = sizesOf(snapshot)
  const readers = readersOf(snapshot)
  const speeds = (series: string): Pick<TopicRow, 'written' | 'recent'> => ({
    written: history.speed(series, snapshot.time),
    recent: history.rates(series, snapshot.time),
  })
  // In a large cluster, most topics get no records. They all share one result.
  const idle = speeds('nothing')
  return (topic) => {
    const { name, isInternal, partitions } = topic.info
    const groups = readers.get(name)
    const size = sizes.get(name)
    return {
      name,
      isInternal,
      isDeadLetter: deadLetters.isDeadLetter(topic),
      mirror: mirrors.mirrorOf(name),
      partitions: partitions.length,
      replicas: Math.max(0, maxOf(partitions.map(({ replicas }) => replicas.length))),
      records: recordCount(topic),
      bytes: size === undefined ? null : String(size),
      ...(lastWrites.has(name) ? speeds(`written ${name}`) : idle),
      lastWrite: lastWrites.get(name) ?? idleTopicTimestamps.of(topic.info.id),
      ...(snapshot.storage.configs.get(name) ?? UNKNOWN_CONFIGS),
      groups: snapshot.hasAllGroups ? (groups?.count ?? 0) : null,
      lagMs: groups?.lagMs ?? null,
      health: healthOf(topic),
    }
  }
}

const UNKNOWN_CONFIGS = { cleanup: null, retentionMs: null, retentionBytes: null }

function recordCount({ starts, ends, info }: TopicState): string | null {
  const isWhole = starts.size === info.partitions.length && ends.size === info.partitions.length
  return isWhole ? String(sum(ends.values()) - sum(starts.values())) : null
}

function healthOf({ info: { partitions } }: TopicState): TopicRow['health'] {
  if (partitions.some(({ leader }) => leader < 0)) return 'offline'
  return partitions.some(({ isr, replicas }) => isr.length < replicas.length) ? 'missing replicas' : 'ok'
}

/** Sums the largest replica of each partition, by topic. */
function sizesOf({ storage }: ClusterSnapshot): Map<string, number> {
  const largest = new Map<string, number[]>()
  for (const { topic, partition, bytes } of storage.directories.flatMap(({ replicas }) => replicas)) {
    const sizes = largest.get(topic) ?? []
    largest.set(topic, sizes)
    sizes[partition] = Math.max(sizes[partition] ?? 0, bytes)
  }
  return new Map(Array.from(largest, ([topic, sizes]) => [topic, sum(sizes.filter((bytes) => bytes !== undefined))]))
}

function readersOf({ groups }: ClusterSnapshot): Map<string, { count: number; lagMs: number | null }> {
  const readers = new Map<string, { count: number; lagMs: number | null }>()
  for (const { lag, topics } of groups.values()) {
    for (const topic of topics) {
      const all = readers.get(topic) ?? { count: 0, lagMs: null }
      readers.set(topic, all)
      all.count++
      for (const entry of lag ?? []) {
        if (entry.topic === topic && entry.lagMs !== null) all.lagMs = Math.max(all.lagMs ?? 0, entry.lagMs)
      }
    }
  }
  return readers
}

/** Smaller time lags count as equal. Otherwise the order would change with every poll. */
const NEGLIGIBLE_LAG_MS = 5000

/** Groups that need attention come first, by descending lag. Groups that are nearly caught up follow by name. */
export function groupRows(snapshot: ClusterSnapshot, watcher: Watcher): GroupRow[] {
  const distance = ({ lagMs }: GroupRow): number => (lagMs === null ? -1 : lagMs < NEGLIGIBLE_LAG_MS ? 0 : lagMs)
  const rank = ({ status, members }: GroupRow): number =>
    ['behind', 'stopped', 'out of range'].includes(status) ? 2 : Number(members > 0)
  return Array.from(snapshot.groups.values(), (group) => groupRow(group, snapshot, watcher)).sort(
    (a, b) => rank(b) - rank(a) || distance(b) - distance(a) || a.id.localeCompare(b.id),
  )
}

export function groupRow(group: GroupState, { time }: ClusterSnapshot, watcher: Watcher): GroupRow {
  const { history } = watcher
  const { groupId: id, type, topics, members } = group
  const unread = totalLag(group)
  const trend = groupTrend(group, time, history).direction
  return {
    id,
    type,
    status: statusOf(group, activityOf(group, trend, watcher)),
    members: members.length,
    topics,
    unread: unread === null ? null : String(unread),
    lagMs: timeLagOf(group),
    isPartial: hasPartialLag(group),
    lateMs: lagThresholdMs(group),
    trend,
    recent: history.levels(`behind ${id}`, time),
  }
}
