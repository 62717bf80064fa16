import { Mutex, ZERO_UUID } from '@ottla/base'
import {
  AddOffsetsToTxnRequestType,
  AddPartitionsToTxnRequestType,
  EndTxnRequestType,
  ErrorCode,
  errorInfo,
  InitProducerIdRequestType,
  ProduceRequestType,
  type TxnOffsetCommitRequest,
  TxnOffsetCommitRequestType,
} from '@ottla/protocol'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { groupCoordinator, transactionCoordinator } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import type { ProducerSettings } from './options.ts'
import type { PartitionQueue } from './partition-queue.ts'

/**
 * The identity of a producer. Each start of a transactional producer gets a higher epoch. Brokers reject producers with
 * a lower one.
 */
export interface ProducerId {
  readonly producerId: number
  readonly producerEpoch: number
}

/** An offset to commit. It is the offset of the next record that the consumer will read. */
export interface OffsetToCommit {
  readonly topic: string
  readonly partition: number
  readonly offset: number | bigint
  readonly metadata?: string
}

/**
 * The consumer whose offsets are committed. If its member id and generation are set, the broker rejects the commit when
 * the consumer has lost its partitions (KIP-447).
 */
export interface CommittingGroup {
  readonly groupId: string
  readonly memberId?: string
  readonly generationId?: number
  readonly groupInstanceId?: string | null
}

/**
 * The requests to the transaction coordinator (KIP-98). The coordinator must know all partitions and groups of a
 * transaction. In older clusters, the producer adds each partition before it sends the first record. With
 * `transaction.version` 2 (KIP-890), the brokers do that. Then each transaction also has its own epoch, so that a late
 * request cannot become part of the next transaction.
 */
export class Transactions {
  readonly transactionalId: string
  readonly #engine: Engine
  readonly #settings: ProducerSettings
  /** Called when partitions were added to the transaction, so that their batches can be sent. */
  readonly #onPartitionsAdded: () => void
  #producerId: ProducerId | null = null
  #addedPartitions = new Set<PartitionQueue>()
  #pendingPartitions = new Set<PartitionQueue>()
  /** The partitions that `addExplicitly` has added, as `topic/partition`. */
  readonly #explicitPartitions = new Set<string>()
  readonly #explicitRequests = new Mutex()
  #isAddingPartitions = false
  #addingPartitions: Promise<void> = Promise.resolve()
  #hasOffsets = false
  #isTransactionV2 = false
  /** Monotonic time. */
  #beganAtMs = 0
  /** True after a failed abort. The transaction may still be open, and the next commit would include its records. */
  #isAbortUnconfirmed = false
  /** True after a commit has failed without a verdict of the coordinator, which may have carried it out. */
  isCommitUnconfirmed = false
  /** If set, the open transaction has failed and can only be aborted. */
  error: Error | null = null

  constructor(engine: Engine, transactionalId: string, settings: ProducerSettings, onPartitionsAdded: () => void) {
    this.#engine = engine
    this.transactionalId = transactionalId
    this.#settings = settings
    this.#onPartitionsAdded = onPartitionsAdded
  }

  /** Initializes the producer id on first use, which fences earlier producers and aborts their open transaction. */
  async begin(): Promise<void> {
    if (this.#producerId === null) await this.#initProducerId()
    else if (this.#isAbortUnconfirmed) await this.abort(true)
    const coordinator = await this.#engine.connect(transactionCoordinator(this.transactionalId))
    // Version 2 adds each partition separately, so it cannot refuse a call as a whole.
    this.#isTransactionV2 = !this.#settings.atomicSends && coordinator.featureLevel('transaction.version') >= 2
    this.error = null
    this.#beganAtMs = this.#engine.world.clock.monotonic()
  }

  /** Brokers have no error code for an expired transaction. Adds that likely cause to the codes that they use. */
  explain(error: Error): Error {
    const { transactionTimeoutMs } = this.#settings
    const hasExpired = this.#engine.world.clock.monotonic() - this.#beganAtMs > transactionTimeoutMs
    if (!hasExpired || !(error instanceof KafkaError) || !COMMIT_REJECTIONS.has(error.errorCode)) return error
    const message =
      `the transaction was rejected (${error.code}) after running longer than \`transactionTimeoutMs\` ` +
      `(${transactionTimeoutMs} ms). Shorten the transaction, or raise the timeout.`
    return new KafkaError(error.code, message, { errorCode: error.errorCode, cause: error })
  }

  /** If set, unsent batches fail with this error. */
  get sendError(): Error | null {
    return this.#settings.atomicSends ? null : this.error
  }

  /** Adds all of these partitions or none. Calls settle in order, which preserves the order of their sends. */
  addExplicitly(partitions: readonly TopicPartition[]): Promise<void> {
    return this.#explicitRequests.runExclusive(async () => {
      const missing = partitions.filter(
        ({ topic, partition }) => !this.#explicitPartitions.has(`${topic}/${partition}`),
      )
      if (missing.length > 0) await this.#requestPartitions(missing, firstListedError)
      for (const { topic, partition } of missing) this.#explicitPartitions.add(`${topic}/${partition}`)
    })
  }

  /** The highest possible version of Produce. In later versions, the broker adds the partition to the transaction. */
  get maxProduceVersion(): number {
    return this.#isTransactionV2 ? ProduceRequestType.maxVersion : TXN_V1_MAX_PRODUCE_VERSION
  }

  /**
   * Returns true if batches of this partition can be sent. Otherwise adds the partition to the transaction, and then
   * calls `onPartitionsAdded`.
   */
  admits(queue: PartitionQueue): boolean {
    if (this.#producerId === null || this.sendError !== null) return false
    if (this.#addedPartitions.has(queue)) return true
    queue.adopt(this.#producerId.producerId, this.#producerId.producerEpoch)
    if (this.#isTransactionV2 || this.#settings.atomicSends) {
      this.#addedPartitions.add(queue)
      return true
    }
    this.#pendingPartitions.add(queue)
    if (!this.#isAddingPartitions) this.#addingPartitions = this.#addPartitions()
    return false
  }

  async sendOffsets(group: CommittingGroup, offsets: readonly OffsetToCommit[]): Promise<void> {
    const id = this.#producerId!
    const { groupId, memberId = '', generationId = -1, groupInstanceId = null } = group
    const { transactionalId } = this
    this.#hasOffsets = true
    if (!this.#isTransactionV2) {
      const addOffsets = AddOffsetsToTxnRequestType.create({ transactionalId, groupId, ...id })
      await this.#engine.call(AddOffsetsToTxnRequestType, addOffsets, transactionCoordinator(transactionalId), {
        maxVersion: 3,
      })
    }
    const topics = [...Map.groupBy(offsets, ({ topic }) => topic)].map(([name, ofTopic]) => ({
      name,
      topicId: ZERO_UUID,
      partitions: ofTopic.map(({ partition, offset, metadata = '' }) => ({
        partitionIndex: partition,
        committedOffset: BigInt(offset),
        committedLeaderEpoch: -1,
        committedMetadata: metadata,
        unknownTags: null,
      })),
      unknownTags: null,
    }))
    const member = { memberId, generationIdOrMemberEpoch: generationId, groupInstanceId }
    // Brokers before 2.5 do not check the member.
    const commit = (version: number): TxnOffsetCommitRequest =>
      TxnOffsetCommitRequestType.create({ transactionalId, groupId, ...id, ...(version < 3 ? {} : member), topics })
    await this.#engine.call(TxnOffsetCommitRequestType, commit, groupCoordinator(groupId), {
      maxVersion: this.#isTransactionV2 ? TXN_V2_MAX_COMMIT_VERSION : TXN_V1_MAX_COMMIT_VERSION,
      errorOf: ({ topics: results }) =>
        firstError(results.flatMap((topic) => topic.partitions.map((partition) => partition.errorCode))),
    })
  }

  /** Commits the transaction. No request may be in flight, and `error` must be null. */
  async commit(): Promise<void> {
    try {
      await this.#endTransaction(true)
    } catch (error) {
      // A later rejection says nothing about an earlier attempt.
      this.isCommitUnconfirmed ||= !(error instanceof KafkaError && COMMIT_REJECTIONS.has(error.errorCode))
      if (this.isCommitUnconfirmed) throw error
      this.error = this.explain(error as Error)
      throw this.error
    }
    this.#reset()
  }

  /**
   * Aborts the transaction. No request may be in flight. If batches were `dropped`, leaving a sequence gap, the epoch
   * is bumped instead, which also aborts and resets the sequence numbers. Resolves to false if an unconfirmed commit
   * turns out to have succeeded.
   */
  async abort(dropped: boolean): Promise<boolean> {
    this.#isAbortUnconfirmed = true
    // A late result would be taken for one of the next transaction.
    this.#pendingPartitions.clear()
    await this.#addingPartitions
    const failed = this.error !== null || this.isCommitUnconfirmed
    const isAborted = !this.isCommitUnconfirmed || (await this.#abortUnlessCommitted())
    if (!failed && !dropped) await this.#endTransaction(false)
    this.#reset()
    if (failed || dropped) await this.#initProducerId()
    this.#isAbortUnconfirmed = false
    return isAborted
  }

  /** An epoch bump succeeds whatever became of the commit. Only EndTxn reveals the outcome. */
  async #abortUnlessCommitted(): Promise<boolean> {
    this.isCommitUnconfirmed = false
    try {
      await this.#endTransaction(false)
      return true
    } catch (error) {
      if (error instanceof KafkaError && error.errorCode === ErrorCode.INVALID_TXN_STATE) return false
      throw error
    }
  }

  async #endTransaction(committed: boolean): Promise<void> {
    if (this.#addedPartitions.size === 0 && this.#explicitPartitions.size === 0 && !this.#hasOffsets) return
    const { transactionalId } = this
    const request = EndTxnRequestType.create({ transactionalId, ...this.#producerId!, committed })
    const response = await this.#engine.call(EndTxnRequestType, request, transactionCoordinator(transactionalId), {
      maxVersion: this.#isTransactionV2 ? EndTxnRequestType.maxVersion : TXN_V1_MAX_END_TXN_VERSION,
    })
    const { producerId, producerEpoch } = response
    if (producerId >= 0) this.#producerId = { producerId, producerEpoch }
  }

  #reset(): void {
    this.#addedPartitions = new Set()
    this.#explicitPartitions.clear()
    this.#pendingPartitions.clear()
    this.#hasOffsets = false
    this.isCommitUnconfirmed = false
    this.error = null
  }

  async #initProducerId(): Promise<void> {
    const { transactionalId } = this
    const known = this.#producerId ?? { producerId: -1, producerEpoch: -1 }
    // Versions before 3 do not have these fields.
    const request = (version: number) =>
      InitProducerIdRequestType.create({
        transactionalId,
        transactionTimeoutMs: this.#settings.transactionTimeoutMs,
        ...(version < 3 ? {} : known),
      })
    const { producerId, producerEpoch } = await this.#engine.call(
      InitProducerIdRequestType,
      request,
      transactionCoordinator(transactionalId),
      { maxVersion: 5 },
    )
    this.#producerId = { producerId, producerEpoch }
  }

  async #addPartitions(): Promise<void> {
    this.#isAddingPartitions = true
    const queues = [...this.#pendingPartitions]
    this.#pendingPartitions.clear()
    try {
      await this.#requestPartitions(
        queues.map(({ topic, index }) => ({ topic, partition: index })),
        firstError,
      )
      for (const queue of queues) this.#addedPartitions.add(queue)
    } catch (error) {
      this.error = error as Error
    }
    this.#isAddingPartitions = false
    if (this.#pendingPartitions.size > 0 && this.error === null) await this.#addPartitions()
    this.#onPartitionsAdded()
  }

  async #requestPartitions(partitions: readonly TopicPartition[], selectError: typeof firstError): Promise<void> {
    const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition }) => partition),
      unknownTags: null,
    }))
    const { transactionalId } = this
    const request = AddPartitionsToTxnRequestType.create({
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: this.#producerId!.producerId,
      v3AndBelowProducerEpoch: this.#producerId!.producerEpoch,
      v3AndBelowTopics: topics,
    })
    await this.#engine.call(AddPartitionsToTxnRequestType, request, transactionCoordinator(transactionalId), {
      maxVersion: MAX_ADD_PARTITIONS_VERSION,
      errorOf: ({ resultsByTopicV3AndBelow: results }) =>
        selectError(results.flatMap((topic) => topic.resultsByPartition.map((result) => result.partitionErrorCode))),
    })
  }
}

/** The coordinator's verdicts. Any other error, such as a failed login, may follow an attempt that has succeeded. */
const COMMIT_REJECTIONS: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.UNKNOWN_PRODUCER_ID,
])

/** Later versions are only for brokers. */
const MAX_ADD_PARTITIONS_VERSION = 3
const TXN_V1_MAX_PRODUCE_VERSION = 11
const TXN_V1_MAX_COMMIT_VERSION = 4
/** Later versions contain topic ids instead of names. */
const TXN_V2_MAX_COMMIT_VERSION = 5
const TXN_V1_MAX_END_TXN_VERSION = 4

/**
 * Returns the most useful error. OPERATION_NOT_ATTEMPTED only means that another partition has failed, so it comes
 * last.
 */
function firstError(codes: readonly number[]): number {
  const rootCause = codes.find((code) => code !== ErrorCode.NONE && code !== ErrorCode.OPERATION_NOT_ATTEMPTED)
  return rootCause ?? codes.find((code) => code !== ErrorCode.NONE) ?? ErrorCode.NONE
}

/** Like KafkaJS, returns the error of the first failed partition, unless the root cause can be retried. */
function firstListedError(codes: readonly number[]): number {
  const rootCause = firstError(codes)
  return errorInfo(rootCause).retriable ? rootCause : (codes.find((code) => code !== ErrorCode.NONE) ?? ErrorCode.NONE)
}
