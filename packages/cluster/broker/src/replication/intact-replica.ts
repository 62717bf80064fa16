/** How a replica declares that it has lost no records. */
import type { LogManager } from '@ottla/log'
import { DIRECTORY_INCOMPLETE, directoryOf } from '@ottla/metadata'
import { decodeOffsetTag, encodeOffsetTag, INTACT_REPLICA_TAG, type UnknownTag } from '@ottla/protocol'
import type { Partition } from './partition.ts'

/** Returns `INTACT_REPLICA_TAG`, or no tag if the replica is damaged, is being rebuilt, or suspects a loss. */
export function intactReplicaTags(
  { losses, flushMarkers }: Pick<LogManager, 'losses' | 'flushMarkers'>,
  brokerId: number,
  { name, log, registration }: Partition,
): UnknownTag[] {
  if (log?.damage !== null || directoryOf(registration, brokerId) === DIRECTORY_INCOMPLETE) return []
  const isSuspect = flushMarkers.isSuspect(name) || losses.of(name).some(({ status }) => status === 'suspected')
  return isSuspect ? [] : [encodeOffsetTag(INTACT_REPLICA_TAG, flushMarkers.flushedEpoch)]
}

export function decodeIntactEpoch(tags: readonly UnknownTag[] | null): number | null {
  return decodeOffsetTag(tags, INTACT_REPLICA_TAG)
}
