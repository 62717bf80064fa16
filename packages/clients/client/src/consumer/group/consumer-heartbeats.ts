import type { Uuid } from '@ottla/base'
import { ConsumerGroupHeartbeatRequestType, ErrorCode } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { groupCoordinator } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import {
  type HeartbeatResult,
  type HeartbeatState,
  type Heartbeats,
  memberFields,
  type SendToCoordinator,
} from './heartbeats.ts'
import { byTopic } from './member-protocol.ts'
import type { ConsumerGroupMetadata, MembershipOptions } from './membership.ts'

const requestType = ConsumerGroupHeartbeatRequestType

/**
 * Returns true if the coordinator supports the version of the protocol in Kafka 4.0. Earlier versions are not for
 * production.
 */
export async function servesConsumerProtocol(engine: Engine, groupId: string): Promise<boolean> {
  const coordinator = await engine.connect(groupCoordinator(groupId))
  return (coordinator.versionFor(requestType) ?? 0) >= 1
}

/** The messages of KIP-848. */
export class ConsumerHeartbeats implements Heartbeats {
  readonly name: string = 'ConsumerGroupHeartbeat'
  readonly #engine: Engine
  readonly #options: MembershipOptions
  /** The topics in the last acknowledged heartbeat. null after an error. */
  #sentTopics: readonly string[] | null = null
  #sentOwned: string | null = null

  constructor(engine: Engine, options: MembershipOptions) {
    this.#engine = engine
    this.#options = options
  }

  async send({ identity, topics, owned }: HeartbeatState, sendRequest: SendToCoordinator): Promise<HeartbeatResult> {
    const { rebalanceTimeoutMs, clientRack } = this.#options
    const ownedById = this.#groupByTopicId(owned)
    const ownedText = JSON.stringify(ownedById)
    const isFullHeartbeat = this.#sentOwned === null
    const request = requestType.create({
      ...memberFields(identity),
      rackId: isFullHeartbeat && clientRack !== '' ? clientRack : null,
      rebalanceTimeoutMs: isFullHeartbeat ? rebalanceTimeoutMs : -1,
      subscribedTopicNames: this.#sentTopics === topics ? null : [...topics],
      topicPartitions: this.#sentOwned === ownedText ? null : ownedById,
    })
    const response = await sendRequest(requestType, request)
    if (response.errorCode !== ErrorCode.NONE) return { ...response, target: null }
    this.#sentTopics = topics
    this.#sentOwned = ownedText
    if (response.assignment === null) return { ...response, target: null }
    const target = await this.#resolveTopicNames(response.assignment.topicPartitions, topics)
    const count = response.assignment.topicPartitions.reduce((sum, { partitions }) => sum + partitions.length, 0)
    if (target.length < count) this.#sentOwned = null
    return { ...response, target }
  }

  reset(): void {
    this.#sentTopics = null
    this.#sentOwned = null
  }

  leave(identity: ConsumerGroupMetadata, sendRequest: SendToCoordinator): Promise<unknown> {
    return sendRequest(requestType, requestType.create(memberFields(identity)))
  }

  #groupByTopicId(owned: readonly TopicPartition[]): { topicId: Uuid; partitions: number[]; unknownTags: null }[] {
    return byTopic(owned).flatMap(({ topic, partitions }) => {
      const topicId = this.#engine.metadata.topic(topic)?.id
      return topicId === undefined ? [] : [{ topicId, partitions: partitions.sort((a, b) => a - b), unknownTags: null }]
    })
  }

  /**
   * Adds the names of topics. Topics that are still unknown after a refresh are omitted. A later heartbeat contains
   * them again.
   */
  async #resolveTopicNames(
    assigned: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[],
    topics: readonly string[],
  ): Promise<TopicPartition[]> {
    const { metadata } = this.#engine
    if (assigned.some(({ topicId }) => metadata.topicById(topicId) === null)) {
      await this.#engine.refresh(topics).catch(() => {})
    }
    return assigned.flatMap(({ topicId, partitions }) => {
      const topic = metadata.topicById(topicId)?.name
      return topic === undefined ? [] : partitions.map((partition) => ({ topic, partition }))
    })
  }
}
