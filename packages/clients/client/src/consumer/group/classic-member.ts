import type { Timer } from '@ottla/base'
import type { JoinGroupRequest, JoinGroupResponse, SyncGroupRequest } from '@ottla/protocol'
import { requireSync } from '../../callbacks.ts'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { Engine } from '../../engine/engine.ts'
import { keyOf } from '../assigned-partition.ts'
import type { PartitionAssignor } from './assignor.ts'
import { ClassicRebalancer, type RebalanceHandler } from './classic-rebalancer.ts'
import { GroupLeader } from './leader.ts'
import { decodeAssignment, encodeSubscription } from './member-protocol.ts'
import type { Assignee, ConsumerGroupMetadata, Membership, MembershipOptions } from './membership.ts'

/** A consumer in a group with the classic protocol. One of the members assigns the partitions. */
export class ClassicMember implements Membership, RebalanceHandler {
  readonly protocolType: string = 'consumer'
  readonly #engine: Engine
  readonly #options: MembershipOptions
  readonly #assignors: readonly PartitionAssignor[]
  readonly #assignee: Assignee
  readonly #leader: GroupLeader
  readonly #rebalancer: ClassicRebalancer
  /** True if an assignor is not cooperative. Then all members stop reading before each rebalance. */
  readonly #eager: boolean
  #topics: readonly string[]
  /** The last assignment of this member. null before the first one. */
  #lastAssignment: readonly TopicPartition[] | null = null
  /** Triggers the follow-up rebalance that the assignor requested. */
  #followUpRebalance: Timer | null = null

  constructor(
    engine: Engine,
    options: MembershipOptions,
    topics: readonly string[],
    assignors: readonly PartitionAssignor[],
    assignee: Assignee,
  ) {
    this.#engine = engine
    this.#options = options
    this.#topics = topics
    this.#assignors = assignors
    this.#assignee = assignee
    this.#eager = assignors.some(({ cooperative }) => cooperative !== true)
    this.#rebalancer = new ClassicRebalancer(engine, options, this)
    this.#leader = new GroupLeader(engine, assignors, () => this.#rebalancer.rejoin())
  }

  get identity(): ConsumerGroupMetadata {
    return this.#rebalancer.identity
  }

  get isStable(): boolean {
    return this.#rebalancer.isStable
  }

  get pendingSync(): Promise<unknown> {
    return this.#rebalancer.pendingSync
  }

  start(): void {
    this.#rebalancer.start()
  }

  subscribe(topics: readonly string[]): void {
    this.#topics = topics
    this.#rebalancer.rejoin()
  }

  async leave(reason?: string): Promise<void> {
    try {
      await this.#rebalancer.leave(reason)
    } finally {
      this.#leader.stop()
      this.#followUpRebalance?.cancel()
    }
  }

  /** A leader reassigns the partitions of unsubscribed topics at once, without waiting for their revocation. */
  async prepare(): Promise<void> {
    const { owned } = this.#assignee
    const subscribed = new Set(this.#topics)
    await this.#assignee.revoked(this.#eager ? owned : owned.filter(({ topic }) => !subscribed.has(topic)))
  }

  protocols(): JoinGroupRequest['protocols'] {
    const { owned } = this.#assignee
    const { clientRack } = this.#options
    const generation = this.identity.generationId
    // A topic that was unsubscribed after `prepare` stays for one more rebalance, in which `take` revokes it.
    const topics = [...new Set([...this.#topics, ...owned.map(({ topic }) => topic)])]
    return this.#assignors.map((assignor) => ({
      name: assignor.name,
      metadata: encodeSubscription(
        {
          topics,
          owned,
          generation,
          rack: clientRack === '' ? null : clientRack,
          userData: requireSync('userData', assignor.userData?.(this.#lastAssignment ?? owned, generation)) ?? null,
        },
        assignor.subscriptionVersion,
      ),
      unknownTags: null,
    }))
  }

  assign(response: JoinGroupResponse): Promise<SyncGroupRequest['assignments']> {
    return this.#leader.assign(response)
  }

  /** Revoked partitions need a second rebalance to reach their new owners. */
  async take(assignment: Buffer): Promise<boolean> {
    const { partitions, userData } = decodeAssignment(assignment)
    this.#notifyAssignor(userData)
    // KafkaJS gives each member partitions of all topics, also of those that the member has not subscribed to.
    const assigned = partitions.filter(({ topic }) => this.#topics.includes(topic))
    if (assigned.length < partitions.length) {
      this.#assignee.unsubscribed?.([...new Set(partitions.map(({ topic }) => topic))], this.#topics)
    }
    const { owned } = this.#assignee
    const target = new Set(assigned.map(({ topic, partition }) => keyOf(topic, partition)))
    const ownedKeys = new Set(owned.map(({ topic, partition }) => keyOf(topic, partition)))
    const revoked = owned.filter(({ topic, partition }) => !target.has(keyOf(topic, partition)))
    if (revoked.length > 0) await this.#assignee.revoked(revoked)
    this.#lastAssignment = assigned
    await this.#assignee.assigned(assigned.filter(({ topic, partition }) => !ownedKeys.has(keyOf(topic, partition))))
    return revoked.length > 0
  }

  async release(): Promise<void> {
    await this.#assignee.revoked(this.#assignee.owned)
  }

  async lost(failure?: Error): Promise<void> {
    await this.#assignee.lost(this.#assignee.owned, failure)
    this.#lastAssignment = null
  }

  failed(error: Error): void {
    this.#leader.stop()
    this.#followUpRebalance?.cancel()
    this.#assignee.failed(error)
  }

  #notifyAssignor(userData: Buffer | null): void {
    const { clock } = this.#engine.world
    const assignor = this.#assignors.find(({ name }) => name === this.identity.assignor)
    const time = requireSync('onAssignment', assignor?.onAssignment?.(userData)) ?? null
    this.#followUpRebalance?.cancel()
    if (time !== null) {
      this.#followUpRebalance = clock.schedule(Math.max(0, time - clock.now()), () => this.#rebalancer.rejoin())
    }
  }
}
