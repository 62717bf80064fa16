import type { RecordBatch } from '../../consumer/batch.ts'
import type { ConsumerRecord } from '../../consumer/record.ts'
import type { Batch, KafkaMessage } from '../types/consumer.ts'
import type { IHeaders } from '../types/producer.ts'

export function messageOf({ key, value, timestamp, offset, headers }: ConsumerRecord): KafkaMessage {
  // KafkaJS has `magicByte`, too, but not in its types.
  const message: KafkaMessage & { magicByte: number } = {
    magicByte: 2,
    key,
    value,
    timestamp: String(timestamp),
    offset: String(offset),
    attributes: 0,
    headers: { ...headers } as IHeaders,
  }
  return message
}

/** Converts a batch to the form for `eachBatch`. It must have at least one record. */
export function batchOf({ topic, partition, highWatermark, records }: RecordBatch): Batch {
  const first = records[0]!.offset
  const last = records.at(-1)!.offset
  // The high watermark is from an earlier response, so it may be lower than the offsets of new messages.
  const lag = (offset: number): string => String(Math.max(0, highWatermark - 1 - offset))
  return {
    topic,
    partition,
    highWatermark: String(highWatermark),
    messages: records.map(messageOf),
    isEmpty: () => false,
    firstOffset: () => String(first),
    lastOffset: () => String(last),
    offsetLag: () => lag(last),
    offsetLagLow: () => lag(first),
  }
}
