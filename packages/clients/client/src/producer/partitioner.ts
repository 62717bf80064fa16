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
  #candidates: { readonly topic: TopicInfo; readonly partitions: TopicInfo['partitions'] } | null = null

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

  /** Takes the shorter queue of two random partitions, which avoids slow brokers without visiting every queue. */
  #next(topic: TopicInfo, queues: readonly PartitionQueue[]): number {
    if (this.#candidates?.topic !== topic) {
      const led = topic.partitions.filter((partition) => partition.leader >= 0)
      this.#candidates = { topic, partitions: led.length > 0 ? led : topic.partitions }
    }
    const { partitions } = this.#candidates
    const pick = (): number => partitions[Math.floor(this.#random.float() * partitions.length)]!.index
    const queueLength = (index: number): number => queues[index]?.batches.length ?? 0
    const first = pick()
    if (queueLength(first) === 0) return first
    const second = pick()
    return queueLength(second) < queueLength(first) ? second : first
  }
}
