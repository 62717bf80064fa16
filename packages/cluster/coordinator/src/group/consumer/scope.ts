import type { Logger, Random } from '@ottla/base'
import type { ConsumerGroupHeartbeatRequest } from '@ottla/protocol'
import type { ShardTimers } from '@ottla/state-machine'
import type { GroupConfig } from '../config.ts'
import type { GroupRequestContext, TopicCatalog } from '../context.ts'
import type { GroupObserver } from '../observer.ts'
import type { GroupRecord } from '../records.ts'
import type { StoredConsumerGroup } from './stored-group.ts'

/** The last comparison of a group's subscriptions with the topics. */
interface SubscriptionCheck {
  readonly topicsVersion: number
  /** The result. The group has another hash if the records of that result were lost. */
  readonly metadataHash: bigint
  readonly timestamp: number
}

/** The dependencies of operations on a consumer group. */
export interface ConsumerScope {
  readonly config: GroupConfig
  readonly timers: ShardTimers<GroupRecord>
  readonly random: Random
  readonly logger: Logger
  readonly observer: GroupObserver
  readonly topics: TopicCatalog
  readonly subscriptionChecks: WeakMap<StoredConsumerGroup, SubscriptionCheck>
  /** Timer keys of members with the classic protocol that must send JoinGroup or SyncGroup. */
  readonly joinSyncTimers: Set<string>
  /**
   * Call this when the group becomes a classic group. The classic group rebalances as soon as its records are replayed.
   */
  onDowngrade(groupId: string): void
  findConsumerGroup(groupId: string): StoredConsumerGroup | null
}

export interface ConsumerHeartbeat {
  readonly request: ConsumerGroupHeartbeatRequest
  readonly context: GroupRequestContext
  /** Returns the topics that the client may describe. A pattern matches only these. */
  readonly describable: (topics: readonly string[]) => { has(topic: string): boolean }
}
