/**
 * Limits how fast throttled replicas are copied, so that clients keep their bandwidth while partitions move (KIP-73).
 * Replicas in the ISR are never throttled. `leader.replication.throttled.rate` counts what this broker sends,
 * `follower.replication.throttled.rate` what it copies.
 *
 * A replica that has caught up is not held back either, because `acks=all` writes already wait for it. Its bytes still
 * count until it joins the ISR. On the follower's side, `ReplicaFetcher` applies this exemption.
 *
 * The balancer's moves have a separate limit, so that it never has to change an operator's throttle. Both can apply.
 */
import { type Clock, TokenBucket } from '@ottla/base'
import { balancerMoveKey } from '@ottla/protocol'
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
  readonly #balancerBucket = new TokenBucket({ perSecond: Infinity, burst: 0 })

  constructor(options: ReplicationQuotaOptions) {
    this.#options = options
  }

  /** True if the follower has to wait before it gets more records of this partition. */
  shouldThrottle(partition: Partition, followerId: number): boolean {
    if (partition.registration.isr.includes(followerId)) return false
    if (partition.leaderRole?.isr.isAwaited(followerId, partition.log!.writtenOffset) === true) return false
    return this.#bucketsFor(partition, followerId).some(
      (bucket) => bucket.available(this.#options.clock.monotonic()) < 0,
    )
  }

  copied(partition: Partition, followerId: number, bytes: number): void {
    if (bytes === 0 || partition.registration.isr.includes(followerId)) return
    for (const bucket of this.#bucketsFor(partition, followerId)) bucket.take(bytes, this.#options.clock.monotonic())
  }

  /** Reads the limits each time, because they can change. */
  #bucketsFor({ topic, topicId, index, registration }: Partition, followerId: number): TokenBucket[] {
    const { side, brokerId, metadata } = this.#options
    const buckets: TokenBucket[] = []
    const throttled = metadata.topicConfig(topic).throttledReplicas[side]
    if (throttled.has('*') || throttled.has(`${index}:${brokerId}`)) {
      buckets.push(
        this.#withLimit(this.#bucket, Number(metadata.configs.brokerValue(`${side}.replication.throttled.rate`))),
      )
    }
    const { moves, settings } = metadata.balancerConfig
    if (registration.addingReplicas.includes(followerId) && moves.has(balancerMoveKey(topicId, index))) {
      buckets.push(this.#withLimit(this.#balancerBucket, settings.throttleBytesPerSecond))
    }
    return buckets
  }

  #withLimit(bucket: TokenBucket, perSecond: number): TokenBucket {
    const { configs } = this.#options.metadata
    // A throttled partition sits out a whole fetch, and must then be able to catch up on that time.
    const burstMs = 2 * Math.max(MIN_FETCH_WAIT_MS, Number(configs.brokerValue('replica.fetch.wait.max.ms')))
    bucket.limit = { perSecond, burst: (perSecond * burstMs) / 1000 }
    return bucket
  }
}
