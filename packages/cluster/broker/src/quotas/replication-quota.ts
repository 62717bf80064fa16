/**
 * Limits how fast throttled replicas are copied, so that clients keep their bandwidth while partitions move (KIP-73).
 * Replicas in the ISR are never throttled. `leader.replication.throttled.rate` counts what this broker sends,
 * `follower.replication.throttled.rate` what it copies.
 */
import { type Clock, TokenBucket } from '@ottla/base'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { Partition } from '../replication/partition.ts'

/** Followers may use the default of `replica.fetch.wait.max.ms`, even if this broker has a lower value. */
const MIN_FETCH_WAIT_MS = 500

export interface ReplicationQuotaOptions {
  readonly side: 'leader' | 'follower'
  readonly brokerId: number
  readonly clock: Clock
  readonly metadata: MetadataView
}

export class ReplicationQuota {
  readonly #options: ReplicationQuotaOptions
  readonly #bucket = new TokenBucket({ perSecond: Infinity, burst: 0 })

  constructor(options: ReplicationQuotaOptions) {
    this.#options = options
  }

  /** True if the follower has to wait before it gets more records of this partition. */
  shouldThrottle(partition: Partition, followerId: number): boolean {
    return (
      this.#isLimited(partition, followerId) && this.#currentBucket().available(this.#options.clock.monotonic()) < 0
    )
  }

  copied(partition: Partition, followerId: number, bytes: number): void {
    if (bytes === 0 || !this.#isLimited(partition, followerId)) return
    this.#currentBucket().take(bytes, this.#options.clock.monotonic())
  }

  /** Reads the limit each time, because it can change. */
  #currentBucket(): TokenBucket {
    const { side, metadata } = this.#options
    const perSecond = Number(metadata.configs.brokerValue(`${side}.replication.throttled.rate`))
    // A throttled partition sits out a whole fetch, and must then be able to catch up on that time.
    const burstMs = 2 * Math.max(MIN_FETCH_WAIT_MS, Number(metadata.configs.brokerValue('replica.fetch.wait.max.ms')))
    this.#bucket.limit = { perSecond, burst: (perSecond * burstMs) / 1000 }
    return this.#bucket
  }

  #isLimited({ topic, index, registration }: Partition, followerId: number): boolean {
    const { side, brokerId, metadata } = this.#options
    const throttled = metadata.topicConfig(topic).throttledReplicas[side]
    if (throttled.size === 0) return false
    return (throttled.has('*') || throttled.has(`${index}:${brokerId}`)) && !registration.isr.includes(followerId)
  }
}
