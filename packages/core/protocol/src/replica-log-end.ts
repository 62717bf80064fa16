/**
 * An Ottla extension of AssignReplicasToDirs: a tagged field of a partition with the end of the broker's replica. It
 * serves the purpose of GetReplicaLogInfo in the unclean recovery of KIP-966. Other controllers ignore it.
 */
import type { UnknownTag } from './bytes/unknown-tags.ts'

const REPLICA_LOG_END_TAG = 20_313
const ENCODED_SIZE = 24

export interface ReplicaLogEnd {
  /** The partition's epoch when the broker looked. The log cannot change while a leaderless epoch lasts. */
  readonly currentLeaderEpoch: number
  /** The leader epoch of the last record. */
  readonly lastEpoch: number
  /** For a log that cannot be opened: the offset that it is known to have reached. */
  readonly endOffset: number
  /** How long the broker has been waiting for an election in this epoch. */
  readonly waitedMs: number
}

export function encodeReplicaLogEnd({ currentLeaderEpoch, lastEpoch, endOffset, waitedMs }: ReplicaLogEnd): UnknownTag {
  const data = Buffer.alloc(ENCODED_SIZE)
  data.writeInt32BE(currentLeaderEpoch, 0)
  data.writeInt32BE(lastEpoch, 4)
  data.writeDoubleBE(endOffset, 8)
  data.writeDoubleBE(waitedMs, 16)
  return { tag: REPLICA_LOG_END_TAG, data }
}

/** Returns null if the field is absent or malformed. */
export function decodeReplicaLogEnd(tags: readonly UnknownTag[] | null): ReplicaLogEnd | null {
  const data = tags?.find(({ tag }) => tag === REPLICA_LOG_END_TAG)?.data
  if (data?.length !== ENCODED_SIZE) return null
  return {
    currentLeaderEpoch: data.readInt32BE(0),
    lastEpoch: data.readInt32BE(4),
    endOffset: data.readDoubleBE(8),
    waitedMs: data.readDoubleBE(16),
  }
}
