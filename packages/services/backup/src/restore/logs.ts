/** Finds the chunks of each partition in the runs of a backup. */
import type { TopicPartition } from '@ottla/client'
import {
  BackupError,
  type Chunk,
  type Run,
  type SavedPartition,
  type SavedTopic,
  type TopicSettings,
} from '../format.ts'
import { formatTime, partitionName } from '../work.ts'

export interface SavedLog extends TopicPartition {
  readonly chunks: readonly Chunk[]
  readonly start: number
  /** The cut is between these offsets. They differ only for a point in time between two runs. */
  readonly minCut: number
  readonly maxCut: number
}

export interface TopicLogs extends TopicSettings {
  readonly partitions: readonly SavedLog[]
}

type Warn = (text: string) => void

/** The topics at `atMs`, which is later than the second-to-last of `runs` and no later than the last. */
export function logsAt(runs: readonly Run[], atMs: number, warn: Warn): TopicLogs[] {
  let before = new Map<string, TopicLogs>()
  let after = before
  for (const { topics } of runs) {
    const known = (before = after)
    after = new Map(topics.map((topic) => [topic.name, appendRun(known.get(topic.name), topic)]))
  }
  const last = runs.at(-1)!
  if (atMs === last.atMs) return [...after.values()]
  const topics = new Map(before)
  for (const saved of last.topics) {
    const old = before.get(saved.name)
    const isSame = old?.id === saved.id
    const existed = saved.partitions.some(({ chunks }) => (chunks[0]?.firstMs ?? Infinity) <= atMs)
    if (!isSame && old !== undefined && !existed) continue
    const partitions = after
      .get(saved.name)!
      .partitions.map((log, index) =>
        logBetweenRuns(isSame ? old.partitions[index] : undefined, log, saved.partitions[index]!, warn),
      )
    topics.set(saved.name, { ...(isSame ? old : saved), partitions })
  }
  for (const [name, topic] of topics) {
    if (topic !== before.get(name)) continue
    warn(`topic ${name} was deleted before the next run. It has its records up to ${formatTime(runs.at(-2)!.atMs)}`)
  }
  return [...topics.values()]
}

function appendRun(before: TopicLogs | undefined, topic: SavedTopic): TopicLogs {
  const partitions = topic.partitions.map(({ base, start, cut, chunks }, partition): SavedLog => {
    const at = { topic: topic.name, partition }
    const older = base === 'continued' ? before?.partitions[partition]?.chunks : []
    if (older === undefined)
      throw new BackupError(`the backup is damaged: partition ${partitionName(at)} has no beginning`)
    return { ...at, chunks: [...older, ...chunks].filter(({ to }) => to > start), start, minCut: cut, maxCut: cut }
  })
  return { ...topic, partitions }
}

function logBetweenRuns(old: SavedLog | undefined, log: SavedLog, saved: SavedPartition, warn: Warn): SavedLog {
  if (old === undefined || saved.base === 'new') return { ...log, minCut: log.start }
  const oldEnd = Math.max(old.maxCut, old.chunks.at(-1)?.to ?? 0)
  const newer = saved.chunks.filter(({ to }) => to > oldEnd)
  const hasGap =
    saved.start > oldEnd &&
    (newer[0]?.from !== oldEnd || newer.some((one, at) => at > 0 && one.from > newer[at - 1]!.to))
  if (!hasGap)
    return {
      ...old,
      chunks: [...old.chunks, ...newer.map((one) => ({ ...one, from: Math.max(one.from, oldEnd) }))],
      maxCut: log.maxCut,
    }
  warn(
    `partition ${partitionName(log)} begins at offset ${log.start}, because the cluster has deleted records before they were copied. The run before has those below ${old.maxCut}`,
  )
  return { ...log, minCut: log.start }
}
