/**
 * Re-encodes batches from which compaction has removed records. Offsets, producer id and sequence numbers are
 * preserved.
 */
import { MAX_VARLONG_BYTES, sizeOfVarlong, writeVarint, writeVarlong } from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  type BatchHeader,
  batchAttributes,
  batchBaseOffset,
  batchBaseSequence,
  batchBaseTimestampExact,
  batchCodec,
  batchLastOffsetDelta,
  batchLeaderEpoch,
  batchMaxTimestampExact,
  batchProducerEpoch,
  batchProducerIdExact,
  CODEC_MASK,
  CompressionCodec,
  compress,
  DELETE_HORIZON_FLAG,
  NO_TIMESTAMP,
  RecordCursor,
  writeBatchHeader,
} from '@ottla/protocol'
import type { RecordRanges } from './record-ranges.ts'

const cursor = new RecordCursor()
const NO_RECORDS = Buffer.alloc(0)

/** Builds an empty batch, which preserves the producer's last sequence number and the last offset. */
export function withoutRecords(buffer: Buffer, position: number): Buffer {
  return assemble(NO_RECORDS, {
    ...headerOf(buffer, position),
    attributes: batchAttributes(buffer, position) & ~CODEC_MASK & ~DELETE_HORIZON_FLAG,
    baseTimestamp: NO_TIMESTAMP,
    recordCount: 0,
  })
}

/** Rebuilds the batch from the retained ranges `records` of the decompressed `bytes`. */
export function withRecords(buffer: Buffer, position: number, bytes: Buffer, records: RecordRanges): Buffer {
  return assemble(compressLikeBatch(buffer, position, records.concat(bytes)), {
    ...headerOf(buffer, position),
    maxTimestamp: records.maxTimestamp ?? batchMaxTimestampExact(buffer, position),
    recordCount: records.count,
  })
}

/**
 * Like `withRecords`, but also writes `horizonMs`: the time when later compactions may remove the tombstones and
 * markers. The batch stores it in place of the base timestamp. So the timestamps of the records must be written again.
 */
export function withDeleteHorizon(buffer: Buffer, position: number, records: RecordRanges, horizonMs: number): Buffer {
  // The timestamp of a record can become longer, and with it the length field.
  const bytes = Buffer.allocUnsafe(records.size + records.count * MAX_VARLONG_BYTES)
  let end = 0
  cursor.open(buffer, position)
  while (cursor.next()) {
    if (!records.has(cursor.recordStart)) continue
    const exact = cursor.ownTimestampExact - BigInt(horizonMs)
    const delta = BigInt.asIntN(64, exact)
    const { afterTimestamp, recordEnd } = cursor
    end = writeVarint(bytes, end, 1 + sizeOfVarlong(delta) + recordEnd - afterTimestamp)
    bytes[end++] = 0
    end = writeVarlong(bytes, end, delta)
    end += cursor.bytes.copy(bytes, end, afterTimestamp, recordEnd)
  }
  return assemble(compressLikeBatch(buffer, position, bytes.subarray(0, end)), {
    ...headerOf(buffer, position),
    attributes: batchAttributes(buffer, position) | DELETE_HORIZON_FLAG,
    baseTimestamp: horizonMs,
    maxTimestamp: records.maxTimestamp ?? batchMaxTimestampExact(buffer, position),
    recordCount: records.count,
  })
}

function compressLikeBatch(buffer: Buffer, position: number, records: Buffer): Buffer {
  const codec = batchCodec(buffer, position)
  return codec === CompressionCodec.NONE ? records : compress(codec, records)
}

function headerOf(buffer: Buffer, position: number): BatchHeader {
  return {
    baseOffset: batchBaseOffset(buffer, position),
    leaderEpoch: batchLeaderEpoch(buffer, position),
    attributes: batchAttributes(buffer, position),
    lastOffsetDelta: batchLastOffsetDelta(buffer, position),
    baseTimestamp: batchBaseTimestampExact(buffer, position),
    maxTimestamp: batchMaxTimestampExact(buffer, position),
    producerId: batchProducerIdExact(buffer, position),
    producerEpoch: batchProducerEpoch(buffer, position),
    baseSequence: batchBaseSequence(buffer, position),
    recordCount: 0,
  }
}

function assemble(records: Buffer, header: BatchHeader): Buffer {
  const batch = Buffer.allocUnsafe(BATCH_HEADER_SIZE + records.length)
  records.copy(batch, BATCH_HEADER_SIZE)
  writeBatchHeader(batch, 0, batch.length, header)
  return batch
}
