/** Which remote segments nobody needs any more, and their deletion. */

import type { MetadataView, Partition } from '@ottla/broker'
import { ConfigResourceType, isFlagSet } from '@ottla/metadata'
import type { TieringContext } from '../context.ts'
import { uploadedEnd } from '../metadata/lineage.ts'
import { type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'

/** The number of segments whose records are written together. */
const GROUP = 100

/** The segments that the leader of the partition should delete. */
export function obsoleteSegments({ broker, topic }: TieringContext, partition: Partition): RemoteSegment[] {
  const log = partition.log!
  const segments = topic.segments.of(partition)
  const own = broker.metadata.image.configs.of(ConfigResourceType.TOPIC, partition.topic)
  const isSwitchedOff = !log.isTiered && isFlagSet(own, 'remote.log.delete.on.disable')
  return segments.all.filter(({ state, startOffset, nextOffset }) => {
    if (isSwitchedOff || state === SegmentState.DELETE_STARTED || nextOffset <= log.logStartOffset) return true
    if (state !== SegmentState.COPY_STARTED) return false
    // An old leader may still finish it, and a replica may then remove its local copy. So others must have its records.
    return uploadedEnd(log, segments, Math.max(startOffset, log.logStartOffset)) >= nextOffset
  })
}

interface DeletionContext extends Pick<TieringContext, 'metrics' | 'store'> {
  readonly broker: { readonly metadata: Pick<MetadataView, 'image' | 'isCurrent'> }
  readonly topic: Pick<TieringContext['topic'], 'write'>
}

/**
 * Deletes the segments that `choose` returns, which are of one partition. It asks again when this broker's metadata is
 * known to be current: with old configs or an old role, it could delete records that the cluster still has.
 */
export async function deleteSegments(
  { broker, topic, store, metrics }: DeletionContext,
  choose: () => readonly RemoteSegment[],
): Promise<void> {
  while (choose().length > 0 && (await broker.metadata.isCurrent())) {
    const group = choose().slice(0, GROUP)
    if (group.length === 0) return
    const name = broker.metadata.image.topics.topicById(group[0]!.partition.topicId)?.name ?? null
    const fresh = group.filter(({ state }) => state < SegmentState.DELETE_STARTED)
    if (fresh.length > 0) await topic.write(fresh, SegmentState.DELETE_STARTED)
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
