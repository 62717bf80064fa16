/**
 * An Ottla extension of Fetch: a tagged field in the response to a follower whose log ends in the part that the leader
 * has compacted. Apache Kafka ignores it.
 */
import type { UnknownTag } from './bytes/unknown-tags.ts'
import { readInt64, writeInt64 } from './records/batch.ts'

const PURGE_STATE_TAG = 20_343
const ENCODED_SIZE = 24

export interface PurgeState {
  /** The leader may lack tombstones and transaction markers below this offset. */
  readonly purgeOffset: number
  /** The leader has no record that a tombstone below this offset cancels. At least `purgeOffset`. */
  readonly cleanedOffset: number
  /** The number of compactions that did not wait for this follower. Only its changes within an epoch matter. */
  readonly missedCompactions: number
}

export function encodePurgeState({ purgeOffset, cleanedOffset, missedCompactions }: PurgeState): UnknownTag {
  const data = Buffer.alloc(ENCODED_SIZE)
  writeInt64(data, 0, purgeOffset)
  writeInt64(data, 8, cleanedOffset)
  writeInt64(data, 16, missedCompactions)
  return { tag: PURGE_STATE_TAG, data }
}

/** null if it is absent. Throws if it is malformed, because a follower that ignored it could miss a tombstone. */
export function decodePurgeState(tags: readonly UnknownTag[] | null): PurgeState | null {
  const data = tags?.find(({ tag }) => tag === PURGE_STATE_TAG)?.data
  if (data === undefined) return null
  if (data.length !== ENCODED_SIZE) {
    throw new Error(`the leader's purge state has ${data.length} bytes instead of ${ENCODED_SIZE}`)
  }
  return { purgeOffset: readInt64(data, 0), cleanedOffset: readInt64(data, 8), missedCompactions: readInt64(data, 16) }
}
