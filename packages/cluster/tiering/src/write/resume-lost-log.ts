import { minOf } from '@ottla/base/arrays'
import type { Partition } from '@ottla/broker'
import { type RemoteHistory, RemoteLogError } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import type { TieringContext } from '../context.ts'
import { WrongStoreError } from '../store/store-identity.ts'
import { restoreSegmentMetadata } from './restore-metadata.ts'

/** Ends `Partition.awaitsRemoteLog`. The log continues after the newest remote segment that extends it, if any. */
export async function resumeLostLog(context: TieringContext, partition: Partition): Promise<void> {
  const { broker, logger, topic } = context
  const { leaderEpoch, name } = partition
  await topic.until(() => topic.isLoaded(partition))
  await topic.catchUp(partition)
  // The store may also hold a history that a restored cluster has abandoned, so surviving metadata takes precedence.
  const isAllLost = partition.log!.endOffset === 0 && topic.segments.of(partition).all.length === 0
  try {
    if (isAllLost) await restoreSegmentMetadata(context, partition, { restoresAll: true })
  } catch (error) {
    partition.lacksRemoteObjects = error instanceof WrongStoreError
    throw error
  }
  const end = await findRemoteEnd(context, partition)
  partition.lacksRemoteObjects = false
  const resume = async (): Promise<void> => {
    if (!partition.awaitsRemoteLog || partition.leaderEpoch !== leaderEpoch) return
    if (end === null) return partition.endRemoteLogSearch()
    await broker.replicas.truncateAsLeader(partition, (log) => log.truncateFullyAndStartAt(end.offset, end))
    if (partition.log!.endOffset !== end.offset) return
    partition.endRemoteLogSearch()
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
  const log = partition.log!
  const { endOffset } = log
  const starts = log.remote!.startsFrom(endOffset + 1).sort((a, b) => b.epoch - a.epoch || b.offset - a.offset)
  const firstRemote = minOf(Array.from(topic.segments.of(partition).finishedAfter(0), ({ startOffset }) => startOffset))
  // The earliest loss of an empty log begins at its former start, if a checkpoint has preserved that.
  const lossStart = minOf(broker.replicas.logs.losses.of(partition.name).map(({ ranges }) => ranges[0]?.from ?? 0))
  const logStartOffset = Math.max(firstRemote, endOffset === 0 ? lossStart : log.logStartOffset)
  let missing: RemoteLogError | null = null
  for (const start of starts) {
    const { offset } = start
    try {
      const history = await start.load()
      const lastEpoch = history.epochs.findLast(({ startOffset }) => startOffset < endOffset)?.epoch
      if (lastEpoch !== undefined && lastEpoch !== log.epochForOffset(endOffset - 1)) continue
      return { ...history, offset, logStartOffset: Math.min(offset, logStartOffset) }
    } catch (error) {
      const isWrongStore = error instanceof RemoteLogError && error.cause instanceof WrongStoreError
      if (isWrongStore) partition.lacksRemoteObjects = true
      if (!(error instanceof RemoteLogError && error.errorCode === ErrorCode.CORRUPT_MESSAGE)) throw error
      missing = error
    }
  }
  if (missing === null) return null
  // The store may only be unmounted, so giving up its segments is left to an operator.
  partition.lacksRemoteObjects = true
  throw missing
}
