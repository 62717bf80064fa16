import type { CompressionCodec } from '../compression/codec.ts'
import {
  BATCH_HEADER_SIZE,
  batchBaseSequence,
  batchProducerEpoch,
  batchProducerIdExact,
  isControlBatch,
  isTransactional,
} from './batch.ts'
import { BatchBuilder } from './batch-builder.ts'
import { readHeaders } from './read-records.ts'
import { RecordCursor } from './record-cursor.ts'

/** A codec and its level, as in `compression.<codec>.level`. */
export interface Compression {
  readonly codec: CompressionCodec
  readonly level: number
}

const cursor = new RecordCursor({ borrows: true })

/** Re-encodes a valid batch with another codec, renumbering its offsets from 0. */
export function recompress(batch: Buffer, { codec, level }: Compression): Buffer {
  cursor.open(batch, 0)
  const builder = new BatchBuilder({
    codec,
    compressionLevel: level,
    producerId: batchProducerIdExact(batch, 0),
    producerEpoch: batchProducerEpoch(batch, 0),
    baseSequence: batchBaseSequence(batch, 0),
    transactional: isTransactional(batch, 0),
    control: isControlBatch(batch, 0),
    initialCapacity: cursor.bytes.length + BATCH_HEADER_SIZE,
  })
  while (cursor.next()) {
    const timestamp = Number.isSafeInteger(cursor.timestamp) ? cursor.timestamp : cursor.timestampExact
    builder.append(timestamp, cursor.key, cursor.value, readHeaders(cursor))
  }
  return builder.build()
}
