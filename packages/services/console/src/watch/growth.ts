/** Counts the records produced and consumed between two snapshots. Offset jumps do not count as progress. */
import type { ClusterSnapshot, GroupState, TopicState } from './snapshot.ts'

/** `before` is null on the first poll, when the age of the existing records is unknown. */
export function writtenSince(before: ClusterSnapshot | null, { info, starts, ends }: TopicState): number {
  if (before === null) return 0
  const old = before.topics.get(info.name)
  const isSame = old?.info.id === info.id
  let written = 0
  for (const [partition, end] of ends) {
    const from = isSame ? old.ends.get(partition) : starts.get(partition)
    written += Math.max(0, end - (from ?? end))
  }
  return written
}

interface Progress {
  read: number
  written: number
  readonly readByTopic: Map<string, number>
}

/** Counts only partitions whose offset is known in both snapshots. */
export function progressSince(before: ClusterSnapshot | null, { groupId, lag }: GroupState): Progress {
  const progress: Progress = { read: 0, written: 0, readByTopic: new Map() }
  const old = new Map(
    (before?.groups.get(groupId)?.lag ?? []).map((partition) => [
      `${partition.topic} ${partition.partition}`,
      partition,
    ]),
  )
  for (const { topic, partition, committed, end } of lag ?? []) {
    const then = old.get(`${topic} ${partition}`)
    const read = committed === null || then?.committed == null ? 0 : Math.max(0, committed - then.committed)
    progress.written += end === null ? 0 : Math.max(0, end - (then?.end ?? end))
    progress.read += read
    progress.readByTopic.set(topic, (progress.readByTopic.get(topic) ?? 0) + read)
  }
  return progress
}
