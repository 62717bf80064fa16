/** Single-partition ListOffsets, DeleteRecords and simple offset commits, without retries. */
import {
  createDeleteRecordsRequest,
  createDeleteRecordsRequestDeleteRecordsPartition,
  createDeleteRecordsRequestDeleteRecordsTopic,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  createOffsetFetchRequest,
  createOffsetFetchRequestGroup,
  createOffsetFetchRequestTopic,
  createOffsetFetchRequestTopics,
  DeleteRecordsRequestType,
  DeleteRecordsResponseType,
  ErrorCode,
  errorInfo,
  ListOffsetsRequestType,
  ListOffsetsResponseType,
  OffsetCommitRequestType,
  OffsetCommitResponseType,
  OffsetFetchRequestType,
  type OffsetFetchResponse,
  OffsetFetchResponseType,
} from '@ottla/protocol'
import type { CommitOp, CommittedOp, DeleteRecordsOp, History, OffsetsOp, Op, PartitionRef } from '../history.ts'
import { type Client, networkErrorName } from './client.ts'

/** Errors after which the request certainly has no effect. */
const DEFINITE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
])

/** The first version of OffsetCommit and OffsetFetch with topic ids. */
const FIRST_VERSION_WITH_IDS = 10
const FIRST_COMMIT_WITH_INSTANCE = 7
const FIRST_COMMIT_OF_CONSUMERS = 9
const FIRST_FETCH_WITH_GROUPS = 8

/** The group member that commits an offset. */
export interface Committer {
  readonly generation: number
  readonly memberId: string
  readonly instanceId: string | null
  /** True for KIP-848 members, whose requests the coordinator rejects in older versions. */
  readonly isConsumer?: boolean
}

const NO_MEMBER: Committer = { generation: -1, memberId: '', instanceId: null }

const LATEST = -1n
const EARLIEST = -2n

export class OffsetsClient {
  readonly #client: Client
  readonly #history: History

  constructor(client: Client, history: History) {
    this.#client = client
    this.#history = history
  }

  async listOffsets(topicPartition: PartitionRef, offsetSpec: OffsetsOp['offsetSpec']): Promise<Op<OffsetsOp>> {
    const op = this.#history.begin(this.#client.name, {
      kind: 'offsets',
      topicPartition,
      byName: true,
      offsetSpec,
      offset: -1,
      timestamp: -1,
      leaderEpoch: -1,
    })
    const timestamp = offsetSpec === 'latest' ? LATEST : offsetSpec === 'earliest' ? EARLIEST : BigInt(offsetSpec)
    const partition = createListOffsetsRequestListOffsetsPartition({
      partitionIndex: topicPartition.partition,
      timestamp,
    })
    await this.#sendOnce(op, async () => {
      const types = { request: ListOffsetsRequestType, response: ListOffsetsResponseType }
      const { response, broker } = await this.#client.call(
        types,
        1,
        () =>
          createListOffsetsRequest({
            replicaId: -1,
            topics: [createListOffsetsRequestListOffsetsTopic({ name: topicPartition.topic, partitions: [partition] })],
          }),
        await this.#client.leader(topicPartition),
      )
      const found = response.topics[0]!.partitions[0]!
      op.broker = broker
      op.offset = found.offset
      op.timestamp = Number(found.timestamp)
      op.leaderEpoch = found.leaderEpoch
      return found.errorCode
    })
    return op
  }

  async deleteRecords(topicPartition: PartitionRef, offset: number): Promise<Op<DeleteRecordsOp>> {
    const op = this.#history.begin(this.#client.name, {
      kind: 'delete-records',
      topicPartition,
      byName: true,
      offset,
      lowWatermark: -1,
    })
    const partition = createDeleteRecordsRequestDeleteRecordsPartition({
      partitionIndex: topicPartition.partition,
      offset,
    })
    await this.#sendOnce(op, async () => {
      const types = { request: DeleteRecordsRequestType, response: DeleteRecordsResponseType }
      const { response } = await this.#client.call(
        types,
        0,
        () =>
          createDeleteRecordsRequest({
            topics: [
              createDeleteRecordsRequestDeleteRecordsTopic({ name: topicPartition.topic, partitions: [partition] }),
            ],
            timeoutMs: 10_000,
          }),
        await this.#client.leader(topicPartition),
      )
      const deleted = response.topics[0]!.partitions[0]!
      op.lowWatermark = deleted.lowWatermark
      return deleted.errorCode
    })
    return op
  }

  /** Commits as a member of a generation, or for a group without members. */
  async commit(
    topicPartition: PartitionRef,
    group: string,
    offset: number,
    member: Committer = NO_MEMBER,
  ): Promise<Op<CommitOp>> {
    const coordinator = await this.#client.coordinator(group)
    const { generation, memberId, instanceId, isConsumer = false } = member
    const body: CommitOp = { kind: 'commit', topicPartition, byName: false, group, generation, memberId, offset }
    const op = this.#history.begin(this.#client.name, body)
    const partition = createOffsetCommitRequestPartition({
      partitionIndex: topicPartition.partition,
      committedOffset: BigInt(offset),
      committedMetadata: `by ${this.#client.name}`,
    })
    const minVersion = isConsumer ? FIRST_COMMIT_OF_CONSUMERS : instanceId === null ? 2 : FIRST_COMMIT_WITH_INSTANCE
    await this.#sendOnce(op, async () => {
      const types = { request: OffsetCommitRequestType, response: OffsetCommitResponseType }
      const { response } = await this.#client.call(
        types,
        minVersion,
        (version) => {
          op.byName = version < FIRST_VERSION_WITH_IDS
          return createOffsetCommitRequest({
            groupId: group,
            generationIdOrMemberEpoch: generation,
            memberId,
            groupInstanceId: instanceId,
            topics: [
              createOffsetCommitRequestTopic({
                name: topicPartition.topic,
                topicId: topicPartition.topicId,
                partitions: [partition],
              }),
            ],
          })
        },
        coordinator,
      )
      return response.topics[0]!.partitions[0]!.errorCode
    })
    return op
  }

  async committed(topicPartition: PartitionRef, group: string): Promise<Op<CommittedOp>> {
    const coordinator = await this.#client.coordinator(group)
    const body: CommittedOp = { kind: 'committed', topicPartition, byName: false, group, offset: -1 }
    const op = this.#history.begin(this.#client.name, body)
    op.broker = coordinator.address.host
    const { topic: name, topicId, partition } = topicPartition
    await this.#sendOnce(op, async () => {
      const types = { request: OffsetFetchRequestType, response: OffsetFetchResponseType }
      const { response, version } = await this.#client.call(
        types,
        1,
        (apiVersion) => {
          op.byName = apiVersion < FIRST_VERSION_WITH_IDS
          if (apiVersion < FIRST_FETCH_WITH_GROUPS) {
            const topics = [createOffsetFetchRequestTopic({ name, partitionIndexes: [partition] })]
            return createOffsetFetchRequest({ groupId: group, topics })
          }
          const topics = [createOffsetFetchRequestTopics({ name, topicId, partitionIndexes: [partition] })]
          return createOffsetFetchRequest({ groups: [createOffsetFetchRequestGroup({ groupId: group, topics })] })
        },
        coordinator,
      )
      return committedOffsetIn(op, response, version)
    })
    return op
  }

  /** Sends the request exactly once, because a retry would be a second operation. */
  async #sendOnce(op: Op, send: () => Promise<number>): Promise<void> {
    try {
      const code = await send()
      this.#client.onErrorCode(code)
      if (code === ErrorCode.NONE) this.#history.end(op, 'ok')
      else this.#history.end(op, DEFINITE_ERRORS.has(code) ? 'refused' : 'unknown', errorInfo(code).name)
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
    }
  }
}

function committedOffsetIn(op: Op<CommittedOp>, response: OffsetFetchResponse, version: number): number {
  const group = version >= FIRST_FETCH_WITH_GROUPS ? response.groups[0]! : response
  if (group.errorCode !== ErrorCode.NONE) return group.errorCode
  const found = group.topics[0]?.partitions[0]
  if (found === undefined) return ErrorCode.UNKNOWN_SERVER_ERROR
  op.offset = Number(found.committedOffset)
  return found.errorCode
}
