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
  /** Why a topic may not be as it was at the restore point, by name. The entry for the offsets affects all groups. */
  readonly losses: ReadonlyMap<string, string>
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
  const losses = reportUnavailable(last, isInScope, report)
  const all = logsAt(runs, atMs)
  const logs = all.flatMap(({ partitions }) => partitions)
  const reportLoss = (text: string, topic: string): void => {
    report.warnInexact(text)
    losses.set(topic, text)
  }
  const cuts = new CutFinder(archive, atMs, reportLoss)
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
    losses.set(GROUP_TOPIC, `the restore point is before ${firstRun}`)
  }
  if (!all.some(({ name }) => name === GROUP_TOPIC)) losses.set(GROUP_TOPIC, `the backup lacks ${GROUP_TOPIC}`)
  for (const cut of cutsInScope) {
    for (const text of reportLosses(cut, report)) losses.set(cut.log.topic, text)
  }
  // A partition that is held back inherits the omissions of the earlier run.
  const heldBack = new Set(cutsInScope.flatMap(({ log }) => (log.heldBack === undefined ? [] : log.topic)))
  reportUnavailable(state, (name) => heldBack.has(name), report)
  // Offsets from after the point in time would skip records.
  const saved = state.atMs <= atMs ? state.groups : []
  if (saved.length < state.groups.length) {
    report.problems.add(
      `the backup has no offsets from this time for: ${formatNames(state.groups.map(({ groupId }) => groupId))}`,
    )
  }
  const groups = new Map([...saved, ...replayed].map((group) => [group.groupId, group]))
  for (const { log } of cutsInScope.filter((cut) => hasLostPurgedRecords(cut, [...groups.values()]))) {
    reportLoss(
      `records of ${log.topic} that were not processed yet were purged before a run could copy them`,
      log.topic,
    )
  }
  const topics = all.filter(({ name }) => name !== GROUP_TOPIC)
  return {
    topics,
    cuts: topics.flatMap(({ partitions }) => partitions.map((log) => cuts.all.get(partitionName(log))!)),
    groups: [...groups.values()],
    losses,
    state,
  }
}

/** Reports the partitions that a run could not read, and returns a description for each of their topics. */
function reportUnavailable(run: Run, isIncluded: (topic: string) => boolean, report: Report): Map<string, string> {
  const losses = new Map<string, string>()
  for (const topic of run.topics.filter(({ name }) => isIncluded(name))) {
    for (const text of describeUnavailable([topic])) {
      report.problems.add(`run ${run.number}: ${text}`)
      losses.set(topic.name, text)
    }
  }
  return losses
}

/** Reports the records that the source destroyed between two runs, and returns the descriptions. */
function reportLosses({ log, offset }: Cut, report: Report): string[] {
  const { gap, heldBack, chunks, minCut } = log
  const [certain, possible]: [string[], string[]] = [[], heldBack === undefined ? [] : [heldBack]]
  if (gap !== undefined && offset >= gap.from && !topicPolicy(log.topic).isPurged) {
    const loss = `offsets ${gap.from} to ${gap.to - 1} of partition ${partitionName(log)} were deleted before a run could copy them`
    // Only a restored record after the gap proves that the gap precedes the restore point.
    if (offset > gap.to) certain.push(loss)
    else possible.push(`${loss}, and may belong to this point in time`)
  }
  if (minCut < log.maxCut && chunks.some(({ hasHoles, from, to }) => hasHoles && to > minCut && from <= offset)) {
    possible.push(
      `compaction has removed records of topic ${log.topic} between the runs, so a key may have an older value or none, or a deleted key may reappear`,
    )
  }
  for (const text of certain) report.problems.add(text)
  for (const text of possible) report.warnInexact(text)
  return [...certain, ...possible]
}

/** Even a run can lose records that were not processed yet, because a purge can follow its reading of the offsets. */
function hasLostPurgedRecords({ log }: Cut, groups: readonly SavedGroup[]): boolean {
  if (log.start === 0 || !topicPolicy(log.topic).isPurged) return false
  const owners = groups.filter(({ groupId }) => log.topic.startsWith(`${groupId}-`))
  if (owners.length === 0) return log.gap !== undefined
  const committed = owners
    .flatMap(({ offsets }) => offsets)
    .find((entry) => partitionName(entry) === partitionName(log))
  return (committed?.offset ?? 0) < log.start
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
