import { NodeRandom } from '@ottla/io-node'
import { murmur2 } from '../producer/murmur2.ts'
import type { ICustomPartitioner, Message, PartitionMetadata } from './types/producer.ts'

/**
 * `DefaultPartitioner` chooses the same partition for a key as Java's producer. `LegacyPartitioner` chooses the same as
 * KafkaJS 1. Records without a key go to the partitions in turn.
 */
export const Partitioners: {
  DefaultPartitioner: ICustomPartitioner
  LegacyPartitioner: ICustomPartitioner
  /** The old name of `DefaultPartitioner`. */
  JavaCompatiblePartitioner: ICustomPartitioner
} = {
  DefaultPartitioner: createPartitioner(murmur2),
  LegacyPartitioner: createPartitioner(legacyMurmur2),
  JavaCompatiblePartitioner: createPartitioner(murmur2),
}

function createPartitioner(hash: (key: Buffer) => number): ICustomPartitioner {
  return () => {
    const lastIndexes = new Map<string, number>()
    return ({ topic, partitionMetadata, message }) => {
      const { key, partition } = message
      if (partition !== undefined && partition !== null) return partition
      if (key !== undefined && key !== null) return toPositive(hash(bytesOf(key))) % partitionMetadata.length
      // Begin with a random partition. Otherwise many producers that start at the same time would all use the same one.
      const previous = lastIndexes.get(topic) ?? new NodeRandom().bytes(4).readUInt32BE()
      const nextIndex = nextAvailableIndex(partitionMetadata, previous)
      lastIndexes.set(topic, nextIndex)
      return partitionMetadata[nextIndex]!.partitionId
    }
  }
}

/** Returns the index of the next partition with a leader, or simply the next index if none has one. */
function nextAvailableIndex(partitions: readonly PartitionMetadata[], previous: number): number {
  for (let step = 1; step <= partitions.length; step++) {
    const index = (previous + step) % partitions.length
    if (partitions[index]!.leader >= 0) return index
  }
  return (previous + 1) % partitions.length
}

function bytesOf(key: NonNullable<Message['key']>): Buffer {
  return Buffer.isBuffer(key) ? key : Buffer.from(String(key))
}

function toPositive(number: number): number {
  return number & 0x7fffffff
}

/**
 * The murmur2 hash of KafkaJS 1. It multiplies JavaScript numbers, which are rounded above 2^53. This function must
 * have the same rounding errors, so that keys stay in their partitions.
 */
export function legacyMurmur2(key: Buffer): number {
  const { length } = key
  let hash = SEED ^ length
  for (let at = 0; at < length; at += 4) {
    // Bytes after the end count as 0.
    const word = (key[at] ?? 0) + ((key[at + 1] ?? 0) << 8) + ((key[at + 2] ?? 0) << 16) + ((key[at + 3] ?? 0) << 24)
    const mixed = word * MULTIPLIER
    hash = (hash * MULTIPLIER) ^ ((mixed ^ (mixed >>> 24)) * MULTIPLIER)
  }
  const left = length % 4
  const end = length - left
  if (left === 3) hash ^= key[end + 2]! << 16
  if (left >= 2) hash ^= key[end + 1]! << 8
  if (left >= 1) hash = (hash ^ key[end]!) * MULTIPLIER
  hash = (hash ^ (hash >>> 13)) * MULTIPLIER
  return hash ^ (hash >>> 15)
}

const SEED = 0x9747b28c
const MULTIPLIER = 0x5bd1e995
