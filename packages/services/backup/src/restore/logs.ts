/** Finds the chunks of each partition in the runs of a backup. */
import { topicPolicy } from '@ottla/base/system-topics'
import type { TopicPartition } from '@ottla/client'
import type { Chunk, Run, SavedPartition, SavedTopic, TopicSettings } from '../format.ts'
import { consolidate, isRecreated } from '../history.ts'
import { formatTime, partitionName } from '../work.ts'

export interface SavedLog extends TopicPartition {
  readonly chunks: readonly Chunk[]
  readonly start: number
  /** The cut is between these offsets. They differ only for a point in time between two runs. */
  readonly minCut: number
  readonly maxCut: number
  /** The first range of offsets that the source deleted between the runs, before it was copied. */
  readonly gap?: { readonly from: number; readonly to: number } | undefined
  /** Explains why the log stays as of the earlier run. Offsets that groups committed after that run do not apply. */
  readonly heldBack?: string
}

export interface TopicLogs extends TopicSettings {
  readonly partitions: readonly SavedLog[]
}

/**
 * The topics at `atMs`, which is later than the second-to-last of `runs` and no later than the last.
 *
 * Kafka does not record when a topic was deleted, purged or truncated, and producers choose the timestamps of records.
 * Such an accident therefore always counts as later than `atMs`, and the result contains all of the earlier run.
 */
export function logsAt(runs: readonly Run[], atMs: number): TopicLogs[] {
  const later = runs.at(-1)!
  if (atMs === later.atMs) return consolidate(runs).topics.map((topic) => mapLogs(topic, (log) => log))
  if (runs.length === 1) return later.topics.map((topic) => mapLogs(topic, (log) => ({ ...log, minCut: log.start })))
  const earlier = consolidate(runs.slice(0, -1))
  const holdBack = (log: SavedLog, reason: string): SavedLog => ({
    ...log,
    heldBack: `${reason} before the next run (${formatTime(later.atMs)}). It is restored as of ${formatTime(earlier.atMs)}`,
  })
  const remaining = new Map(later.topics.map((topic) => [topic.name, topic]))
  const topics = earlier.topics.map((old) => {
    const next = remaining.get(old.name)
    remaining.delete(old.name)
    if (next === undefined) return mapLogs(old, (log) => holdBack(log, `topic ${old.name} was deleted or excluded`))
    if (isRecreated(old, next)) return mapLogs(old, (log) => holdBack(log, `topic ${old.name} was recreated`))
    const { partitions } = mapLogs(next, (log, saved) => {
      const before = old.partitions[log.partition]
      return before === undefined ? createdBetweenRuns(log) : joinRuns(log, before, saved, holdBack)
    })
    return { ...old, partitions }
  })
  return [...topics, ...Array.from(remaining.values(), (topic) => mapLogs(topic, createdBetweenRuns))]
}

function logOf({ topic, partition }: TopicPartition, { chunks, start, cut }: SavedPartition): SavedLog {
  return { topic, partition, chunks, start, minCut: cut, maxCut: cut }
}

function mapLogs(topic: SavedTopic, map: (log: SavedLog, saved: SavedPartition) => SavedLog): TopicLogs {
  const partitions = topic.partitions.map((saved, partition) =>
    map(logOf({ topic: topic.name, partition }, saved), saved),
  )
  return { ...topic, partitions }
}

function createdBetweenRuns(log: SavedLog): SavedLog {
  return { ...log, minCut: log.start, gap: log.start > 0 ? { from: 0, to: log.start } : undefined }
}

function joinRuns(
  partition: TopicPartition,
  earlier: SavedPartition,
  later: SavedPartition,
  holdBack: (log: SavedLog, reason: string) => SavedLog,
): SavedLog {
  const old = logOf(partition, earlier)
  if (later.base === 'new') return holdBack(old, `partition ${partitionName(partition)} was truncated`)
  const added = later.chunks
    .filter(({ to }) => to > earlier.end)
    .map((chunk) => ({ ...chunk, from: Math.max(chunk.from, earlier.end) }))
  const gap = firstGap(added, earlier.end, later.end)
  // Streams purges what it has processed, so the earlier records are of no use without those in the gap.
  if (gap !== undefined && topicPolicy(partition.topic).isPurged) {
    return { ...logOf(partition, later), minCut: later.start, gap }
  }
  // If an abort marker is among the missing batches, the producer's next commit marker would expose aborted records.
  const hasMissingBatches = gap !== undefined || added.some(({ hasHoles }) => hasHoles)
  const beforeMissing = [earlier, ...added.filter(({ to }) => to < later.start)]
  if (hasMissingBatches && beforeMissing.some(({ open }) => open.length > 0)) {
    return holdBack(old, `partition ${partitionName(partition)} had an open transaction, and was purged or compacted`)
  }
  return { ...old, chunks: [...old.chunks, ...added], maxCut: later.cut, gap }
}

function firstGap(chunks: readonly Chunk[], start: number, end: number): SavedLog['gap'] {
  let from = start
  for (const chunk of chunks) {
    if (chunk.from > from) return { from, to: chunk.from }
    from = chunk.to
  }
  return from < end ? { from, to: end } : undefined
}
