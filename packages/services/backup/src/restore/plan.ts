/** Plans what a restore writes. The same restore point always yields the same batches. */
import { GROUP_TOPIC, topicPolicy } from '@ottla/base/system-topics'
import type { Archive } from '../archive.ts'
import { BackupError, type Run, type SavedGroup } from '../format.ts'
import { describeUnavailable } from '../history.ts'
import type { Report } from '../report.ts'
import { formatTime, type ProgressObserver, partitionName, startStep } from '../work.ts'
import { type Cut, CutFinder } from './cut.ts'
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
  readonly cuts: readonly Cut[]
  readonly groups: readonly SavedGroup[]
  /** The run that supplies the ACLs, settings and encryption keys. */
  readonly state: Run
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
  if (atMs > last.atMs) {
    throw new BackupError(
      `invalid restore point: the backup ends at ${formatTime(last.atMs)}. Choose an earlier time, or omit it`,
    )
  }
  const first = all[0]!
  if (atMs < first.atMs && first.number > 1) {
    throw new BackupError(
      `invalid restore point: the runs before ${formatTime(first.atMs)} have been pruned. Choose a later time`,
    )
  }
  const runs = all.slice(0, all.findIndex((run) => run.atMs >= atMs) + 1)
  return { id: `${runs.at(-1)!.attempt}@${atMs}`, runs, atMs }
}

/** Always plans all topics, because transactions span them. `options.topic` only limits what is reported. */
export async function planRestore(
  archive: Archive,
  { runs, atMs }: RestorePoint,
  options: ProgressObserver & { readonly topic?: string },
  report: Report,
): Promise<RestorePlan> {
  const last = runs.at(-1)!
  const state = atMs < last.atMs ? (runs.at(-2) ?? last) : last
  const isInScope = (name: string): boolean => name === GROUP_TOPIC || name === (options.topic ?? name)
  if (options.topic === undefined) {
    for (const text of last.warnings) report.warn(`run ${last.number}: ${text}`)
    for (const text of state.problems) report.problems.add(`run ${state.number}: ${text}`)
  }
  for (const text of describeUnavailable(last.topics.filter(({ name }) => isInScope(name)))) {
    report.problems.add(`run ${last.number}: ${text}`)
  }
  const all = logsAt(runs, atMs)
  const logs = all.flatMap(({ partitions }) => partitions)
  const cuts = new CutFinder(archive, atMs, report.warnInexact)
  const replayed = await cuts.find(logs, startStep(options, 'partitions', logs.length))
  const cutsInScope = [...cuts.all.values()].filter(({ log }) => isInScope(log.topic))
  if (atMs < state.atMs) {
    const firstRun = `the first run (${formatTime(state.atMs)})`
    if (!cutsInScope.some(({ log }) => log.chunks.some(({ firstMs }) => firstMs > 0 && firstMs <= atMs))) {
      throw new BackupError(
        `invalid restore point: ${formatTime(atMs)} is before ${firstRun} and before its oldest record. Choose a later time`,
      )
    }
    report.problems.add(
      `the restore point is before ${firstRun}. Topics and configs are those of that run, and anything deleted before it is missing`,
    )
  }
  for (const cut of cutsInScope) reportLosses(cut, report)
  // A partition that is held back inherits the omissions of the earlier run.
  const heldBack = new Set(cutsInScope.flatMap(({ log }) => (log.heldBack === undefined ? [] : log.topic)))
  for (const text of describeUnavailable(state.topics.filter(({ name }) => heldBack.has(name)))) {
    report.problems.add(`run ${state.number}: ${text}`)
  }
  // Offsets from after the point in time would skip records.
  const saved = state.atMs <= atMs ? state.groups : []
  if (saved.length < state.groups.length) {
    report.problems.add(
      `the backup has no offsets from this time for: ${formatNames(state.groups.map(({ groupId }) => groupId))}`,
    )
  }
  const groups = new Map([...saved, ...replayed].map((group) => [group.groupId, group]))
  const topics = all.filter(({ name }) => name !== GROUP_TOPIC)
  return {
    topics,
    cuts: topics.flatMap(({ partitions }) => partitions.map((log) => cuts.all.get(partitionName(log))!)),
    groups: [...groups.values()],
    state,
  }
}

/** Reports the records that the source destroyed between two runs. */
function reportLosses({ log, offset }: Cut, report: Report): void {
  const { gap, heldBack, chunks, minCut } = log
  if (heldBack !== undefined) report.warnInexact(heldBack)
  if (gap !== undefined && offset >= gap.from) {
    const loss = `offsets ${gap.from} to ${gap.to - 1} of partition ${partitionName(log)} were deleted before a run could copy them`
    if (topicPolicy(log.topic).isPurged) {
      report.warnInexact(
        `${loss}. The Streams application or SQL query that owns this topic may miss them in its results. Rebuild those, or restore the time of a run`,
      )
    } else if (offset > gap.to) {
      // Only a restored record after the gap proves that the gap precedes the restore point.
      report.problems.add(loss)
    } else {
      report.warnInexact(`${loss}, and may belong to this point in time`)
    }
  }
  if (minCut < log.maxCut && chunks.some(({ hasHoles, from, to }) => hasHoles && to > minCut && from <= offset)) {
    report.warnInexact(
      `compaction has removed records of topic ${log.topic} between the runs, so a key may have an older value or none, or a deleted key may reappear`,
    )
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
