/**
 * A partition accepts a transaction's first record only if the coordinator has added it to the transaction (KIP-890).
 * Otherwise it would get no marker, and the hanging transaction would block read_committed consumers.
 *
 * For newer clients the leader adds the partition (`addsPartitions`). Older clients add it themselves, and the leader
 * verifies.
 */

import { backoffMs, type Clock, LruCache, sleep } from '@ottla/base'
import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import {
  contains,
  type ProducerIdentity,
  type TopicPartitions,
  type TransactionCoordinator,
  union,
} from '@ottla/coordinator'
import type { BrokerConfig } from '@ottla/metadata'
import { UnsupportedRequestError } from '@ottla/net'
import {
  type AddPartitionsToTxnRequestAddPartitionsToTxnTransaction,
  AddPartitionsToTxnRequestType,
  type AddPartitionsToTxnResponseAddPartitionsToTxnResult,
  createAddPartitionsToTxnRequest,
  createAddPartitionsToTxnRequestAddPartitionsToTxnTopic,
  createAddPartitionsToTxnRequestAddPartitionsToTxnTransaction,
  ErrorCode,
} from '@ottla/protocol'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import { RequestBatcher } from '../cluster/request-batcher.ts'

export interface VerificationRequest {
  readonly transactionalId: string
  readonly producer: ProducerIdentity
  readonly partitions: TopicPartitions
  readonly addsPartitions: boolean
}

/** The result for each partition: NONE or an error code. */
export type VerificationResult = (topic: string, index: number) => number

type TransactionRequest = AddPartitionsToTxnRequestAddPartitionsToTxnTransaction
type TransactionResult = AddPartitionsToTxnResponseAddPartitionsToTxnResult

/** Brokers use AddPartitionsToTxn from this version on. */
const INTER_BROKER_SINCE = 4
/** The transaction version of clients that let the leader add their partitions. */
const TRANSACTION_VERSION_2 = 2
/** The markers need about one flush. Kafka's fixed backoff, which is the longest here, would take several. */
const FIRST_BACKOFF_MS = 1
const MAX_REMEMBERED_ID_BYTES = 2 * 1024 * 1024
const ENTRY_OVERHEAD_BYTES = 100

export interface AddPartitionsToTxnManagerOptions {
  readonly id: number
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly metadata: MetadataView
  readonly peers: BrokerPeers
  readonly transactions: TransactionCoordinator
}

export class AddPartitionsToTxnManager {
  readonly #options: AddPartitionsToTxnManagerOptions
  readonly #byCoordinator = new Map<number, RequestBatcher<VerificationRequest, TransactionResult | null>>()
  readonly #transactionalIds = new LruCache<number, string>({
    maxSize: MAX_REMEMBERED_ID_BYTES,
    sizeOf: (transactionalId) => transactionalId.length + ENTRY_OVERHEAD_BYTES,
  })

  constructor(options: AddPartitionsToTxnManagerOptions) {
    this.#options = options
  }

  async join(request: VerificationRequest): Promise<VerificationResult> {
    const { transactionalId } = request
    const { transactions, metadata, id } = this.#options
    const index = transactions.partitionFor(transactionalId)
    const coordinator = metadata.image.topics.topic(TRANSACTION_TOPIC)?.partitions.get(index)?.leader ?? -1
    if (coordinator < 0) return () => ErrorCode.COORDINATOR_NOT_AVAILABLE
    const result =
      coordinator === id ? await this.#verifyLocally(request) : await this.#verifyWithRetries(coordinator, request)
    // Until the coordinator confirms it, the producer id is only the client's claim.
    if (hasOutcome(request, result, ErrorCode.NONE)) {
      this.#transactionalIds.set(request.producer.producerId, transactionalId)
    }
    return result
  }

  /** For diagnostics. Batches carry only the producer id, so this knows just the recently verified producers. */
  transactionalIdOf(producerId: number): string | undefined {
    return this.#transactionalIds.get(producerId)
  }

  /** Retries while the producer's previous transaction is completing, which usually takes a few milliseconds. */
  async #verifyWithRetries(coordinator: number, request: VerificationRequest): Promise<VerificationResult> {
    const { clock, config } = this.#options
    const deadline = clock.monotonic() + config.number('add.partitions.to.txn.retry.backoff.max.ms')
    for (let retries = 0; ; retries++) {
      const result = await this.#verifyRemotely(coordinator, request)
      const isBusy = hasOutcome(request, result, ErrorCode.CONCURRENT_TRANSACTIONS)
      if (!isBusy || clock.monotonic() >= deadline) return result
      await sleep(clock, backoffMs(retries, FIRST_BACKOFF_MS, config.number('add.partitions.to.txn.retry.backoff.ms')))
    }
  }

  async #verifyLocally({
    transactionalId,
    producer,
    partitions,
    addsPartitions,
  }: VerificationRequest): Promise<VerificationResult> {
    const { transactions } = this.#options
    if (addsPartitions) {
      const error = await transactions.addPartitions(transactionalId, producer, partitions, TRANSACTION_VERSION_2)
      return () => error
    }
    const result = await transactions.verifyPartitions(transactionalId, producer, partitions)
    if (typeof result === 'number') return () => result
    return (topic, index) => (contains(result, topic, index) ? ErrorCode.TRANSACTION_ABORTABLE : ErrorCode.NONE)
  }

  async #verifyRemotely(coordinator: number, request: VerificationRequest): Promise<VerificationResult> {
    try {
      const response = await this.#batcherFor(coordinator).add(request)
      if (response === null) return () => ErrorCode.NETWORK_EXCEPTION
      return (topic, index) =>
        response.topicResults
          .find(({ name }) => name === topic)
          ?.resultsByPartition.find(({ partitionIndex }) => partitionIndex === index)?.partitionErrorCode ??
        ErrorCode.NONE
    } catch (error) {
      // Brokers before Kafka 3.6 cannot verify. Their clients always add partitions themselves.
      if (error instanceof UnsupportedRequestError && !request.addsPartitions) return () => ErrorCode.NONE
      return () => ErrorCode.NETWORK_EXCEPTION
    }
  }

  #batcherFor(coordinator: number): RequestBatcher<VerificationRequest, TransactionResult | null> {
    let batcher = this.#byCoordinator.get(coordinator)
    if (batcher === undefined) {
      batcher = new RequestBatcher(async (transactions) => await this.#send(coordinator, transactions))
      this.#byCoordinator.set(coordinator, batcher)
    }
    return batcher
  }

  /**
   * A request may contain each transactional id once, so the partitions of a producer's pipelined writes are merged.
   * Another producer with the same id gets null, and must retry.
   */
  async #send(
    coordinator: number,
    transactions: readonly VerificationRequest[],
  ): Promise<(TransactionResult | null)[]> {
    const merged = new Map<string, VerificationRequest>()
    for (const next of transactions) {
      const first = merged.get(next.transactionalId) ?? next
      if (!canMerge(first, next)) continue
      merged.set(next.transactionalId, { ...first, partitions: union(first.partitions, next.partitions) })
    }
    const request = createAddPartitionsToTxnRequest({ transactions: Array.from(merged.values(), toTransactionRequest) })
    const { peers } = this.#options
    const response = await peers.request(coordinator, AddPartitionsToTxnRequestType, request, INTER_BROKER_SINCE)
    if (response.errorCode !== ErrorCode.NONE) return transactions.map(() => null)
    return transactions.map((transaction) =>
      canMerge(merged.get(transaction.transactionalId)!, transaction)
        ? (response.resultsByTransaction.find(
            ({ transactionalId }) => transactionalId === transaction.transactionalId,
          ) ?? null)
        : null,
    )
  }
}

function canMerge(first: VerificationRequest, second: VerificationRequest): boolean {
  return (
    first.producer.producerId === second.producer.producerId &&
    first.producer.producerEpoch === second.producer.producerEpoch &&
    first.addsPartitions === second.addsPartitions
  )
}

function toTransactionRequest(request: VerificationRequest): TransactionRequest {
  const { transactionalId, producer, partitions, addsPartitions } = request
  return createAddPartitionsToTxnRequestAddPartitionsToTxnTransaction({
    transactionalId,
    ...producer,
    verifyOnly: !addsPartitions,
    topics: Array.from(partitions, ([name, indexes]) =>
      createAddPartitionsToTxnRequestAddPartitionsToTxnTopic({ name, partitions: [...indexes] }),
    ),
  })
}

function hasOutcome({ partitions }: VerificationRequest, result: VerificationResult, errorCode: number): boolean {
  return Array.from(partitions).some(([topic, indexes]) => indexes.some((index) => result(topic, index) === errorCode))
}
