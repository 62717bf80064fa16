/** Plans what a restore writes. The same restore point always yields the same batches, except for keys. */
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import type { Archive } from '../archive.ts'
import { BackupError, type Keyring, type Run, type SavedGroup } from '../format.ts'
import { isCompacted } from '../source.ts'
import { formatTime, type Observer, partitionName, startStep } from '../work.ts'
import { type Cut, CutFinder } from './cut.ts'
import { type PlannedKeyTopic, planKeys } from './keys.ts'
import { logsAt, type TopicLogs } from './logs.ts'
import { chunksBelow } from './partition-restore.ts'
import { formatNames } from './target.ts'

export interface RestorePoint {
  /** Identifies the last run and the time. */
  readonly id: string
  readonly runs: readonly Run[]
  readonly atMs: number
}

export interface RestorePlan {
  readonly topics: readonly TopicLogs[]
  readonly keys: readonly PlannedKeyTopic[]
  readonly cuts: readonly Cut[]
  readonly groups: readonly SavedGroup[]
  readonly acls: Run['acls']
}

/** The time defaults to that of the restore in progress, or else to that of the last run. */
export function resolveRestorePoint(
  all: readonly Run[],
  requestedMs: number | undefined,
  ongoingRestoreId: string | undefined,
): RestorePoint {
  const [attempt, time] = ongoingRestoreId?.split('@') ?? []
  const last = all.at(-1)!
  const atMs = requestedMs ?? (all.some((run) => run.attempt === attempt) ? Number(time) : last.atMs)
  if (atMs > last.atMs)
    throw new BackupError(`the backup ends at ${formatTime(last.atMs)}. Choose an earlier time, or none`)
  const runs = all.slice(0, all.findIndex((run) => run.atMs >= atMs) + 1)
  return { id: `${runs.at(-1)!.attempt}@${atMs}`, runs, atMs }
}

export async function planRestore(
  archive: Archive,
  { runs, atMs }: RestorePoint,
  keyring: Keyring,
  options: Observer & { readonly keyGeneration?: number | undefined },
  warn: (text: string) => void,
): Promise<RestorePlan> {
  const last = runs.at(-1)!
  const isBetween = atMs < last.atMs
  const state = isBetween ? (runs.at(-2) ?? last) : last
  for (const text of last.warnings) warn(`run ${last.number}: ${text}`)
  const all = logsAt(runs, atMs, warn)
  const logs = all.flatMap(({ partitions }) => partitions)
  const cuts = new CutFinder(archive, atMs, warn)
  const replayed = await cuts.find(logs, startStep(options, 'partitions', logs.length))
  const hasHoles = ({ chunks, minCut }: (typeof logs)[number]): boolean =>
    chunks.some((chunk) => chunk.hasHoles && chunk.to > minCut)
  const compacted = all.filter((topic) => isBetween && isCompacted(topic) && topic.partitions.some(hasHoles))
  if (compacted.length > 0) {
    warn(
      `compaction has removed records between the runs, so a key may have an older value or none in: ${formatNames(compacted.map(({ name }) => name))}. The time of a run is exact`,
    )
  }
  // Offsets from after the point in time would skip records.
  const saved = state.atMs <= atMs ? state.groups : []
  if (saved.length < state.groups.length)
    warn(`the backup has no offsets from this time for: ${formatNames(state.groups.map(({ groupId }) => groupId))}`)
  const groups = new Map([...saved, ...replayed].map((group) => [group.groupId, group]))
  const topics = all.filter(({ name }) => name !== GROUP_TOPIC)
  return {
    topics,
    keys: planKeys(keyring, { before: state.keys, after: last.keys, requested: options.keyGeneration }, warn),
    cuts: topics.flatMap(({ partitions }) => partitions.map((log) => cuts.all.get(partitionName(log))!)),
    groups: [...groups.values()],
    acls: state.acls,
  }
}

/** The topics whose retention would delete restored records immediately. */
export function expiredTopics({ topics, cuts }: RestorePlan, nowMs: number): string[] {
  const deleting = topics.filter(
    ({ configs }) => /delete/.test(configs['cleanup.policy'] ?? '') && Number(configs['retention.ms']) >= 0,
  )
  const limits = new Map(deleting.map(({ name, configs }) => [name, nowMs - Number(configs['retention.ms'])]))
  const expired = cuts.filter((cut) =>
    chunksBelow(cut).some(({ maxMs }) => maxMs < (limits.get(cut.log.topic) ?? -Infinity)),
  )
  return [...new Set(expired.map(({ log }) => log.topic))]
}
