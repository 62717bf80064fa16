import type { Partition } from '@ottla/broker'
import { describeLostOffsets } from '@ottla/protocol'
import type { TieringContext } from '../context.ts'
import { commonEnd, remoteGaps } from '../metadata/lineage.ts'
import { type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'

/**
 * Fills the gaps that a loss in `__remote_log_metadata` has left in a partition, from the manifests in the store. A
 * manifest is written last and deleted first, so its segment is complete. A log that was lost too has no lineage, and
 * needs `restoresAll`.
 */
export async function restoreSegmentMetadata(
  { logger, store, topic }: TieringContext,
  partition: Partition,
  { restoresAll = false }: { readonly restoresAll?: boolean } = {},
): Promise<void> {
  const log = partition.log!
  const segments = topic.segments.of(partition)
  const gaps = remoteGaps(log, segments)
  const isUnfinished = (id: string): boolean =>
    (segments.get(id)?.state ?? SegmentState.COPY_STARTED) === SegmentState.COPY_STARTED
  const found: RemoteSegment[] = []
  for await (const segment of store.discover(segments.partition, isUnfinished)) {
    if (!partition.isLeader) return
    const end = commonEnd(log, segment)
    const isWanted = restoresAll || gaps.some(({ from, to }) => Math.max(from, segment.startOffset) < Math.min(to, end))
    if (isWanted) found.push(segment)
  }
  if (found.length === 0) return
  const unknown = found.filter(({ id }) => segments.get(id) === undefined)
  await topic.write(unknown, SegmentState.COPY_STARTED)
  await topic.write(found, SegmentState.COPY_FINISHED)
  logger.log('warn', 'the metadata of remote segments was lost, and has been restored from their manifests', {
    partition: partition.name,
    gaps: describeLostOffsets(gaps),
    segments: found.length,
  })
}
