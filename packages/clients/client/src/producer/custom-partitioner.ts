import { requireSync } from '../callbacks.ts'
import type { PartitionInfo, TopicInfo } from '../engine/metadata.ts'
import { KafkaError } from '../errors.ts'
import type { Encoded } from '../topic.ts'

/** A serialized record that names no partition. Do not modify its buffers. */
export interface PartitionerInput {
  readonly topic: string
  readonly key: Buffer | null
  readonly value: Buffer | null
  /** All partitions of the topic, by index. `leader` is -1 while a partition is offline. */
  readonly partitions: readonly PartitionInfo[]
}

/** Returns the index of a partition, or undefined to leave the choice to the default partitioner. */
export type CustomPartitioner = (record: PartitionerInput) => number | undefined

/** Returns -1 for the default choice. Throws the partitioner's error, or INVALID_ARGUMENT for an invalid result. */
export function customPartition(
  partitioner: CustomPartitioner,
  { name: topic, partitions }: TopicInfo,
  { key, value }: { readonly key: Encoded | null; readonly value: Encoded | null },
): number {
  const chosen = requireSync(
    'partitioner',
    partitioner({ topic, key: toBuffer(key), value: toBuffer(value), partitions }),
  )
  if (chosen === undefined) return -1
  if (Number.isInteger(chosen) && chosen >= 0 && chosen < partitions.length) return chosen
  const expected = `an integer from 0 to ${partitions.length - 1} for topic "${topic}"`
  const actual = typeof chosen === 'number' ? chosen : `a value of type ${typeof chosen}`
  throw new KafkaError('INVALID_ARGUMENT', `\`partitioner\` must return ${expected}, but returned ${actual}`, { topic })
}

function toBuffer(encoded: Encoded | null): Buffer | null {
  if (encoded === null) return null
  return typeof encoded === 'string'
    ? Buffer.from(encoded)
    : Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length)
}
