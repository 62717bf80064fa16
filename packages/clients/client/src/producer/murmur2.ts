import murmurhash from 'murmurhash'

const SEED = 0x9747b28c | 0

/**
 * The hash with which Kafka's clients choose the partition of a key: murmur2 with the seed of the Java client. It is a
 * signed 32-bit number.
 */
export function murmur2(bytes: Uint8Array): number {
  return murmurhash.v2(bytes, SEED) | 0
}

/** Returns the same partition for a key as Java's default partitioner. */
export function partitionOfKey(key: Uint8Array, partitionCount: number): number {
  return (murmur2(key) & 0x7fffffff) % partitionCount
}
