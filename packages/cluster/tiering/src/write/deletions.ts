/** Selects and deletes obsolete remote segments. */

import type { MetadataView, Partition } from '@ottla/broker'
import { ConfigResourceType, isFlagSet } from '@ottla/metadata'
import type { TieringContext } from '../context.ts'
import { uploadedEnd } from '../metadata/lineage.ts'
import { type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'

/** The number of segments whose state changes are written in one batch. */
const BATCH_SIZE = 100

/** The segments that the leader of the partition should delete. */
export function obsoleteSegments({ broker, topic }: TieringContext, partition: Partition): RemoteSegment[] {
  const log = partition.log!
  const segments = topic.segments.of(partition)
  const overrides = broker.metadata.image.configs.of(ConfigResourceType.TOPIC, partition.topic)
  const isSwitchedOff = !log.isTiered && isFlagSet(overrides, 'remote.log.delete.on.disable')
  return segments.all.filter(({ state, startOffset, nextOffset }) => {
    if (isSwitchedOff || state === SegmentState.DELETE_STARTED || nextOffset <= log.logStartOffset) return true
    if (state !== SegmentState.COPY_STARTED) return false
    // A former leader may still finish this upload, letting replicas drop their local copy, so it must be redundant.
    return uploadedEnd(log, segments, Math.max(startOffset, log.logStartOffset)) >= nextOffset
  })
}

interface DeletionContext extends Pick<TieringContext, 'metrics' | 'store'> {
  readonly broker: { readonly metadata: Pick<MetadataView, 'image' | 'isCurrent'> }
  readonly topic: Pick<TieringContext['topic'], 'write'>
}

/**
 * Deletes the segments of one partition that `choose` returns. `choose` runs again once this broker's metadata is known
 * to be current, because stale configs or leadership could select records that the cluster still needs.
 */
export async function deleteSegments(
  { broker, topic, store, metrics }: DeletionContext,
  choose: () => readonly RemoteSegment[],
): Promise<void> {
  while (choose().length > 0 && (await broker.metadata.isCurrent())) {
    const group = choose().slice(0, BATCH_SIZE)
    if (group.length === 0) return
    const name = broker.metadata.image.topics.topicById(group[0]!.partition.topicId)?.name ?? null
    const notStarted = group.filter(({ state }) => state < SegmentState.DELETE_STARTED)
    if (notStarted.length > 0) await topic.write(notStarted, SegmentState.DELETE_STARTED)
    const deleted: RemoteSegment[] = []
    try {
      for (const segment of group) {
        metrics.mark(name, 'RemoteDeleteRequestsPerSec')
        await store.delete(segment)
        deleted.push(segment)
      }
    } catch (error) {
      metrics.mark(name, 'RemoteDeleteErrorsPerSec')
      throw error
    } finally {
      if (deleted.length > 0) await topic.write(deleted, SegmentState.DELETE_FINISHED)
    }
  }
}
