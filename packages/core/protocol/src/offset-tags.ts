/** Ottla's tagged fields that hold a single offset or size. Apache Kafka ignores them. */

import type { UnknownTag } from './bytes/unknown-tags.ts'
import { readInt64, writeInt64 } from './records/batch.ts'

/**
 * In a partition of a follower's Fetch request: the broker has found no sign that its replica has lost
 * records. The value is its previous broker epoch if it can vouch for the records of that epoch, and otherwise -1.
 */
export const INTACT_REPLICA_TAG = 20_319
/** In a Fetch response to a voter. With the next field, it lets a candidate recognize a restored voter. */
export const FULLY_REPLICATED_OFFSET_TAG = 20_340
/** In a partition of a ListOffsets response, if the request has it too: no tombstone was removed from here on. */
export const PURGE_OFFSET_TAG = 20_344
/** In a Vote response that grants the vote. */
export const LOG_END_OFFSET_TAG = 20_341
/** In a directory of a DescribeLogDirs response: the size of its `-stray` directories, unless it has none. */
export const STRAY_BYTES_TAG = 20_321
/**
 * In a BrokerHeartbeat request, and in the records of a broker's registration: a generation that all its log
 * directories have stored. A directory that later shows an earlier one was restored from a copy.
 */
export const DIRECTORY_GENERATION_TAG = 20_323

const OFFSET_BYTES = 8

export function encodeOffsetTag(tag: number, offset: number): UnknownTag {
  const data = Buffer.alloc(OFFSET_BYTES)
  writeInt64(data, 0, offset)
  return { tag, data }
}

/** null if the field is absent, as in the responses of Apache Kafka. */
export function decodeOffsetTag(tags: readonly UnknownTag[] | null, tag: number): number | null {
  const data = tags?.find((field) => field.tag === tag)?.data
  return data?.length === OFFSET_BYTES ? readInt64(data, 0) : null
}
