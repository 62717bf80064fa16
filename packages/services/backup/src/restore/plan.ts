/** Plans what a restore writes. The same restore point always yields the same batches, except for keys. */
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import type { Archive } from '../archive.ts'
import { BackupError, type Keyring, type Run, type SavedGroup } from '../format.ts'
import { isCompacted } from '../source.ts'
import { nameOf, type Observer, stepOf, timeText } from '../work.ts'
import { type Cut, Cuts } from './cut.ts'
import { type PlannedKeyTopic, planKeys } from './keys.ts'
import { logsAt, type TopicLogs } from './logs.ts'
import { chunksBelow } from './partition-restore.ts'
import { listed } from './target.ts'

export interface Point {
  /** Identifies the last run and the time. */
  readonly id: string
  readonly runs: readonly Run[]
  readonly atMs: number
}

export interface Plan {
  readonly topics: readonly TopicLogs[]
  readonly keys: readonly PlannedKeyTopic[]
  readonly cuts: readonly Cut[]
  readonly groups: readonly SavedGroup[]
  readonly acls: Run['acls']
}

/** The time defaults to that of the restore in progress, or else to that of the last run. */
export function pointOf(all: readonly Run[], wantedMs: number | undefined, begun: string | undefined): Point {
  const [attempt, time] = begun?.split('@') ?? []
  const last = all.at(-1)!
  const atMs = wantedMs ?? (all.some((run) => run.attempt === attempt) ? Number(time) : last.atMs)
  if (atMs > last.atMs)
    throw new BackupError(`the backup ends at ${timeText(last.atMs)}. Choose an earlier time, or none`)
  const runs = all.slice(0, all.findIndex((run) => run.atMs >= atMs) + 1)
  return { id: `${runs.at(-1)!.attempt}@${atMs}`, runs, atMs }
}

export async function planOf(
  archive: Archive,
  { runs, atMs }: Point,
  keyring: Keyring,
  options: Observer & { readonly keyGeneration?: number | undefined },
  warn: (text: string) => void,
): Promise<Plan> {
  const last = runs.at(-1)!
  const isBetween = atMs < last.atMs
  const state = isBetween ? (runs.at(-2) ?? last) : last
  for (const text of last.warnings) warn(`run ${last.number}: ${text}`)
  const all = logsAt(runs, atMs, warn)
  const logs = all.flatMap(({ partitions }) => partitions)
  const cuts = new Cuts(archive, atMs, warn)
  const replayed = await cuts.find(logs, stepOf(options, 'partitions', logs.length))
  const hasHoles = ({ chunks, minCut }: (typeof logs)[number]): boolean =>
    chunks.some((chunk) => chunk.hasHoles && chunk.to > minCut)
  const thinned = all.filter((topic) => isBetween && isCompacted(topic) && topic.partitions.some(hasHoles))
  if (thinned.length > 0) {
    warn(
      `compaction has removed records between the runs, so a key may have an older value or none in: ${listed(thinned.map(({ name }) => name))}. The time of a run is exact`,
    )
  }
  // Offsets from after the point in time would skip records.
  const saved = state.atMs <= atMs ? state.groups : []
  if (saved.length < state.groups.length)
    warn(`the backup has no offsets from this time for: ${listed(state.groups.map(({ groupId }) => groupId))}`)
  const groups = new Map([...saved, ...replayed].map((group) => [group.groupId, group]))
  const topics = all.filter(({ name }) => name !== GROUP_TOPIC)
  return {
    topics,
    keys: planKeys(keyring, { before: state.keys, after: last.keys, requested: options.keyGeneration }, warn),
    cuts: topics.flatMap(({ partitions }) => partitions.map((log) => cuts.all.get(nameOf(log))!)),
    groups: [...groups.values()],
    acls: state.acls,
  }
}

/** The topics whose retention would delete restored records immediately. */
export function expiredTopics({ topics, cuts }: Plan, nowMs: number): string[] {
  const deleting = topics.filter(
    ({ configs }) => /delete/.test(configs['cleanup.policy'] ?? '') && Number(configs['retention.ms']) >= 0,
  )
  const limits = new Map(deleting.map(({ name, configs }) => [name, nowMs - Number(configs['retention.ms'])]))
  const expired = cuts.filter((cut) =>
    chunksBelow(cut).some(({ maxMs }) => maxMs < (limits.get(cut.log.topic) ?? -Infinity)),
  )
  return [...new Set(expired.map(({ log }) => log.topic))]
}
