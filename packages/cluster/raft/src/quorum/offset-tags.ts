/** The tagged fields with which a candidate recognizes a restored voter. See `Core.fullyReplicatedOffset`. */
import { readInt64, type UnknownTag, writeInt64 } from '@ottla/protocol'

/** In a Fetch response to a voter. */
export const FULLY_REPLICATED_OFFSET_TAG = 20_340
/** In a Vote response that grants the vote. */
export const LOG_END_OFFSET_TAG = 20_341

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
