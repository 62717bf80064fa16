import { crc32, crc32c } from '@ottla/base'
import type { TopicResolver } from './context.ts'

/**
 * Returns a number that changes when one of the topics is created or deleted, or gets more partitions. Apache Kafka
 * computes another number. So when a group moves between Ottla and Apache Kafka, its partitions are assigned once more.
 * They stay where they are.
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
