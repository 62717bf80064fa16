/**
 * The data that members with Kafka's `sticky` assignor send to the leader: their last partitions, and the generation in
 * which they got them. The format is an array of topics, each with its name (int16 length) and an int32 array of
 * partitions. Then comes the generation as int32, which old members omit.
 */
import { Reader, Writer } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { byTopic } from './member-protocol.ts'

export function encodeStickyData(owned: readonly TopicPartition[], generation: number): Buffer {
  const writer = new Writer()
  const topics = byTopic(owned)
  writer.int32(topics.length)
  for (const { topic, partitions } of topics) {
    writer.string(topic)
    writer.int32(partitions.length)
    for (const partition of partitions) writer.int32(partition)
  }
  writer.int32(generation)
  return writer.toBuffer()
}

/** Returns null if there is no such data. */
export function readStickyData(
  data: Buffer | null,
): { readonly owned: TopicPartition[]; readonly generation: number } | null {
  if (data === null || data.length < 4) return null
  const reader = new Reader(data)
  const owned: TopicPartition[] = []
  for (let topics = reader.int32(); topics > 0; topics--) {
    const topic = reader.string()
    for (let left = reader.int32(); left > 0; left--) owned.push({ topic, partition: reader.int32() })
  }
  return { owned, generation: reader.remaining >= 4 ? reader.int32() : -1 }
}
