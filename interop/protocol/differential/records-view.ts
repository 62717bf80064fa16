// Compares batches byte by byte, unless the server compressed them or set their timestamps.
import {
  batchAttributes,
  batchBaseOffset,
  batchBaseSequence,
  batchBaseTimestamp,
  batchCodec,
  batchLastOffsetDelta,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
  decompress,
  isCrcValid,
  isLogAppendTime,
  nextBatch,
} from '@ottla/protocol'
import type { Plain } from './message.ts'

const HEADER_BYTES = 61
/** All records that the tests send are older, so a newer timestamp comes from the server. */
const RECENT = 1_750_000_000_000

/** The records of a response: the original bytes, or the content of each batch if the server changed it. */
export function viewOf(base64: string): Plain {
  const bytes = Buffer.from(base64, 'base64')
  const batches: { [name: string]: Plain }[] = []
  let own = false
  for (let at = 0, size = nextBatch(bytes, 0); size > 0; at += size, size = nextBatch(bytes, at)) {
    const codec = batchCodec(bytes, at)
    const stamped = isLogAppendTime(bytes, at)
    own ||= codec !== 0 || stamped
    batches.push({
      baseOffset: batchBaseOffset(bytes, at),
      leaderEpoch: batchLeaderEpoch(bytes, at),
      crcIsValid: isCrcValid(bytes, at, size),
      attributes: batchAttributes(bytes, at),
      lastOffsetDelta: batchLastOffsetDelta(bytes, at),
      baseTimestamp: timeOf(batchBaseTimestamp(bytes, at)),
      maxTimestamp: timeOf(batchMaxTimestamp(bytes, at)),
      producerId: batchProducerId(bytes, at),
      producerEpoch: batchProducerEpoch(bytes, at),
      baseSequence: batchBaseSequence(bytes, at),
      count: batchRecordCount(bytes, at),
      records: decompress(codec, bytes.subarray(at + HEADER_BYTES, at + size)).toString('base64'),
    })
  }
  return own ? batches : base64
}

function timeOf(timestamp: number): Plain {
  return timestamp > RECENT && timestamp < 2 * RECENT ? '<recent>' : timestamp
}
