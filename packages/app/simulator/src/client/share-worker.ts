/**
 * A member of a share group, one request at a time. It reads one partition, and keeps only one share session. Its
 * process may vanish, and the next one has a new member id.
 */
import { randomUuid } from '@ottla/base'
import {
  createShareAcknowledgeRequest,
  createShareAcknowledgeRequestAcknowledgementBatch,
  createShareAcknowledgeRequestAcknowledgePartition,
  createShareAcknowledgeRequestAcknowledgeTopic,
  createShareFetchRequest,
  createShareFetchRequestFetchPartition,
  createShareFetchRequestFetchTopic,
  createShareGroupHeartbeatRequest,
  ErrorCode,
  errorInfo,
  ShareAcknowledgeRequestType,
  ShareAcknowledgeResponseType,
  ShareFetchRequestType,
  type ShareFetchResponsePartitionData,
  ShareFetchResponseType,
  ShareGroupHeartbeatRequestType,
  ShareGroupHeartbeatResponseType,
  toSingleBuffer,
} from '@ottla/protocol'
import type { History, Op, PartitionRef, SeenRecord } from '../history.ts'
import type { AcknowledgeOp, AcknowledgeType, DeliverOp, Delivery } from '../share-ops.ts'
import { type Client, networkErrorName } from './client.ts'
import { readInto } from './consumer.ts'

const ACKNOWLEDGE_TYPE_CODES: Readonly<Record<AcknowledgeType, number>> = { accept: 1, release: 2, reject: 3, renew: 4 }
const FIRST_VERSION_WITH_RENEWAL = 2
const MAX_WAIT_MS = 200
const MAX_RECORDS = 20
const MAX_BYTES = 1_000_000

/**
 * Errors after which the verdicts certainly have no effect. NOT_LEADER_OR_FOLLOWER is not one of them: if the leader
 * and the coordinator move at the same time, the verdicts may be stored although the old leader gets no response.
 */
const DEFINITE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_RECORD_STATE,
  ErrorCode.SHARE_SESSION_NOT_FOUND,
  ErrorCode.INVALID_SHARE_SESSION_EPOCH,
])

export class ShareWorker {
  readonly #client: Client
  readonly #history: History
  readonly #group: string
  readonly #partition: PartitionRef
  readonly #assigned: Set<number>
  #memberId: string
  #memberEpoch = 0
  /** 0 if there is no session. */
  #sessionEpoch = 0

  /** All workers share `assigned`. It has the partitions that the group has ever assigned to one of them. */
  constructor(client: Client, history: History, group: string, partition: PartitionRef, assigned: Set<number>) {
    this.#assigned = assigned
    this.#client = client
    this.#history = history
    this.#group = group
    this.#partition = partition
    this.#memberId = randomUuid(client.random)
  }

  async heartbeat(): Promise<void> {
    const types = { request: ShareGroupHeartbeatRequestType, response: ShareGroupHeartbeatResponseType }
    const request = createShareGroupHeartbeatRequest({
      groupId: this.#group,
      memberId: this.#memberId,
      memberEpoch: this.#memberEpoch,
      subscribedTopicNames: this.#memberEpoch === 0 ? [this.#partition.topic] : null,
    })
    try {
      const to = await this.#client.coordinator(this.#group)
      const { response } = await this.#client.call(types, 1, () => request, to)
      this.#client.onErrorCode(response.errorCode)
      for (const { partitions } of response.assignment?.topicPartitions ?? []) {
        for (const partition of partitions) this.#assigned.add(partition)
      }
      if (response.errorCode === ErrorCode.NONE) this.#memberEpoch = response.memberEpoch
      else if (!errorInfo(response.errorCode).retriable) this.#memberEpoch = 0
    } catch (error) {
      networkErrorName(error)
    }
  }

  /** Returns the records that the worker has got. */
  async fetch(): Promise<readonly Delivery[]> {
    const { topicId, partition } = this.#partition
    // Before the first assignment, the group may initialize the state of the partition again, as in Kafka. Real clients
    // do not fetch so early.
    if (!this.#assigned.has(partition)) return []
    const op = this.#history.begin<DeliverOp>(this.#client.name, {
      kind: 'deliver',
      topicPartition: this.#partition,
      byName: false,
      deliveries: [],
    })
    const opens = this.#sessionEpoch === 0
    const partitions = [createShareFetchRequestFetchPartition({ partitionIndex: partition })]
    const request = createShareFetchRequest({
      groupId: this.#group,
      memberId: this.#memberId,
      shareSessionEpoch: this.#sessionEpoch,
      maxWaitMs: MAX_WAIT_MS,
      minBytes: 1,
      maxBytes: MAX_BYTES,
      maxRecords: MAX_RECORDS,
      batchSize: MAX_RECORDS,
      topics: opens ? [createShareFetchRequestFetchTopic({ topicId, partitions })] : [],
    })
    await this.#exchange(op, async () => {
      const types = { request: ShareFetchRequestType, response: ShareFetchResponseType }
      const { response, broker } = await this.#client.call(
        types,
        1,
        () => request,
        await this.#client.leader(this.#partition),
      )
      op.broker = broker
      const data = response.responses[0]?.partitions[0]
      if (response.errorCode !== ErrorCode.NONE || data === undefined) return response.errorCode
      if (data.errorCode === ErrorCode.NONE) op.deliveries = deliveriesIn(data)
      return data.errorCode
    })
    return op.deliveries
  }

  async acknowledge(verdicts: ReadonlyMap<number, AcknowledgeType>): Promise<void> {
    const { topicId, partition } = this.#partition
    const op = this.#history.begin<AcknowledgeOp>(this.#client.name, {
      kind: 'acknowledge',
      topicPartition: this.#partition,
      byName: false,
      verdicts,
    })
    const isRenewAck = [...verdicts.values()].includes('renew')
    const inOrder = [...verdicts].sort(([a], [b]) => a - b)
    const acknowledgementBatches = inOrder.map(([offset, verdict]) =>
      createShareAcknowledgeRequestAcknowledgementBatch({
        firstOffset: offset,
        lastOffset: offset,
        acknowledgeTypes: [ACKNOWLEDGE_TYPE_CODES[verdict]],
      }),
    )
    const partitions = [
      createShareAcknowledgeRequestAcknowledgePartition({ partitionIndex: partition, acknowledgementBatches }),
    ]
    const request = createShareAcknowledgeRequest({
      groupId: this.#group,
      memberId: this.#memberId,
      shareSessionEpoch: this.#sessionEpoch,
      isRenewAck,
      topics: [createShareAcknowledgeRequestAcknowledgeTopic({ topicId, partitions })],
    })
    await this.#exchange(op, async () => {
      const types = { request: ShareAcknowledgeRequestType, response: ShareAcknowledgeResponseType }
      const minVersion = isRenewAck ? FIRST_VERSION_WITH_RENEWAL : 1
      const to = await this.#client.leader(this.#partition)
      const { response, broker } = await this.#client.call(types, minVersion, () => request, to)
      op.broker = broker
      return response.errorCode === ErrorCode.NONE
        ? response.responses[0]!.partitions[0]!.errorCode
        : response.errorCode
    })
  }

  /** The process dies and comes back with another member id. */
  crashAndRestart(): void {
    this.#client.close()
    this.#memberId = randomUuid(this.#client.random)
    this.#memberEpoch = 0
    this.#sessionEpoch = 0
  }

  async #exchange(op: Op<DeliverOp | AcknowledgeOp>, send: () => Promise<number>): Promise<void> {
    try {
      const code = await send()
      this.#client.onErrorCode(code)
      if (code === ErrorCode.NONE) {
        this.#sessionEpoch++
        this.#history.end(op, 'ok')
        return
      }
      this.#history.end(op, DEFINITE_ERRORS.has(code) ? 'refused' : 'unknown', errorInfo(code).name)
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
    }
    // The next fetch opens a new session. The broker then gives the records of the old session to others.
    this.#sessionEpoch = 0
  }
}

/** The broker sends whole batches. Only the records in `acquiredRecords` are for this member. */
function deliveriesIn({ records, acquiredRecords }: ShareFetchResponsePartitionData): Delivery[] {
  const read: SeenRecord[] = []
  readInto(read, toSingleBuffer(records ?? []), 0)
  const values = new Map(read.map(({ offset, value }) => [offset, String(value)]))
  return acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, (_, n) => ({
      offset: firstOffset + n,
      count: deliveryCount,
      value: values.get(firstOffset + n) ?? '',
    })),
  )
}
