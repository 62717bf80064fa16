import { option } from '@ottla/base'
import { TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import {
  DescribeProducersRequestType,
  type DescribeProducersResponse,
  DescribeTransactionsRequestType,
  type DescribeTransactionsResponse,
  ErrorCode,
  InitProducerIdRequestType,
  ListTransactionsRequestType,
  MetadataRequestType,
  WriteTxnMarkersRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { callLeaders, type TopicPartition } from '../engine/call-leaders.ts'
import { broker, leaderOf, transactionCoordinator } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { brokerError, KafkaError } from '../errors.ts'
import { findHangingTransactions, transactionKey } from './hanging-transactions.ts'
import { CALL_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, Outcomes } from './partial.ts'
import { type PartitionSelection, partitionName, resolvePartitions } from './partitions.ts'

export interface ListedTransaction {
  readonly transactionalId: string
  readonly producerId: number
  /** Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort or PrepareEpochFence. */
  readonly state: string
}

export interface TransactionDescription extends ListedTransaction {
  readonly producerEpoch: number
  readonly timeoutMs: number
  /** The start of the open transaction, in ms since the epoch. null if there is none. */
  readonly startedAt: number | null
  readonly partitions: readonly TopicPartition[]
}

/** A producer that has recently written to a partition, with or without transactions. */
export interface ActiveProducer extends TopicPartition {
  readonly producerId: number
  readonly producerEpoch: number
  readonly lastSequence: number
  /** The timestamp of its last batch, in ms. */
  readonly lastTimestamp: number
  readonly coordinatorEpoch: number
  /** The first offset of its open transaction. Consumers with `read_committed` wait there. null if there is none. */
  readonly openSince: number | null
}

/** A transaction that is open in a partition, although no coordinator will end it. */
export interface HangingTransaction extends TopicPartition {
  readonly producerId: number
  /** Consumers with `read_committed` wait at this offset. */
  readonly firstOffset: number
  /**
   * False if the transaction may still be live, because the caller may not describe its transactional id or its
   * coordinator is offline. Only Ottla's brokers can rule that out, for callers with DESCRIBE on the cluster.
   */
  readonly isVerified: boolean
}

const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence']
const IDS_PER_REQUEST = 500

/** True until the coordinator has written all of the transaction's commit or abort markers. */
export function isOpenTransaction({ state }: ListedTransaction): boolean {
  return OPEN_STATES.includes(state)
}

/** `admin.transactions`: finds open transactions, and aborts hanging ones (KIP-664). */
export class Transactions {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /** Returns all known transactional ids, or only those in one of `states`. Needs brokers from 3.0 on. */
  async list(options: AdminCallOptions & { readonly states?: readonly string[] } = {}): Promise<ListedTransaction[]> {
    checkOptions('`transactions.list`', options, { ...CALL_OPTIONS, states: option.arrayOf(option.string) })
    const { states = [], ...call } = options
    await this.#engine.refresh()
    const lists = await Promise.all(
      Array.from(this.#engine.metadata.brokers.keys(), (id) => this.#listOn(id, states, call)),
    )
    return lists.flat().sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1))
  }

  async #listOn(brokerId: number, states: readonly string[], options: AdminCallOptions): Promise<ListedTransaction[]> {
    const type = ListTransactionsRequestType
    const body = type.create({ stateFilters: [...states], durationFilter: -1 })
    const { transactionStates } = await this.#engine.call(type, body, broker(brokerId), options)
    return transactionStates.map(({ transactionalId, producerId, transactionState: state }) => ({
      transactionalId,
      producerId,
      state,
    }))
  }

  /** Returns the state of a transactional id. Throws TRANSACTIONAL_ID_NOT_FOUND. */
  async describe(transactionalId: string, options: AdminCallOptions = {}): Promise<TransactionDescription> {
    checkOptions('`transactions.describe`', options, CALL_OPTIONS)
    const type = DescribeTransactionsRequestType
    const to = transactionCoordinator(transactionalId)
    const response = await this.#engine.call(type, type.create({ transactionalIds: [transactionalId] }), to, {
      ...options,
      errorOf: ({ transactionStates }) => transactionStates[0]?.errorCode ?? ErrorCode.NONE,
    })
    return descriptionOf(response.transactionStates[0]!)
  }

  /**
   * @internal Describes the open transactions that one broker coordinates. Unlike `describe`, it needs neither a
   * request nor a cached coordinator per id.
   */
  async describeOpen(brokerId: number, options: AdminCallOptions = {}): Promise<TransactionDescription[]> {
    const ids = (await this.#listOn(brokerId, OPEN_STATES, options)).map(({ transactionalId }) => transactionalId)
    const type = DescribeTransactionsRequestType
    const described: TransactionDescription[] = []
    for (let start = 0; start < ids.length; start += IDS_PER_REQUEST) {
      const body = type.create({ transactionalIds: ids.slice(start, start + IDS_PER_REQUEST) })
      const { transactionStates } = await this.#engine.call(type, body, broker(brokerId), options)
      for (const state of transactionStates) {
        if (state.errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND) continue
        if (state.errorCode !== ErrorCode.NONE) {
          throw brokerError(state.errorCode, null, { request: 'DescribeTransactions' })
        }
        described.push(descriptionOf(state))
      }
    }
    // Some transactions complete between the two requests.
    return described.filter(isOpenTransaction)
  }

  /**
   * Returns the producers that have recently written to partitions. Throws PartialError, for example with
   * UNKNOWN_TOPIC_OR_PARTITION for a missing partition.
   */
  async producers(selection: PartitionSelection, options: AdminCallOptions = {}): Promise<ActiveProducer[]> {
    checkOptions('`transactions.producers`', options, CALL_OPTIONS)
    const partitions = await resolvePartitions(this.#engine, selection, options)
    const request = {
      body: (topics: ReadonlyMap<string, readonly TopicPartition[]>) =>
        DescribeProducersRequestType.create({
          topics: Array.from(topics, ([name, list]) => ({
            name,
            partitionIndexes: list.map(({ partition }) => partition),
            unknownTags: null,
          })),
        }),
      partitionResponses: ({ topics }: DescribeProducersResponse) =>
        topics.flatMap(({ name, partitions: list }) =>
          list.map((entry) => ({ topic: name, partition: entry.partitionIndex, partitionResponse: entry })),
        ),
    }
    const results = await callLeaders(this.#engine, DescribeProducersRequestType, partitions, request, options)
    const outcomes = new Outcomes<ActiveProducer>()
    for (const [index, at] of partitions.entries()) {
      const result = results[index]!
      if (result instanceof KafkaError) {
        outcomes.fail(partitionName(at), result)
        continue
      }
      for (const { currentTxnStartOffset: start, unknownTags: _, ...producer } of result.activeProducers) {
        outcomes.add({ ...at, ...producer, openSince: start < 0 ? null : start })
      }
    }
    return outcomes.settle()
  }

  /**
   * Finds hanging transactions (KIP-664) in `topics`, or by default in all topics. Unless the brokers can verify
   * them, it needs READ on the topics, and throws PartialError like `producers`.
   */
  async findHanging(
    options: AdminCallOptions & { readonly topics?: readonly string[] } = {},
  ): Promise<HangingTransaction[]> {
    checkOptions('`transactions.findHanging`', options, { ...CALL_OPTIONS, topics: option.arrayOf(option.string) })
    const { topics, ...call } = options
    const partitions = topics === undefined ? null : await resolvePartitions(this.#engine, topics, call)
    await this.#engine.refresh()
    const brokerIds = [...this.#engine.metadata.brokers.keys()]
    const { hanging, isComplete } = await findHangingTransactions(this.#engine, brokerIds, call)
    if (!isComplete) {
      return await this.#findUnlisted(partitions ?? (await this.#allTopics(brokerIds[0]!, call)), brokerIds, call)
    }
    const selected = new Set(partitions?.map(partitionName))
    return hanging
      .filter((transaction) => partitions === null || selected.has(partitionName(transaction)))
      .map((transaction) => ({ ...transaction, isVerified: true }))
  }

  async #allTopics(brokerId: number, options: AdminCallOptions): Promise<string[]> {
    const type = MetadataRequestType
    const { topics } = await this.#engine.call(type, type.create({ topics: null }), broker(brokerId), options)
    // The transaction log has no transactions of its own, and it may be offline when one is stuck.
    return topics.flatMap(({ name }) => name ?? []).filter((name) => name !== TRANSACTION_TOPIC)
  }

  /** Uses only Kafka's APIs, to find transactions that are open both before and after the coordinators omit them. */
  async #findUnlisted(
    selection: PartitionSelection,
    brokerIds: readonly number[],
    options: AdminCallOptions,
  ): Promise<HangingTransaction[]> {
    const open = (await this.producers(selection, options)).filter(({ openSince }) => openSince !== null)
    const suspects = new Map(open.map((producer) => [transactionKey(producer), producer]))
    const listed = await Promise.all(brokerIds.map((id) => this.describeOpen(id, options)))
    for (const { producerId, partitions } of listed.flat()) {
      for (const partition of partitions) suspects.delete(transactionKey({ ...partition, producerId }))
    }
    const affected = new Map(Array.from(suspects.values(), (suspect) => [partitionName(suspect), suspect]))
    return (await this.producers([...affected.values()], options))
      .filter((producer) => suspects.get(transactionKey(producer))?.openSince === producer.openSince)
      .map(({ topic, partition, producerId, openSince }) => ({
        topic,
        partition,
        producerId,
        firstOffset: openSince!,
        isVerified: false,
      }))
  }

  /**
   * Fences the producer of a transactional id, and aborts its ongoing transaction in all partitions. A commit that has
   * already begun completes. Needs WRITE on the id. Throws TRANSACTIONAL_ID_NOT_FOUND.
   */
  async terminate(transactionalId: string, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`transactions.terminate`', options, CALL_OPTIONS)
    const { timeoutMs: transactionTimeoutMs } = await this.describe(transactionalId, options)
    const type = InitProducerIdRequestType
    const body = type.create({ transactionalId, transactionTimeoutMs })
    await this.#engine.call(type, body, transactionCoordinator(transactionalId), options)
  }

  /** @internal Throws INVALID_TXN_STATE if an abort marker in this partition could split a live transaction. */
  async checkAbort(producer: ActiveProducer, options: AdminCallOptions = {}): Promise<void> {
    const { topic, partition, producerId, producerEpoch, openSince } = producer
    const refusal = (reason: string): KafkaError =>
      new KafkaError(
        'INVALID_TXN_STATE',
        `the transaction of producer ${producerId} in ${topic}-${partition} ${reason}`,
        { errorCode: ErrorCode.INVALID_TXN_STATE, topic, partition },
      )
    // ACLs can hide an id from this list, so it only serves to word a refusal.
    const owner = (await this.list(options)).find((transaction) => transaction.producerId === producerId)
    const ownerId =
      owner === undefined ? 'a transactional id that you may not describe' : JSON.stringify(owner.transactionalId)
    const terminate = '`ottla txn terminate` or `transactions.terminate`'
    const brokerIds = [...this.#engine.metadata.brokers.keys()]
    const search = await findHangingTransactions(this.#engine, brokerIds, options, [producerId])
    const isHanging = search.hanging.some(
      (found) => transactionKey(found) === transactionKey(producer) && found.firstOffset === openSince,
    )
    if (!isHanging && !search.isComplete) {
      throw refusal(
        `may still be live. Verifying that it hangs requires DESCRIBE on the cluster, and this partition and all of ${TRANSACTION_TOPIC} online on Ottla brokers. Abort a live transaction with ${terminate}. For a hanging one on Apache Kafka, use kafka-transactions.sh`,
      )
    }
    if (!isHanging) {
      if (owner === undefined) throw refusal('is not hanging: it has ended, or a coordinator still tracks it')
      throw refusal(
        `is not hanging. It belongs to ${ownerId}, which could still commit its other partitions. Abort it as a whole with ${terminate}`,
      )
    }
    // Such a producer could append a new transaction just before the marker. After a fence, that append would raise
    // the partition's epoch, and the marker would be rejected.
    if (search.producers!.some((current) => current.producerEpoch <= producerEpoch)) {
      throw refusal(`is hanging, but ${ownerId} can still write to it. First fence that producer with ${terminate}`)
    }
  }

  /**
   * Aborts a hanging transaction in one partition (KIP-664), so that consumers can continue. `producer` comes from
   * `producers`. Throws INVALID_TXN_STATE unless the brokers verify that it hangs, which Apache Kafka's cannot. Use
   * `terminate` for a live transaction.
   */
  async abort(producer: ActiveProducer, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`transactions.abort`', options, CALL_OPTIONS)
    await this.checkAbort(producer, options)
    const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = producer
    const type = WriteTxnMarkersRequestType
    const marker = {
      producerId,
      producerEpoch,
      transactionResult: false,
      topics: [{ name: topic, partitionIndexes: [partition], unknownTags: null }],
      coordinatorEpoch: Math.max(coordinatorEpoch, 0),
      transactionVersion: 0,
      unknownTags: null,
    }
    const response = await this.#engine.call(
      type,
      type.create({ markers: [marker] }),
      leaderOf(topic, partition),
      options,
    )
    const errorCode = response.markers[0]?.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.NONE
    if (errorCode !== ErrorCode.NONE) {
      throw brokerError(errorCode, null, { request: 'WriteTxnMarkers', topic, partition })
    }
  }
}

function descriptionOf(state: DescribeTransactionsResponse['transactionStates'][number]): TransactionDescription {
  return {
    transactionalId: state.transactionalId,
    producerId: state.producerId,
    state: state.transactionState,
    producerEpoch: state.producerEpoch,
    timeoutMs: state.transactionTimeoutMs,
    startedAt: state.transactionStartTimeMs < 0 ? null : state.transactionStartTimeMs,
    partitions: state.topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))),
  }
}
