import type { AssignedPartition } from '../../consumer/assigned-partition.ts'
import type { ConsumerRecord } from '../../consumer/record.ts'
import type { Batch, KafkaMessage } from '../types/consumer.ts'
import type { IHeaders } from '../types/producer.ts'

function messageOf({ key, value, timestamp, offset, headers }: ConsumerRecord): KafkaMessage {
  // KafkaJS has `magicByte` and `isControlRecord`, too, but not in its types.
  const message: KafkaMessage & { magicByte: number; isControlRecord: boolean } = {
    magicByte: 2,
    key,
    value,
    timestamp: String(timestamp),
    offset: String(offset),
    attributes: 0,
    headers: { ...headers } as IHeaders,
    isControlRecord: false,
  }
  return message
}

/** Describes the latest read of a partition. As in KafkaJS, its offsets include markers and aborted messages. */
export function batchOf(
  { topic, partition, highWatermark, position }: AssignedPartition,
  first: number,
  records: readonly ConsumerRecord[],
): Batch {
  const last = position - 1
  // The high watermark is from an earlier response, so it may be lower than the offsets of new messages.
  const lag = (offset: number): string => String(Math.max(0, highWatermark - 1 - offset))
  return {
    topic,
    partition,
    highWatermark: String(highWatermark),
    messages: records.map(messageOf),
    isEmpty: () => records.length === 0,
    firstOffset: () => String(first),
    lastOffset: () => String(last),
    offsetLag: () => lag(last),
    offsetLagLow: () => lag(first),
  }
}
