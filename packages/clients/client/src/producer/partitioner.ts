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
  #stickyPartition = -1
  #stickyBytes = 0
  #candidates: { readonly topic: TopicInfo; readonly partitions: TopicInfo['partitions'] } | null = null

  constructor(random: Random, switchAfterBytes: number) {
    this.#random = random
    this.#switchAfterBytes = switchAfterBytes
  }

  choose(topic: TopicInfo, queues: readonly PartitionQueue[], key: Encoded | null, valueLength: number): number {
    const count = topic.partitions.length
    if (key !== null) return partitionOfKey(typeof key === 'string' ? Buffer.from(key) : key, count)
    this.#stickyBytes += valueLength
    const leader = topic.partitions[this.#stickyPartition]?.leader ?? -1
    if (leader < 0 || this.#stickyBytes >= this.#switchAfterBytes) {
      this.#stickyPartition = this.#pickPartition(topic, queues)
      this.#stickyBytes = valueLength
    }
    return this.#stickyPartition
  }

  /** Takes the shorter queue of two random partitions, which avoids slow brokers without visiting every queue. */
  #pickPartition(topic: TopicInfo, queues: readonly PartitionQueue[]): number {
    if (this.#candidates?.topic !== topic) {
      const available = topic.partitions.filter((partition) => partition.leader >= 0)
      this.#candidates = { topic, partitions: available.length > 0 ? available : topic.partitions }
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
