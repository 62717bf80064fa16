import { option } from '@ottla/base'
import {
  DescribeProducersRequestType,
  type DescribeProducersResponse,
  DescribeTransactionsRequestType,
  type DescribeTransactionsResponse,
  ErrorCode,
  ListTransactionsRequestType,
  WriteTxnMarkersRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { callLeaders, type TopicPartition } from '../engine/call-leaders.ts'
import { broker, leaderOf, transactionCoordinator } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { brokerError, KafkaError } from '../errors.ts'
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
   * Aborts a transaction that its coordinator no longer knows (KIP-664), so that consumers can continue. `producers`
   * returns such a transaction. Do not abort a transaction that the coordinator still knows. Throws a KafkaError, for
   * example CLUSTER_AUTHORIZATION_FAILED.
   */
  async abort(producer: ActiveProducer, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`transactions.abort`', options, CALL_OPTIONS)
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
