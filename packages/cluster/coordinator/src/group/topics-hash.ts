import { crc32, crc32c } from '@ottla/base'
import type { TopicResolver } from './context.ts'

/**
 * A hash that changes when a topic is created, deleted or expanded. Apache Kafka's hash differs, so a group that
 * migrates recomputes its assignment once, without moving any partitions.
 */
export function topicsHash(names: Iterable<string>, topics: TopicResolver): bigint {
  const known = [...new Set(names)].sort().flatMap((name) => {
    const id = topics.idOf(name)
    return id === null ? [] : `${name} ${id} ${topics.partitionCountOf(name)}`
  })
  if (known.length === 0) return 0n
  const bytes = Buffer.from(known.join('\n'))
  return BigInt.asIntN(64, (BigInt(crc32(bytes) >>> 0) << 32n) | BigInt(crc32c(bytes) >>> 0))
}
