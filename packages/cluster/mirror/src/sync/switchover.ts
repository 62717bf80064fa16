/**
 * Advances the switchover of each topic once the leaders of all its partitions have reported their step:
 *
 * | topic state | the partitions | and report | next topic state |
 * | --- | --- | --- | --- |
 * | `truncateTo` | truncate all replicas | `truncated` | no `truncateTo` |
 * | mirroring, with the link `stopping` | stop copying | `stopped` | `stoppedAt` |
 * | `stoppedAt` | append their switch record, and abort open transactions | `aborted` | `writableTopicId` |
 *
 * The state is in the metadata log, so any broker can resume after a crash.
 */
import { type PartitionReport, reportedName } from '@ottla/platform'
import type { MirrorTopicState } from '@ottla/protocol'
import type { MirrorTopic, SyncPass } from './sync-pass.ts'

export type Reports = ReadonlyMap<string, PartitionReport>

/** Resolves to the reason why the first blocked topic cannot advance, or null. */
export async function advanceSwitchover(pass: SyncPass, reports: Reports): Promise<string | null> {
  const changes: [string, MirrorTopicState][] = []
  let waitingFor: string | null = null
  for (const mirrorTopic of pass.topics()) {
    const { topicState, topic } = mirrorTopic
    const isStopping = pass.link.order === 'stopping' || topicState.stoppedAt !== undefined
    if (!isStopping && topicState.truncateTo === undefined) continue
    const requiredState = topicState.stoppedAt !== undefined ? 'aborted' : isStopping ? 'stopped' : 'truncated'
    const topicReports = reportsOf(mirrorTopic, reports)
    const laggingIndex = topicReports.findIndex((report) => report?.state !== requiredState)
    if (laggingIndex < 0) {
      changes.push([topic.name, nextTopicState(mirrorTopic, topicReports as PartitionReport[], requiredState)])
    } else {
      waitingFor ??= `partition ${topic.name}-${laggingIndex}: ${topicReports[laggingIndex]?.reason ?? `its leader has not reported "${requiredState}" yet`}`
    }
  }
  await pass.writeTopicStates(changes)
  return waitingFor
}

/** The reports by partition number. */
export function reportsOf({ topic }: MirrorTopic, reports: Reports): (PartitionReport | undefined)[] {
  return Array.from({ length: topic.partitions.size }, (_, index) => reports.get(reportedName(topic.id, index)))
}

function nextTopicState(
  { topicState, topic }: MirrorTopic,
  reports: readonly PartitionReport[],
  completedStep: string,
): MirrorTopicState {
  const { truncateTo: _, ...rest } = topicState
  if (completedStep === 'truncated') return rest
  if (completedStep === 'aborted') return { ...rest, writableTopicId: topic.id }
  const abortedTransactions = reports.reduce((sum, { openTransactions }) => sum + openTransactions, 0)
  return { ...rest, stoppedAt: reports.map(({ end }) => end), abortedTransactions }
}
