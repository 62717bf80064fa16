/**
 * A group whose offsets expire soon. A client commits an offset with a short retention, and a member reads the topic
 * for longer than that. The client also tries to delete the group, with and without the member.
 */
import { randomUuid } from '@ottla/base'
import {
  ConsumerGroupHeartbeatRequestType,
  ConsumerGroupHeartbeatResponseType,
  createConsumerGroupHeartbeatRequest,
  createDeleteGroupsRequest,
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  DeleteGroupsRequestType,
  DeleteGroupsResponseType,
  OffsetCommitRequestType,
  OffsetCommitResponseType,
} from '@ottla/protocol'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { OffsetsClient } from '../client/offsets.ts'
import { Prober } from '../client/prober.ts'
import { CONSUMER_SESSION_MS } from '../consumer-ops.ts'
import type { History, PartitionRef } from '../history.ts'
import type { World } from '../world.ts'
import { GROUP } from './consumer-group.ts'
import { GROUPS } from './groups.ts'

const TOPIC = 'leases'
/** Only these versions of OffsetCommit have a retention. */
const VERSIONS_WITH_RETENTION = [2, 4] as const
const RETENTIONS_MS = [300, 600_000]
const PAUSE_MS = 1_500
const LEAVE_EPOCH = -1

export class ShortLivedGroups {
  readonly #history: History
  readonly #client: Client
  readonly #prober: Prober
  #partition!: PartitionRef
  #isFinished = false

  constructor(world: World, history: History) {
    this.#history = history
    this.#client = new Client(world, 'landlord')
    this.#prober = new Prober(this.#client, history, 'tenants')
  }

  async prepare(): Promise<void> {
    const { topic, topicId } = await new Admin(this.#client, this.#history).createTopic(TOPIC, 1)
    this.#partition = { topic, topicId, partition: 0 }
    // The coordinator deletes a group without members and offsets, and its generations begin again. So the other groups
    // get an offset that stays.
    const offsets = new OffsetsClient(this.#client, this.#history)
    for (const group of new Set([...GROUPS, GROUP])) {
      while ((await offsets.commit(this.#partition, group, 0)).outcome !== 'ok') await this.#client.pause(200)
    }
  }

  async run(): Promise<void> {
    const { random } = this.#client
    for (let offset = 1; !this.#isFinished; offset++) {
      await this.#commit(offset, random.pick(RETENTIONS_MS))
      const memberId = randomUuid(random)
      await this.#heartbeat(memberId, 0)
      await this.#client.pause(PAUSE_MS)
      if (random.chance(0.5)) await this.#deleteGroup()
      await this.#heartbeat(memberId, LEAVE_EPOCH)
      if (random.chance(0.5)) await this.#deleteGroup()
      await this.#client.pause(PAUSE_MS)
      await this.#prober.fetchOffset(this.#partition, false)
    }
    this.#client.close()
  }

  finish(): void {
    this.#isFinished = true
  }

  async #commit(offset: number, retentionTimeMs: number): Promise<void> {
    const partitions = [createOffsetCommitRequestPartition({ partitionIndex: 0, committedOffset: BigInt(offset) })]
    const topics = [createOffsetCommitRequestTopic({ name: TOPIC, partitions })]
    await this.#prober.send({
      step: 'commit-offset',
      number: offset,
      types: { request: OffsetCommitRequestType, response: OffsetCommitResponseType },
      versions: VERSIONS_WITH_RETENTION,
      request: createOffsetCommitRequest({ groupId: this.#prober.subject, retentionTimeMs, topics }),
      errorOf: (response) => response.topics[0]!.partitions[0]!.errorCode,
    })
  }

  async #heartbeat(memberId: string, memberEpoch: number): Promise<void> {
    const joining = { rebalanceTimeoutMs: CONSUMER_SESSION_MS, subscribedTopicNames: [TOPIC], topicPartitions: [] }
    const identity = { groupId: this.#prober.subject, memberId, memberEpoch }
    await this.#prober.send({
      step: 'heartbeat',
      number: memberEpoch,
      types: { request: ConsumerGroupHeartbeatRequestType, response: ConsumerGroupHeartbeatResponseType },
      versions: [1],
      request: createConsumerGroupHeartbeatRequest({ ...identity, ...(memberEpoch === 0 ? joining : {}) }),
      errorOf: ({ errorCode }) => errorCode,
    })
  }

  async #deleteGroup(): Promise<void> {
    await this.#prober.send({
      step: 'delete-group',
      number: 0,
      types: { request: DeleteGroupsRequestType, response: DeleteGroupsResponseType },
      versions: [0],
      request: createDeleteGroupsRequest({ groupsNames: [this.#prober.subject] }),
      errorOf: ({ results }) => results[0]!.errorCode,
    })
  }
}
