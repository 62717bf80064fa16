import type { Random } from '@ottla/base'
import type { TopicInfo } from '../engine/metadata.ts'
import type { Encoded } from '../topic.ts'
import { partitionOfKey } from './murmur2.ts'
import type { PartitionQueue } from './partition-queue.ts'

/**
 * Chooses partitions like Java's producer (KIP-794). Records with a key go to a partition by the murmur2 hash of the
 * key. Records without a key go to the same partition until a batch is full, and then to another one. Partitions with
 * long queues are chosen less often, and partitions without a leader are not chosen.
 */
export class Partitioner {
  readonly #random: Random
  readonly #switchAfterBytes: number
  #current = -1
  #bytes = 0

  constructor(random: Random, switchAfterBytes: number) {
    this.#random = random
    this.#switchAfterBytes = switchAfterBytes
  }

  choose(topic: TopicInfo, queues: readonly PartitionQueue[], key: Encoded | null, valueLength: number): number {
    const count = topic.partitions.length
    if (key !== null) return partitionOfKey(typeof key === 'string' ? Buffer.from(key) : key, count)
    this.#bytes += valueLength
    const leader = topic.partitions[this.#current]?.leader ?? -1
    if (leader < 0 || this.#bytes >= this.#switchAfterBytes) {
      this.#current = this.#next(topic, queues)
      this.#bytes = valueLength
    }
    return this.#current
  }

  #next(topic: TopicInfo, queues: readonly PartitionQueue[]): number {
    const led = topic.partitions.filter((partition) => partition.leader >= 0)
    const candidates = led.length > 0 ? led : topic.partitions
    const lengths = candidates.map(({ index }) => queues[index]?.batches.length ?? 0)
    const longest = Math.max(...lengths)
    const weights = lengths.map((length) => longest + 1 - length)
    let left = this.#random.float() * weights.reduce((sum, weight) => sum + weight, 0)
    for (const [i, weight] of weights.entries()) {
      left -= weight
      if (left < 0) return candidates[i]!.index
    }
    return candidates.at(-1)!.index
  }
}
