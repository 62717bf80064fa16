/**
 * Advances the switchover of each topic once the leaders of all its partitions have reported their step:
 *
 * | topic state | the partitions | and report | next topic state |
 * | --- | --- | --- | --- |
 * | `truncateTo` | truncate all replicas | `truncated` | no `truncateTo` |
 * | mirroring, with the link `stopping` | stop copying | `stopped` | `stoppedAt` |
 * | `stoppedAt` | abort open transactions | `aborted` | `writableTopicId` |
 *
 * The state is in the metadata log, so any broker can resume after a crash.
 */
import { type PartitionReport, reportedName } from '@ottla/client/internal'
import type { MirrorMark } from '@ottla/protocol'
import type { MirrorTopic, Round } from './round.ts'

export type Reports = ReadonlyMap<string, PartitionReport>

/** Resolves to the reason why the first blocked topic cannot advance, or null. */
export async function advanceMarks(round: Round, reports: Reports): Promise<string | null> {
  const changes: [string, MirrorMark][] = []
  let waitingFor: string | null = null
  for (const one of round.topics()) {
    const { mark, topic } = one
    const isStopping = round.link.order === 'stopping' || mark.stoppedAt !== undefined
    if (!isStopping && mark.truncateTo === undefined) continue
    const wanted = mark.stoppedAt !== undefined ? 'aborted' : isStopping ? 'stopped' : 'truncated'
    const all = reportsOf(one, reports)
    const late = all.findIndex((report) => report?.state !== wanted)
    if (late < 0) changes.push([topic.name, nextMark(one, all as PartitionReport[], wanted)])
    else
      waitingFor ??= `partition ${topic.name}-${late}: ${all[late]?.reason ?? `its leader has not reported "${wanted}" yet`}`
  }
  await round.mark(changes)
  return waitingFor
}

/** The reports by partition number. */
export function reportsOf({ topic }: MirrorTopic, reports: Reports): (PartitionReport | undefined)[] {
  return Array.from({ length: topic.partitions.size }, (_, index) => reports.get(reportedName(topic.id, index)))
}

function nextMark({ mark, topic }: MirrorTopic, reports: readonly PartitionReport[], done: string): MirrorMark {
  const { truncateTo: _, ...rest } = mark
  if (done === 'truncated') return rest
  if (done === 'aborted') return { ...rest, writableTopicId: topic.id }
  const abortedTransactions = reports.reduce((sum, { openTransactions }) => sum + openTransactions, 0)
  return { ...rest, stoppedAt: reports.map(({ end }) => end), abortedTransactions }
}
