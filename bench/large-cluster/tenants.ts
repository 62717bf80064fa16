/** The contents of the large cluster, and what its applications do. Everything here works with any Kafka. */

import { forEachConcurrently } from '@ottla/base'
import { chunksOf } from '@ottla/base/arrays'
import type { Kafka, NewAcl } from '@ottla/client'
import {
  ConsumerProtocolAssignmentType,
  ConsumerProtocolSubscriptionType,
  createConsumerProtocolAssignment,
  createConsumerProtocolSubscription,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  ErrorCode,
  encodeConsumerMessage,
  HeartbeatRequestType,
  JoinGroupRequestType,
  OffsetCommitRequestType,
  SyncGroupRequestType,
} from '@ottla/protocol'
import { sleep } from '../../interop/harness/process.ts'

export const USER = 'app'
export const LARGE_GROUP = 'indexers'
const PARTITIONS_PER_TOPIC = 50
export const OFFSETS_PER_GROUP = 10
const TOPICS_PER_REQUEST = 20
const HEARTBEAT_INTERVAL_MS = 3000
const SESSION_TIMEOUT_MS = 120_000
/** At every size, the large group's record and the abandoned group's tombstones exceed `message.max.bytes`. */
const OVERSIZED_BYTES = 1_200_000

const range = (length: number): number[] => Array.from({ length }, (_, index) => index)
const coordinatorOf = (key: string) => ({ kind: 'coordinator', type: 0, key }) as const

export class Tenants {
  readonly partitions: number
  readonly topics: readonly string[]
  readonly groups: readonly string[]
  readonly memberCount: number
  readonly abandonedGroup: string

  /** All other counts are proportional to `partitions`, which must be a multiple of 500. */
  constructor(partitions: number) {
    if (!(partitions > 0 && partitions % 500 === 0)) throw new Error('the partition count must be a multiple of 500')
    this.partitions = partitions
    this.topics = range(partitions / PARTITIONS_PER_TOPIC).map((index) => `production.commerce.service-${index}.events`)
    this.groups = range(partitions / 5).map((index) => `application-${index}`)
    this.memberCount = partitions / 20
    this.abandonedGroup = 'retired-connector-'.padEnd(OVERSIZED_BYTES / partitions, 'x')
  }

  /** Creates as many ACLs as partitions, and those that `USER` needs. */
  async createAcls(superUser: Kafka): Promise<void> {
    const { acls } = superUser.admin()
    const own = { principal: `User:${USER}`, operation: 'all' } as const
    await acls.create([
      { ...own, resource: 'topic', name: 'production.', pattern: 'prefixed' },
      { ...own, resource: 'group', name: '*' },
      { ...own, resource: 'cluster', name: 'kafka-cluster', operation: 'describe' },
    ])
    for (const name of this.topics) {
      const readers = range(PARTITIONS_PER_TOPIC).map((team): NewAcl => {
        const pattern = team % 5 === 0 ? 'prefixed' : 'literal'
        return { principal: `User:team-${team}`, operation: 'read', resource: 'topic', name, pattern }
      })
      await acls.create(readers)
    }
  }

  /** Writes one record to each partition, so that every group lags. */
  async createTopics(kafka: Kafka): Promise<void> {
    await using producer = kafka.producer()
    const records = range(PARTITIONS_PER_TOPIC).map((partition) => ({ partition, value: 'x'.repeat(1000) }))
    for (const names of chunksOf(this.topics, TOPICS_PER_REQUEST)) {
      await kafka.admin().topics.create(names.map((name) => ({ name, partitions: PARTITIONS_PER_TOPIC })))
      await Promise.all(names.map((name) => producer.sendBatch(name, records)))
    }
  }

  async createGroups(kafka: Kafka): Promise<void> {
    await forEachConcurrently(this.groups.entries(), 20, async ([index, groupId]) => {
      const topic = this.topics[index % this.topics.length]!
      const offsets = range(OFFSETS_PER_GROUP).map((partition) => ({ topic, partition, offset: 0 }))
      await kafka.admin().groups.commit(groupId, offsets)
    })
  }

  /** Commits an offset for every partition. Up to version 4, a commit can set its own retention. */
  async abandonGroup({ engine }: Kafka, expiresAtMs: number): Promise<void> {
    const groupId = this.abandonedGroup
    const partitions = range(PARTITIONS_PER_TOPIC).map((partitionIndex) =>
      createOffsetCommitRequestPartition({ partitionIndex }),
    )
    for (const name of this.topics) {
      const topics = [createOffsetCommitRequestTopic({ name, partitions })]
      const retentionTimeMs = Math.max(1, expiresAtMs - Date.now())
      const body = OffsetCommitRequestType.create({ groupId, topics, retentionTimeMs })
      await engine.call(OffsetCommitRequestType, body, coordinatorOf(groupId), {
        maxVersion: 4,
        errorOf: (response) => response.topics[0]!.partitions[0]!.errorCode,
      })
    }
  }

  /** Forms a classic group with one member per client. Resolves to a heartbeat loop for each. They fetch nothing. */
  async formLargeGroup(clients: readonly Kafka[]): Promise<((signal: AbortSignal) => Promise<void>)[]> {
    const groupId = LARGE_GROUP
    const coordinator = coordinatorOf(groupId)
    const topics = this.topics.slice(0, this.topics.length / 2)
    const userData = Buffer.alloc(Math.max(0, Math.ceil(OVERSIZED_BYTES / clients.length) - topics.join().length))
    const subscription = createConsumerProtocolSubscription({ topics, userData })
    const metadata = encodeConsumerMessage(ConsumerProtocolSubscriptionType, subscription, 0)
    const join = ({ engine }: Kafka, memberId: string) => {
      const body = JoinGroupRequestType.create({
        groupId,
        memberId,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata, unknownTags: null }],
      })
      return engine.call(JoinGroupRequestType, body, coordinator, {
        errorOf: ({ errorCode }) => (errorCode === ErrorCode.MEMBER_ID_REQUIRED ? ErrorCode.NONE : errorCode),
      })
    }
    // Without an offset, the group could expire while all its members are still pending.
    await clients[0]!.admin().groups.commit(groupId, [{ topic: topics[0]!, partition: 0, offset: 0 }])
    const memberIds: string[] = []
    for (const client of clients) memberIds.push((await join(client, '')).memberId)
    const joins = await Promise.all(clients.map((client, index) => join(client, memberIds[index]!)))
    return await Promise.all(
      clients.map(async ({ engine }, index) => {
        const { memberId, generationId, members, protocolType, protocolName } = joins[index]!
        const member = { groupId, memberId, generationId }
        const assignments = members.map((other, rank) => {
          return { memberId: other.memberId, assignment: assignmentOf(rank, members.length, topics), unknownTags: null }
        })
        const sync = SyncGroupRequestType.create({ ...member, protocolType, protocolName, assignments })
        await engine.call(SyncGroupRequestType, sync, coordinator)
        return async (signal: AbortSignal) => {
          await sleep((HEARTBEAT_INTERVAL_MS * index) / clients.length)
          while (!signal.aborted) {
            await engine.call(HeartbeatRequestType, HeartbeatRequestType.create(member), coordinator)
            await sleep(HEARTBEAT_INTERVAL_MS)
          }
        }
      }),
    )
  }
}

function assignmentOf(rank: number, memberCount: number, topics: readonly string[]): Buffer {
  const count = (topics.length * PARTITIONS_PER_TOPIC) / memberCount
  const topic = topics[Math.floor((rank * count) / PARTITIONS_PER_TOPIC)]!
  const partitions = range(count).map((index) => (rank * count + index) % PARTITIONS_PER_TOPIC)
  const assignment = createConsumerProtocolAssignment({
    assignedPartitions: [{ topic, partitions }],
  })
  return encodeConsumerMessage(ConsumerProtocolAssignmentType, assignment, 0)
}
