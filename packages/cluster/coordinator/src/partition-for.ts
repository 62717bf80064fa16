/**
 * Finds the partition of an internal topic for a group id or transactional id. All brokers, tools and clients must get
 * the same result, so this uses Java's `String.hashCode`.
 */

/** Java's `String.hashCode`: over UTF-16 code units, wrapping at 32 bits. Not over UTF-8 bytes. */
export function javaHashCode(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0
  return hash
}

/**
 * The partition of a group id in `__consumer_offsets`, or of a transactional id in `__transaction_state`. The smallest
 * int32 has no absolute value and counts as 0. The default partitioner of producers uses another formula.
 */
export function partitionFor(id: string, partitionCount: number): number {
  const hash = javaHashCode(id)
  return hash === -0x8000_0000 ? 0 : Math.abs(hash) % partitionCount
}
