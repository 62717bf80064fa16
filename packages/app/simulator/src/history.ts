/**
 * The ordered history of all client requests and responses, which is the checkers' only input. Each operation has an
 * invocation index and a completion index. Two operations are concurrent unless one completes before the other begins.
 */

import type { Trace } from '@ottla/io-sim'
import type { RecordHeader } from '@ottla/protocol'
import type { AccessChangeOp, AccessOp } from './access-ops.ts'
import type { CompactedOp } from './compaction-op.ts'
import { type ConsumerOp, formatConsumerResponse } from './consumer-ops.ts'
import { Exemptions } from './exemptions.ts'
import { formatGroupResponse, type GroupOp } from './group-ops.ts'
import type { ProbeOp } from './probe-op.ts'
import { formatShareResponse, type ShareOp } from './share-ops.ts'
import type { Fault } from './swarm.ts'
import type { LedgerOp, MovesOp, TransactionOp } from './transaction-ops.ts'

/**
 * `ok`: the operation succeeded. `refused`: it certainly had no effect. `unknown`: it may have had its effect, or may
 * have it later, because the connection broke, the time ran out, or the error does not tell.
 */
export type Outcome = 'ok' | 'refused' | 'unknown'

/** One partition of one topic. A later topic with the same name has another id. */
export interface PartitionRef {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
}

export interface SentRecord {
  /** Unique in a history. The record's value begins with it. */
  readonly id: string
  readonly key: Buffer | null
  readonly value: Buffer
  readonly headers: readonly RecordHeader[]
  readonly timestamp: number
}

export interface SeenRecord {
  readonly offset: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly RecordHeader[]
  readonly timestamp: number
  /** True if the broker replaced the producer's timestamp by its own. */
  readonly logAppendTime: boolean
  readonly leaderEpoch: number
}

/** One batch with all its retries. */
export interface ProduceOp {
  readonly kind: 'produce'
  readonly topicPartition: PartitionRef
  readonly producer: string
  readonly records: readonly SentRecord[]
  readonly acks: number
  /** True if the broker can recognize retries. */
  readonly idempotent: boolean
  /** True if at least one attempt identified the topic by name instead of by id. */
  byName: boolean
  /** The number of times it was sent. */
  attempts: number
  /** The offset of the first record. -1 if it was not acknowledged, and with acks=0. */
  baseOffset: number
}

/** The part of a Fetch response for one partition. */
export interface ReadOp {
  readonly kind: 'read'
  readonly topicPartition: PartitionRef
  readonly fetchOffset: number
  readonly byName: boolean
  /** True if the partition was already in the fetch session. */
  readonly inSession: boolean
  /** True for the final read, after all writes. */
  readonly final: boolean
  /** True if the response contained the partition. Within a session it may be left out. */
  isInResponse: boolean
  records: SeenRecord[]
  /** -1 if it was not in the response. */
  highWatermark: number
  logStartOffset: number
  /** A description of damaged bytes, or null. */
  damage: string | null
}

/** One ListOffsets. */
export interface OffsetsOp {
  readonly kind: 'offsets'
  readonly topicPartition: PartitionRef
  readonly byName: true
  readonly offsetSpec: 'earliest' | 'latest' | number
  offset: number
  timestamp: number
  leaderEpoch: number
}

export interface CommitOp {
  readonly kind: 'commit'
  readonly topicPartition: PartitionRef
  byName: boolean
  readonly group: string
  /** -1 for a group without members. */
  readonly generation: number
  readonly memberId: string
  readonly offset: number
}

/** One OffsetFetch. An offset of -1 means that there is none. */
export interface CommittedOp {
  readonly kind: 'committed'
  readonly topicPartition: PartitionRef
  byName: boolean
  readonly group: string
  offset: number
}

export interface CreateTopicOp {
  readonly kind: 'create-topic'
  readonly topic: string
  /** As requested, unless a late request of an earlier creation has created the topic. */
  partitions: number
  topicId: string
  /** Set if a request got no response, so that it may still take effect. */
  hasInFlightRequest?: true
}

export interface DeleteTopicOp {
  readonly kind: 'delete-topic'
  readonly topic: string
  readonly topicId: string
}

/** `partitions` is the new total number. */
export interface CreatePartitionsOp {
  readonly kind: 'create-partitions'
  readonly topic: string
  readonly topicId: string
  readonly partitions: number
}

/** From now on the node may delete old records of the topic. */
export interface RetentionOp {
  readonly kind: 'retention'
  readonly topic: string
  readonly topicId: string
  readonly retentionMs: number
}

/** A Metadata request for all topics. The result has leader epochs by partition, by topic id. */
export interface TopicsOp {
  readonly kind: 'topics'
  readonly final: boolean
  listedTopics: Map<string, { readonly topic: string; readonly leaderEpochs: readonly number[] }>
}

export interface DeleteRecordsOp {
  readonly kind: 'delete-records'
  readonly topicPartition: PartitionRef
  readonly byName: true
  readonly offset: number
  lowWatermark: number
}

export interface ProducerIdOp {
  readonly kind: 'producer-id'
  readonly producer: string
  producerId: number
  producerEpoch: number
}

export interface RemoveVoterOp {
  readonly kind: 'remove-voter'
  readonly voterId: number
}

/** A fault. The operation ends when the fault is over. */
export interface FaultOp {
  readonly kind: 'fault'
  readonly fault: Fault
  /** The ids of the nodes with this fault. */
  readonly nodes: readonly number[]
}

export type OpBody =
  | ProduceOp
  | ReadOp
  | OffsetsOp
  | CommitOp
  | CommittedOp
  | CreateTopicOp
  | DeleteTopicOp
  | CreatePartitionsOp
  | RetentionOp
  | TopicsOp
  | DeleteRecordsOp
  | ProducerIdOp
  | RemoveVoterOp
  | FaultOp
  | GroupOp
  | ConsumerOp
  | ShareOp
  | TransactionOp
  | LedgerOp
  | MovesOp
  | CompactedOp
  | AccessChangeOp
  | AccessOp
  | ProbeOp

/** The state of the partition that serves an operation. Clients cannot observe it. */
export interface Leadership {
  /** According to the committed metadata. */
  readonly leaderEpoch: number
  /** The hosts of running brokers whose replica is still in an earlier epoch. */
  readonly staleBrokers: readonly string[]
  /** The host of the broker that leads the current epoch, or null. */
  readonly leader: string | null
  /** True once the leader's high watermark has reached the start of its epoch (KIP-207). */
  readonly isHighWatermarkCurrent: boolean
}

export interface OpTimes {
  readonly client: string
  /** The history index of the invocation. */
  readonly invoked: number
  /** Infinity if there was no response. */
  completed: number
  /** Virtual ms. */
  readonly invokedMs: number
  completedMs: number
  outcome: Outcome
  /** The name of the error code or of the network error. */
  error: string | null
  /** The host of the responding broker, for operations whose result depends on it. */
  broker: string | null
  /** null if no existing partition serves the operation. */
  readonly leadershipAtStart: Leadership | null
  leadershipAtEnd: Leadership | null
}

export type Op<B extends OpBody = OpBody> = B & OpTimes

interface ClusterView {
  readonly brokers: number
  /** Replicas of each partition. */
  readonly replicationFactor: number
  readonly leadershipOf?: (op: OpBody) => Leadership | null
}

export class History {
  readonly ops: Op[] = []
  readonly exemptions: Exemptions = new Exemptions()
  /** True if there are several brokers. Then one of them may learn of a change later than another. */
  readonly hasSeveralBrokers: boolean
  /** True if partitions have several replicas, so that they can get another leader. */
  readonly isReplicated: boolean
  readonly #trace: Trace | null
  readonly #nowMs: () => number
  readonly #leadershipOf: (op: OpBody) => Leadership | null
  readonly #byKind = new Map<OpBody['kind'], Op[]>()
  #nextIndex = 0

  constructor(
    nowMs: () => number,
    trace: Trace | null = null,
    cluster: ClusterView = { brokers: 1, replicationFactor: 1 },
  ) {
    this.#nowMs = nowMs
    this.hasSeveralBrokers = cluster.brokers > 1
    this.isReplicated = cluster.replicationFactor > 1
    this.#leadershipOf = cluster.leadershipOf ?? (() => null)
    this.#trace = trace
  }

  begin<B extends OpBody>(client: string, body: B): Op<B> {
    const invokedMs = this.#nowMs()
    const times: OpTimes = {
      client,
      invoked: this.#nextIndex++,
      completed: Infinity,
      invokedMs,
      completedMs: Infinity,
      outcome: 'unknown',
      error: null,
      broker: null,
      leadershipAtStart: this.#leadershipOf(body),
      leadershipAtEnd: null,
    }
    const op = { ...body, ...times }
    this.ops.push(op)
    const sameKind = this.#byKind.get(body.kind)
    if (sameKind === undefined) this.#byKind.set(body.kind, [op])
    else sameKind.push(op)
    this.#trace?.event('invoke', client, body.kind, op.invoked)
    return op
  }

  end(op: Op, outcome: Outcome, error: string | null = null): void {
    op.completed = this.#nextIndex++
    op.completedMs = this.#nowMs()
    op.outcome = outcome
    op.error = error
    op.leadershipAtEnd = this.#leadershipOf(op)
    this.#trace?.event('complete', op.client, op.kind, op.invoked, outcome, error ?? '', formatResponse(op))
    if (op.kind !== 'read' || this.#trace === null) return
    for (const { offset, key, value, timestamp } of op.records) {
      this.#trace.event('record', offset, timestamp, key ?? '-', value ?? '-')
    }
  }

  of<K extends OpBody['kind']>(kind: K): readonly Op<Extract<OpBody, { kind: K }>>[] {
    return (this.#byKind.get(kind) ?? []) as Op<Extract<OpBody, { kind: K }>>[]
  }
}

/** The numbers in the response, for the trace. */
function formatResponse(op: Op): string {
  switch (op.kind) {
    case 'produce':
      return `${nameOf(op.topicPartition)} ${op.baseOffset} ${op.attempts}`
    case 'read':
      return `${nameOf(op.topicPartition)} ${op.fetchOffset} ${op.highWatermark} ${op.logStartOffset} ${op.records.length}`
    case 'offsets':
      return `${nameOf(op.topicPartition)} ${op.offsetSpec} ${op.offset} ${op.timestamp} ${op.leaderEpoch}`
    case 'commit':
      return `${nameOf(op.topicPartition)} ${op.group} ${op.generation} ${op.offset}`
    case 'committed':
      return `${nameOf(op.topicPartition)} ${op.group} ${op.offset}`
    case 'create-topic':
    case 'delete-topic':
      return `${op.topic} ${op.topicId}`
    case 'create-partitions':
      return `${op.topic} ${op.topicId} ${op.partitions}`
    case 'retention':
      return `${op.topic} ${op.topicId} ${op.retentionMs}`
    case 'topics':
      return [...op.listedTopics]
        .map(([id, { topic, leaderEpochs }]) => `${id} ${topic} ${leaderEpochs.join(',')}`)
        .join(' ')
    case 'delete-records':
      return `${nameOf(op.topicPartition)} ${op.offset} ${op.lowWatermark}`
    case 'producer-id':
      return `${op.producerId} ${op.producerEpoch}`
    case 'remove-voter':
      return String(op.voterId)
    case 'transaction':
      return `${op.number} ${op.partitions.join(',')} ${op.commits}`
    case 'ledger':
      return `${op.read.map((names) => names.join(',')).join(' ')} ${[...op.offsets.values()].join(',')}`
    case 'moves':
      return `${op.sent.size} ${op.moved.join(',')}`
    case 'compacted':
      return [...op.read].map(([key, values]) => `${key} ${values.join(',')}`).join(' ')
    case 'access':
    case 'access-change':
      return op.user
    case 'probe':
      return `${op.step} ${op.subject} ${op.number}`
    case 'fault':
      return `${op.fault} ${op.nodes.join(',')}`
    case 'join':
    case 'sync':
    case 'heartbeat':
    case 'leave':
    case 'settled':
      return formatGroupResponse(op)
    case 'consumer-heartbeat':
    case 'hold':
      return formatConsumerResponse(op)
    case 'deliver':
    case 'acknowledge':
    case 'work':
      return formatShareResponse(op)
  }
}

/** A text like `orders-0`, for messages. */
export function nameOf(partition: PartitionRef): string {
  return `${partition.topic}-${partition.partition}`
}

/** A key for maps. It is unique for the partition, also if another topic gets the same name. */
export function keyOf(partition: PartitionRef): string {
  return `${partition.topicId}/${partition.partition}`
}
