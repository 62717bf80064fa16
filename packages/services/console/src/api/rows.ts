/** Converts cluster snapshots to table rows. */
import type { GroupRow, TopicRow } from '../api-types.ts'
import { lateMsOf, statusOf, timeLagOf, unreadOf } from '../watch/group-status.ts'
import type { GroupState, Round, TopicState } from '../watch/round.ts'
import { TREND_STEP_MS, type Trend, trendOf } from '../watch/trend.ts'
import { sum, type Watcher } from '../watch/watcher.ts'

export function topicRows(round: Round, watcher: Watcher): TopicRow[] {
  const row = rowsOf(round, watcher)
  return Array.from(round.topics.values(), row)
}

export function topicRow(topic: TopicState, round: Round, watcher: Watcher): TopicRow {
  return rowsOf(round, watcher)(topic)
}

/** Sizes and readers are collected once for all topics. */
function rowsOf(
  round: Round,
  { deadLetters, history, lastWrites, earlierWrites, mirrors }: Watcher,
): (topic: TopicState) => TopicRow {
  const sizes = sizesOf(round)
  const readers = readersOf(round)
  const speeds = (series: string): Pick<TopicRow, 'written' | 'recent'> => ({
    written: history.speed(series, round.time),
    recent: history.rates(series, round.time),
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
      replicas: Math.max(0, ...partitions.map(({ replicas }) => replicas.length)),
      records: recordsOf(topic),
      bytes: size === undefined ? null : String(size),
      ...(lastWrites.has(name) ? speeds(`written ${name}`) : idle),
      lastWrite: lastWrites.get(name) ?? earlierWrites.of(topic.info.id),
      ...(round.slow.configs.get(name) ?? UNKNOWN),
      groups: round.hasAllGroups ? (groups?.count ?? 0) : null,
      lagMs: groups?.lagMs ?? null,
      health: healthOf(topic),
    }
  }
}

const UNKNOWN = { cleanup: null, retentionMs: null, retentionBytes: null }

function recordsOf({ starts, ends, info }: TopicState): string | null {
  const isWhole = starts.size === info.partitions.length && ends.size === info.partitions.length
  return isWhole ? String(sum(ends.values()) - sum(starts.values())) : null
}

function healthOf({ info: { partitions } }: TopicState): TopicRow['health'] {
  if (partitions.some(({ leader }) => leader < 0)) return 'offline'
  return partitions.some(({ isr, replicas }) => isr.length < replicas.length) ? 'missing replicas' : 'ok'
}

/** Sums the largest replica of each partition, by topic. */
function sizesOf({ slow }: Round): Map<string, number> {
  const largest = new Map<string, number[]>()
  for (const { topic, partition, bytes } of slow.directories.flatMap(({ replicas }) => replicas)) {
    const sizes = largest.get(topic) ?? []
    largest.set(topic, sizes)
    sizes[partition] = Math.max(sizes[partition] ?? 0, bytes)
  }
  return new Map(Array.from(largest, ([topic, sizes]) => [topic, sum(sizes.filter((bytes) => bytes !== undefined))]))
}

function readersOf({ groups }: Round): Map<string, { count: number; lagMs: number | null }> {
  const readers = new Map<string, { count: number; lagMs: number | null }>()
  for (const { lag, topics, members } of groups.values()) {
    for (const topic of topics) {
      const all = readers.get(topic) ?? { count: 0, lagMs: null }
      readers.set(topic, all)
      all.count++
      if (members.length === 0) continue
      for (const one of lag ?? []) {
        if (one.topic === topic && one.lagMs !== null) all.lagMs = Math.max(all.lagMs ?? 0, one.lagMs)
      }
    }
  }
  return readers
}

/** Smaller time lags count as equal. Otherwise the order would change with every poll. */
const CLOSE_MS = 5000

/** Sorted by descending lag. Groups that are nearly caught up follow by name. */
export function groupRows(round: Round, watcher: Watcher): GroupRow[] {
  const distance = ({ lagMs }: GroupRow): number => (lagMs === null ? -1 : lagMs < CLOSE_MS ? 0 : lagMs)
  return Array.from(round.groups.values(), (group) => groupRow(group, round, watcher)).sort(
    (a, b) => Number(b.members > 0) - Number(a.members > 0) || distance(b) - distance(a) || a.id.localeCompare(b.id),
  )
}

export function groupTrend(group: GroupState, time: number, history: Watcher['history']): Trend {
  if (unreadOf(group) === 0) return { word: 'steady', perSecond: 0 }
  const { groupId: id } = group
  const unread = history.levels(`unread ${id}`, time, 600_000 / TREND_STEP_MS)
  const lateMs = lateMsOf(group)
  return trendOf(unread, history.speed(`written for ${id}`, time) ?? 0, lateMs, (timeLagOf(group) ?? 0) >= lateMs)
}

export function groupRow(group: GroupState, { time }: Round, { history, active }: Watcher): GroupRow {
  const { groupId: id, type, topics, members } = group
  const unread = unreadOf(group)
  const status = statusOf(group, active.has(id))
  const trend = groupTrend(group, time, history).word
  return {
    id,
    type,
    status: status === 'keeps up' && trend === 'grows' ? 'not late yet' : status,
    members: members.length,
    topics,
    unread: unread === null ? null : String(unread),
    lagMs: timeLagOf(group),
    lateMs: lateMsOf(group),
    trend,
    recent: history.levels(`behind ${id}`, time),
  }
}
