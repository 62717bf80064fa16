import type { Random } from '@ottla/base'
import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  createConsumerGroupHeartbeatRequest,
  ErrorCode,
} from '@ottla/protocol'
import { ShardWorld } from './shard-world.ts'

const EVERYTHING = { has: () => true }

/** Sends one heartbeat to the group `g`. */
export function beat(
  world: ShardWorld,
  request: Partial<ConsumerGroupHeartbeatRequest>,
  describableTopics: { has(topic: string): boolean } = EVERYTHING,
): ConsumerGroupHeartbeatResponse {
  const fullRequest = createConsumerGroupHeartbeatRequest({ groupId: 'g', ...request })
  const context = { apiVersion: 1, clientId: 'c', clientHost: '/127.0.0.1' }
  return world.execute((shard, now) =>
    shard.consumerHeartbeat({ request: fullRequest, context, describable: () => describableTopics }, now),
  )
}

/** A client of the group `g` that follows the protocol of KIP-848. */
export class Member {
  readonly #world: ShardWorld
  readonly #joinFields: Partial<ConsumerGroupHeartbeatRequest>
  readonly id: string
  epoch = 0
  owned: Set<string> = new Set()
  #target = new Set<string>()
  #isReported = true
  /** After a lost response, the next heartbeat has all fields. Then the response has the partitions again. */
  #needsFullRequest = false

  constructor(world: ShardWorld, id: string, first: Partial<ConsumerGroupHeartbeatRequest> = {}) {
    this.#world = world
    this.id = id
    this.#joinFields = { subscribedTopicNames: ['t'], ...first }
  }

  /** `isLost`: the client gets no response. */
  beat(isLost = false): number {
    const { epoch, id: memberId } = this
    const fullRequest = { ...this.#joinFields, rebalanceTimeoutMs: 60_000, topicPartitions: grouped(this.owned) }
    const response = beat(this.#world, {
      memberId,
      memberEpoch: epoch,
      instanceId: this.#joinFields.instanceId ?? null,
      ...(epoch === 0 || this.#needsFullRequest
        ? fullRequest
        : this.#isReported
          ? {}
          : { topicPartitions: grouped(this.owned) }),
    })
    this.#needsFullRequest = isLost
    if (isLost) return ErrorCode.NETWORK_EXCEPTION
    if (response.errorCode !== ErrorCode.NONE) {
      this.epoch = 0
      this.owned.clear()
      this.#target.clear()
      return response.errorCode
    }
    this.epoch = response.memberEpoch
    this.#isReported = true
    if (response.assignment !== null) {
      const { topicPartitions } = response.assignment
      this.#target = new Set(
        topicPartitions.flatMap(({ topicId, partitions }) => partitions.map((p) => `${topicId}/${p}`)),
      )
    }
    return ErrorCode.NONE
  }

  /** Revokes partitions first, and takes new ones in another step. */
  follow(): void {
    const revoked = [...this.owned].filter((partition) => !this.#target.has(partition))
    if (revoked.length > 0) {
      for (const partition of revoked) this.owned.delete(partition)
    } else {
      for (const partition of this.#target) this.owned.add(partition)
    }
    this.#isReported = false
  }

  leave(memberEpoch = -1): void {
    beat(this.#world, { memberId: this.id, memberEpoch, instanceId: this.#joinFields.instanceId ?? null })
    this.owned.clear()
    this.epoch = 0
  }
}

function grouped(keys: ReadonlySet<string>): ConsumerGroupHeartbeatRequest['topicPartitions'] {
  return Array.from(keys, (key) => ({
    topicId: key.slice(0, 22),
    partitions: [Number(key.slice(23))],
    unknownTags: null,
  }))
}

/** Sends heartbeats until the members have their partitions. */
export function settle(...members: Member[]): void {
  for (let i = 0; i < 8; i++) {
    for (const member of members) {
      member.beat()
      member.follow()
    }
  }
}

/** `topics` has the number of partitions of each topic. */
export function worldWith(random: Random, topics: Record<string, number>): ShardWorld {
  const world = new ShardWorld(random, {})
  for (const [name, partitions] of Object.entries(topics)) world.topics.set(name, partitions)
  return world
}
