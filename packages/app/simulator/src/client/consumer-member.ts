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

const LEAVING = -1
const LEAVING_TEMPORARILY = -2

/** Errors after which the request certainly has no effect. */
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNRELEASED_INSTANCE_ID,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
])
/** The member must give up everything and join again. */
const REJOIN: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])

interface MemberResponse {
  readonly response: ConsumerGroupHeartbeatResponse
  readonly invokedMs: number
}

interface Held {
  readonly at: PartitionRef
  readonly op: Op<HoldOp>
  position: number
}

export class ConsumerMember {
  readonly settings: ConsumerMemberSettings
  readonly #client: Client
  readonly #history: History
  readonly #offsets: OffsetsClient
  readonly #held = new Map<string, Held>()
  #memberId: string
  #epoch = 0
  /** True if the coordinator may not know which partitions the member has. */
  #mustReport = false
  /** True after a lost response. The next heartbeat is a full one, which returns the assignment again. */
  #isUnsure = false
  #former: { readonly at: PartitionRef; readonly committer: Committer } | null = null

  constructor(client: Client, history: History, settings: ConsumerMemberSettings) {
    this.settings = settings
    this.#client = client
    this.#history = history
    this.#offsets = new OffsetsClient(client, history)
    this.#memberId = randomUuid(client.random)
  }

  /** The partitions that the member has, as strings `topic id/partition`. */
  get owned(): readonly string[] {
    return [...this.#held.keys()]
  }

  async heartbeat(): Promise<void> {
    const { topics, pattern } = this.settings
    const wasUnsure = this.#isUnsure
    const isWhole = this.#epoch === 0 || wasUnsure
    const names = pattern === null ? topics.map(({ topic }) => topic) : null
    const rest = { rebalanceTimeoutMs: CONSUMER_SESSION_MS, subscribedTopicNames: names, subscribedTopicRegex: pattern }
    const topicPartitions = [...this.#held.values()].map(({ at: { topicId, partition } }) =>
      createConsumerGroupHeartbeatRequestTopicPartitions({ topicId, partitions: [partition] }),
    )
    this.#isUnsure = true
    const response = await this.#send(this.#epoch, {
      topicPartitions: isWhole || this.#mustReport ? topicPartitions : null,
      ...(isWhole ? rest : {}),
    })
    if (response === null) return
    this.#isUnsure = false
    this.#mustReport = false
    this.#follow(response, wasUnsure)
  }

  /** Commits an offset for one of its partitions. Returns false if it has none. */
  async commit(): Promise<boolean> {
    if (this.#held.size === 0) return false
    const held = this.#client.random.pick([...this.#held.values()])
    held.position += 1 + this.#client.random.below(10)
    await this.#offsets.commit(held.at, this.settings.group, held.position, this.#committer())
    return true
  }

  /** A static member mostly leaves for a short time, and keeps its partitions. */
  async leave(): Promise<void> {
    if (this.#epoch === 0) return
    const isShort = this.settings.instanceId !== null && this.#client.random.chance(0.7)
    this.#revokeAll()
    await this.#send(isShort ? LEAVING_TEMPORARILY : LEAVING)
    this.#memberId = randomUuid(this.#client.random)
  }

  /** The process dies and comes back with another member id. */
  vanish(): void {
    this.#client.close()
    const [held] = this.#held.values()
    if (held !== undefined) this.#former = { at: held.at, committer: this.#committer() }
    this.#revokeAll()
    this.#memberId = randomUuid(this.#client.random)
  }

  /** Commits with the identity of the crashed process, which the coordinator must fence. */
  async haunt(): Promise<void> {
    if (this.#former === null) return
    const { at, committer } = this.#former
    await this.#offsets.commit(at, this.settings.group, this.#client.random.below(1_000), committer)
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
        REFUSALS.has(response.errorCode) ? 'refused' : 'unknown',
        errorInfo(response.errorCode).name,
      )
      if (REJOIN.has(response.errorCode)) this.#revokeAll()
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
    }
    return null
  }

  /** Revokes and acquires partitions to match the coordinator's assignment. */
  #follow({ response, invokedMs }: MemberResponse, wasUnsure: boolean): void {
    const before = this.owned.join()
    const isNew = response.memberEpoch !== this.#epoch
    this.#epoch = response.memberEpoch
    if (response.assignment !== null) this.#hold(this.#partitionsOf(response.assignment))
    this.#mustReport ||= this.owned.join() !== before
    // A coordinator that is cut off does not know that another one has taken over. So with several replicas, only a
    // response with a change counts.
    const counts = !this.#history.isReplicated || (!wasUnsure && (isNew || this.owned.join() !== before))
    if (counts) for (const { op } of this.#held.values()) op.untilMs = invokedMs + CONSUMER_SESSION_MS
  }

  #partitionsOf({ topicPartitions }: ConsumerGroupHeartbeatResponseAssignment): PartitionRef[] {
    return topicPartitions.flatMap(({ topicId, partitions }) => {
      const { topic } = this.settings.topics.find((known) => known.topicId === topicId)!
      return partitions.map((partition) => ({ topic, topicId, partition }))
    })
  }

  #hold(wanted: readonly PartitionRef[]): void {
    const keys = new Set(wanted.map(keyOf))
    for (const key of this.owned) if (!keys.has(key)) this.#revoke(key)
    for (const at of wanted) {
      const partition = keyOf(at)
      if (this.#held.has(partition)) continue
      const { group } = this.settings
      const body: HoldOp = { kind: 'hold', group, memberId: this.#memberId, epoch: this.#epoch, partition, untilMs: -1 }
      this.#held.set(partition, { at, op: this.#history.begin(this.#client.name, body), position: 0 })
    }
  }

  #revoke(partition: string): void {
    this.#history.end(this.#held.get(partition)!.op, 'ok')
    this.#held.delete(partition)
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
