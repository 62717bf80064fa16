/**
 * A member of a group with the consumer protocol (KIP-848), one heartbeat at a time. It takes and gives up partitions
 * as the coordinator says, and commits offsets for them. It may vanish without leaving, and its old process may commit
 * once more.
 */
import { randomUuid } from '@ottla/base'
import {
  type ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatRequestType,
  type ConsumerGroupHeartbeatResponse,
  type ConsumerGroupHeartbeatResponseAssignment,
  ConsumerGroupHeartbeatResponseType,
  createConsumerGroupHeartbeatRequest,
  createConsumerGroupHeartbeatRequestTopicPartitions,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { CONSUMER_SESSION_MS, type ConsumerHeartbeatOp, type HoldOp } from '../consumer-ops.ts'
import { type History, keyOf, type Op, type PartitionRef } from '../history.ts'
import { type Client, networkErrorName } from './client.ts'
import { type Committer, OffsetsClient } from './offsets.ts'

export interface ConsumerMemberSettings {
  readonly group: string
  /** Only set for static members. */
  readonly instanceId: string | null
  readonly topics: readonly { readonly topic: string; readonly topicId: string }[]
  /** If set, the member subscribes to a pattern instead of names. */
  readonly pattern: string | null
}

const LEAVE_EPOCH = -1
const STATIC_LEAVE_EPOCH = -2

/** Errors after which the request certainly has no effect. */
const DEFINITE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNRELEASED_INSTANCE_ID,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
])
/** The member must give up everything and join again. */
const REJOIN_ERRORS: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])

interface MemberResponse {
  readonly response: ConsumerGroupHeartbeatResponse
  readonly invokedMs: number
}

interface OwnedPartition {
  readonly topicPartition: PartitionRef
  readonly op: Op<HoldOp>
  position: number
}

export class ConsumerMember {
  readonly settings: ConsumerMemberSettings
  readonly #client: Client
  readonly #history: History
  readonly #offsets: OffsetsClient
  readonly #ownedPartitions = new Map<string, OwnedPartition>()
  #memberId: string
  #epoch = 0
  /** True if the coordinator may not know which partitions the member has. */
  #mustReport = false
  /** True after a lost response. The next heartbeat is a full one, which returns the assignment again. */
  #needsFullHeartbeat = false
  #zombie: { readonly topicPartition: PartitionRef; readonly committer: Committer } | null = null

  constructor(client: Client, history: History, settings: ConsumerMemberSettings) {
    this.settings = settings
    this.#client = client
    this.#history = history
    this.#offsets = new OffsetsClient(client, history)
    this.#memberId = randomUuid(client.random)
  }

  /** The partitions that the member has, as strings `topic id/partition`. */
  get owned(): readonly string[] {
    return [...this.#ownedPartitions.keys()]
  }

  async heartbeat(): Promise<void> {
    const { topics, pattern } = this.settings
    const wasUnsure = this.#needsFullHeartbeat
    const isFullHeartbeat = this.#epoch === 0 || wasUnsure
    const names = pattern === null ? topics.map(({ topic }) => topic) : null
    const rest = { rebalanceTimeoutMs: CONSUMER_SESSION_MS, subscribedTopicNames: names, subscribedTopicRegex: pattern }
    const topicPartitions = [...this.#ownedPartitions.values()].map(({ topicPartition: { topicId, partition } }) =>
      createConsumerGroupHeartbeatRequestTopicPartitions({ topicId, partitions: [partition] }),
    )
    this.#needsFullHeartbeat = true
    const response = await this.#send(this.#epoch, {
      topicPartitions: isFullHeartbeat || this.#mustReport ? topicPartitions : null,
      ...(isFullHeartbeat ? rest : {}),
    })
    if (response === null) return
    this.#needsFullHeartbeat = false
    this.#mustReport = false
    this.#reconcile(response, wasUnsure)
  }

  /** Commits an offset for one of its partitions. Returns false if it has none. */
  async commit(): Promise<boolean> {
    if (this.#ownedPartitions.size === 0) return false
    const held = this.#client.random.pick([...this.#ownedPartitions.values()])
    held.position += 1 + this.#client.random.below(10)
    await this.#offsets.commit(held.topicPartition, this.settings.group, held.position, this.#committer())
    return true
  }

  /** A static member mostly leaves for a short time, and keeps its partitions. */
  async leave(): Promise<void> {
    if (this.#epoch === 0) return
    const isShort = this.settings.instanceId !== null && this.#client.random.chance(0.7)
    this.#revokeAll()
    await this.#send(isShort ? STATIC_LEAVE_EPOCH : LEAVE_EPOCH)
    this.#memberId = randomUuid(this.#client.random)
  }

  /** The process dies and comes back with another member id. */
  crashAndRestart(): void {
    this.#client.close()
    const [held] = this.#ownedPartitions.values()
    if (held !== undefined) this.#zombie = { topicPartition: held.topicPartition, committer: this.#committer() }
    this.#revokeAll()
    this.#memberId = randomUuid(this.#client.random)
  }

  /** Commits with the identity of the crashed process, which the coordinator must fence. */
  async sendZombieRequest(): Promise<void> {
    if (this.#zombie === null) return
    const { topicPartition, committer } = this.#zombie
    await this.#offsets.commit(topicPartition, this.settings.group, this.#client.random.below(1_000), committer)
  }

  /** Returns null if the request has failed. */
  async #send(epoch: number, more: Partial<ConsumerGroupHeartbeatRequest> = {}): Promise<MemberResponse | null> {
    const { group, instanceId } = this.settings
    const coordinator = await this.#client.coordinator(group)
    const memberId = this.#memberId
    const body: ConsumerHeartbeatOp = { kind: 'consumer-heartbeat', group, memberId, epoch, assignedEpoch: -1 }
    const op = this.#history.begin(this.#client.name, body)
    const identity = { groupId: group, memberId, memberEpoch: epoch, instanceId }
    const request = createConsumerGroupHeartbeatRequest({ ...identity, ...more })
    try {
      const types = { request: ConsumerGroupHeartbeatRequestType, response: ConsumerGroupHeartbeatResponseType }
      const { response } = await this.#client.call(types, 1, () => request, coordinator)
      this.#client.onErrorCode(response.errorCode)
      if (response.errorCode === ErrorCode.NONE) {
        op.assignedEpoch = response.memberEpoch
        this.#history.end(op, 'ok')
        return { response, invokedMs: op.invokedMs }
      }
      this.#history.end(
        op,
        DEFINITE_ERRORS.has(response.errorCode) ? 'refused' : 'unknown',
        errorInfo(response.errorCode).name,
      )
      if (REJOIN_ERRORS.has(response.errorCode)) this.#revokeAll()
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
    }
    return null
  }

  /** Revokes and acquires partitions to match the coordinator's assignment. */
  #reconcile({ response, invokedMs }: MemberResponse, wasUnsure: boolean): void {
    const before = this.owned.join()
    const isNew = response.memberEpoch !== this.#epoch
    this.#epoch = response.memberEpoch
    if (response.assignment !== null) this.#setAssignment(this.#partitionsOf(response.assignment))
    this.#mustReport ||= this.owned.join() !== before
    // A coordinator that is cut off does not know that another one has taken over. So with several replicas, only a
    // response with a change counts.
    const extendsSession = !this.#history.isReplicated || (!wasUnsure && (isNew || this.owned.join() !== before))
    if (extendsSession) {
      for (const { op } of this.#ownedPartitions.values()) op.untilMs = invokedMs + CONSUMER_SESSION_MS
    }
  }

  #partitionsOf({ topicPartitions }: ConsumerGroupHeartbeatResponseAssignment): PartitionRef[] {
    return topicPartitions.flatMap(({ topicId, partitions }) => {
      const { topic } = this.settings.topics.find((known) => known.topicId === topicId)!
      return partitions.map((partition) => ({ topic, topicId, partition }))
    })
  }

  #setAssignment(assigned: readonly PartitionRef[]): void {
    const keys = new Set(assigned.map(keyOf))
    for (const key of this.owned) {
      if (!keys.has(key)) this.#revoke(key)
    }
    for (const topicPartition of assigned) {
      const partition = keyOf(topicPartition)
      if (this.#ownedPartitions.has(partition)) continue
      const { group } = this.settings
      const body: HoldOp = { kind: 'hold', group, memberId: this.#memberId, epoch: this.#epoch, partition, untilMs: -1 }
      this.#ownedPartitions.set(partition, {
        topicPartition,
        op: this.#history.begin(this.#client.name, body),
        position: 0,
      })
    }
  }

  #revoke(partition: string): void {
    this.#history.end(this.#ownedPartitions.get(partition)!.op, 'ok')
    this.#ownedPartitions.delete(partition)
  }

  #revokeAll(): void {
    for (const partition of this.owned) this.#revoke(partition)
    this.#epoch = 0
  }

  #committer(): Committer {
    const { instanceId } = this.settings
    return { generation: this.#epoch, memberId: this.#memberId, instanceId, isConsumer: true }
  }
}
