import { minOf } from '@ottla/base/arrays'
import type { Partition } from '@ottla/broker'
import { type RemoteHistory, RemoteLogError } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import type { TieringContext } from '../context.ts'
import { restoreSegmentMetadata } from './restore-metadata.ts'

/** Ends `Partition.awaitsRemoteLog`. The empty log continues after the newest remote segment, if there is one. */
export async function resumeLostLog(context: TieringContext, partition: Partition): Promise<void> {
  const { broker, logger, topic } = context
  const { leaderEpoch, name } = partition
  await topic.until(() => topic.isLoaded(partition))
  await topic.catchUp(partition)
  await restoreSegmentMetadata(context, partition)
  const end = await findRemoteEnd(context, partition)
  const resume = async (): Promise<void> => {
    if (!partition.awaitsRemoteLog || partition.leaderEpoch !== leaderEpoch) return
    if (end === null) return partition.startWithoutRemoteLog()
    await broker.replicas.truncateAsLeader(partition, (log) => log.truncateFullyAndStartAt(end.offset, end))
    if (partition.log!.endOffset !== end.offset) return
    broker.replicas.logs.losses.recoverBelow(name, end.offset)
    logger.log('warn', 'a lost log continues after its remote segments', { partition: name, offset: end.offset })
  }
  await new Promise<void>((resolve, reject) => broker.runBetweenImages(() => resume().then(resolve, reject)))
}

/** The latest leader epoch wins, because an unclean election may have abandoned segments with higher offsets. */
async function findRemoteEnd(
  { broker, topic }: TieringContext,
  partition: Partition,
): Promise<(RemoteHistory & { readonly offset: number }) | null> {
  const segments = topic.segments.of(partition)
  // The earliest loss begins at the log start, if a checkpoint has preserved that. Earlier records were trimmed.
  const lossStarts = broker.replicas.logs.losses.of(partition.name).map(({ ranges }) => ranges[0]?.from ?? 0)
  const firstRemote = minOf(Array.from(segments.finishedAfter(0), ({ startOffset }) => startOffset))
  const starts = partition.log!.remote!.startsFrom(0).sort((a, b) => b.epoch - a.epoch || b.offset - a.offset)
  for (const start of starts) {
    const { offset } = start
    try {
      return {
        ...(await start.load()),
        offset,
        logStartOffset: Math.min(offset, Math.max(firstRemote, minOf(lossStarts))),
      }
    } catch (error) {
      if (!(error instanceof RemoteLogError && error.errorCode === ErrorCode.CORRUPT_MESSAGE)) throw error
    }
  }
  return null
}
