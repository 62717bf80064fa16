import type { LogManager } from '@ottla/log'
import { encodeOffsetTag, INTACT_REPLICA_TAG, type UnknownTag } from '@ottla/protocol'

/** Returns `INTACT_REPLICA_TAG`, or no tag if a loss is suspected. `partition` is `topic-partition`. */
export function intactReplicaTags(logs: Pick<LogManager, 'losses' | 'flushMarkers'>, partition: string): UnknownTag[] {
  const { losses, flushMarkers } = logs
  const isSuspect =
    flushMarkers.isSuspect(partition) || losses.of(partition).some(({ status }) => status === 'suspected')
  return isSuspect ? [] : [encodeOffsetTag(INTACT_REPLICA_TAG, flushMarkers.flushedEpoch)]
}
