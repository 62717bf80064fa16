import {
  ConsumerProtocolAssignmentType,
  ConsumerProtocolSubscriptionType,
  createConsumerProtocolSubscription,
  createHeartbeatRequest,
  createJoinGroupRequest,
  createJoinGroupRequestProtocol,
  createSyncGroupRequest,
  createSyncGroupRequestAssignment,
  decodeConsumerMessage,
  ErrorCode,
  encodeConsumerMessage,
  type JoinGroupResponse,
} from '@ottla/protocol'
import { encodeAssignment, partitionsOf, readSubscription } from '../group/consumer/embedded-protocol.ts'
import type { ShardWorld } from './shard-world.ts'

/** A classic protocol client of the group `g`, which assigns the partitions when it is the leader. */
export class ClassicMember {
  readonly #world: ShardWorld
  readonly #topics: readonly string[]
  /** True if it keeps its partitions while it joins again (KIP-429). */
  readonly #isCooperative: boolean
  id = ''
  generation = -1
  /** As `id/partition`, with the topic's id. */
  owned: Set<string> = new Set()
  #step: 'join' | 'joining' | 'syncing' | 'member' = 'join'

  constructor(world: ShardWorld, topics: readonly string[], isCooperative: boolean) {
    this.#world = world
    this.#topics = topics
    this.#isCooperative = isCooperative
  }

  /** Sends the next request, if it does not wait for a response. */
  act(): void {
    if (this.#step === 'join') this.#join()
    else if (this.#step === 'member') this.#heartbeat()
  }

  leave(): void {
    const { id: memberId } = this
    this.#world.execute((shard, now) => shard.leave('g', [{ memberId, groupInstanceId: null }], now))
    this.owned.clear()
  }

  #join(): void {
    if (!this.#isCooperative) this.owned.clear()
    this.#step = 'joining'
    const subscription = createConsumerProtocolSubscription({
      topics: [...this.#topics],
      ownedPartitions: this.#ownedByTopicName(),
    })
    const metadata = encodeConsumerMessage(ConsumerProtocolSubscriptionType, subscription, 1)
    const request = createJoinGroupRequest({
      groupId: 'g',
      memberId: this.id,
      protocolType: 'consumer',
      protocols: [createJoinGroupRequestProtocol({ name: 'range', metadata })],
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 60_000,
    })
    const context = { apiVersion: 9, clientId: 'old', clientHost: '/127.0.0.1' }
    this.#world.run((shard, now) => shard.join(request, context, now, (response) => this.#joined(response)))
  }

  #joined({ errorCode, memberId, generationId, leader, members }: JoinGroupResponse): void {
    if (errorCode !== ErrorCode.NONE) {
      this.#failed(errorCode, memberId)
      return
    }
    this.id = memberId
    this.generation = generationId
    this.#step = 'syncing'
    const assignments = leader === memberId ? this.#assign(members) : []
    const request = createSyncGroupRequest({
      groupId: 'g',
      memberId,
      generationId,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments,
    })
    this.#world.run((shard) =>
      shard.sync(request, (response) => {
        if (response.errorCode === ErrorCode.NONE) this.#synced(response.assignment)
        else this.#failed(response.errorCode, this.id)
      }),
    )
  }

  #synced(assignment: Buffer): void {
    this.#step = 'member'
    const { assignedPartitions } = decodeConsumerMessage(ConsumerProtocolAssignmentType, assignment)
    const next = assignedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => `${this.#world.topics.idOf(topic)}/${partition}`),
    )
    const isGivingUp = [...this.owned].some((partition) => !next.includes(partition))
    this.owned = new Set(next)
    // A cooperative member joins again when it has given up partitions.
    if (this.#isCooperative && isGivingUp) this.#step = 'join'
  }

  #heartbeat(): void {
    const request = createHeartbeatRequest({ groupId: 'g', memberId: this.id, generationId: this.generation })
    const errorCode = this.#world.shard.heartbeat(request)
    if (errorCode !== ErrorCode.NONE) this.#failed(errorCode, this.id)
  }

  #failed(errorCode: number, memberId: string): void {
    this.#step = 'join'
    if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.id = memberId
    if (errorCode === ErrorCode.MEMBER_ID_REQUIRED || errorCode === ErrorCode.REBALANCE_IN_PROGRESS) return
    this.owned.clear()
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.id = ''
  }

  #ownedByTopicName(): { topic: string; partitions: number[]; unknownTags: null }[] {
    const { topics } = this.#world
    return [...this.owned].map((key) => {
      const slash = key.lastIndexOf('/')
      return {
        topic: topics.nameOf(key.slice(0, slash))!,
        partitions: [Number(key.slice(slash + 1))],
        unknownTags: null,
      }
    })
  }

  /**
   * Each member keeps its partitions, but not more than its share. Partitions that a member gives up get a new owner in
   * the next rebalance.
   */
  #assign(members: JoinGroupResponse['members']): ReturnType<typeof createSyncGroupRequestAssignment>[] {
    const { topics } = this.#world
    const all = this.#topics.flatMap((topic) =>
      Array.from({ length: topics.partitionCountOf(topic) ?? 0 }, (_, i) => `${topics.idOf(topic)}/${i}`),
    )
    const shares = members.map(({ metadata }) => ({
      metadata,
      before: partitionsOf(readSubscription(metadata)!.ownedPartitions, topics),
      partitions: new Set<string>(),
    }))
    const maxPerMember = Math.ceil(all.length / members.length)
    for (const partition of all) {
      const owner = shares.find(({ before }) => before.has(partition))
      const next = owner ?? shares.reduce((a, b) => (b.partitions.size < a.partitions.size ? b : a))
      if (next.partitions.size < maxPerMember) next.partitions.add(partition)
    }
    return members.map(({ memberId }, i) =>
      createSyncGroupRequestAssignment({
        memberId,
        assignment: encodeAssignment(shares[i]!.partitions, shares[i]!.metadata, topics),
      }),
    )
  }
}
