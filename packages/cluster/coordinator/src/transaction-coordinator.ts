/**
 * The transaction coordinator of a broker (KIP-98, KIP-890). It has one shard for each partition of
 * `__transaction_state` that this broker leads.
 *
 * A transaction ends in three steps: the shard stores the decision and the producer gets its response, the partitions
 * get markers, and the shard stores that the transaction is complete. After a restart, the next coordinator continues
 * with the second step.
 */
import { type Clock, type Logger, LogSummarizer, settledWithin } from '@ottla/base'
import {
  createDescribeTransactionsResponseTransactionState,
  createListTransactionsResponse,
  type DescribeTransactionsResponse,
  ErrorCode,
  type ListTransactionsResponse,
  type TransactionReport,
} from '@ottla/protocol'
import type { Decision, ReplicatedLog } from '@ottla/state-machine'
import type { Coordinator, RecordCodec } from './coordinator.ts'
import { partitionFor } from './partition-for.ts'
import { type Result, ShardHosts } from './shard-hosts.ts'
import type { TransactionConfig } from './transaction/config.ts'
import { describeTransaction, listTransactions, type TransactionFilter, unknownStates } from './transaction/list.ts'
import { MarkerDelivery, type WriteMarkers } from './transaction/marker-delivery.ts'
import { type TransactionStateRecord, transactionRecordCodec } from './transaction/records.ts'
import {
  ABORT_TIMER,
  failure,
  NEEDS_PRODUCER_ID,
  type ProducerIdentity,
  type ProducerReply,
  type ProducerResult,
  TransactionShard,
} from './transaction/shard.ts'
import type { TopicPartitions } from './transaction/topic-partitions.ts'
import type { Transaction } from './transaction/transaction.ts'

export interface TransactionCoordinatorOptions {
  readonly config: TransactionConfig
  readonly clock: Clock
  readonly logger: Logger
  /** The number of partitions of `__transaction_state`. 0 if the topic does not exist. */
  readonly partitionCount: () => number
  /** The finalized level of `transaction.version`. */
  readonly transactionVersion: () => number
  readonly newProducerId: () => Promise<{ readonly producerId: number } | { readonly errorCode: number }>
  readonly writeMarkers: WriteMarkers
}

/** How long in ms a request waits for the end of the producer's last transaction. After that the client tries again. */
const COMPLETION_TIMEOUT_MS = 500

export class TransactionCoordinator implements Coordinator<TransactionStateRecord> {
  readonly codec: RecordCodec<TransactionStateRecord>
  readonly #options: TransactionCoordinatorOptions
  readonly #hosts: ShardHosts<TransactionStateRecord, TransactionShard>
  readonly #summarizer: LogSummarizer
  readonly #markers: MarkerDelivery

  constructor(options: TransactionCoordinatorOptions) {
    const { config, clock, logger, transactionVersion, writeMarkers } = options
    this.#options = options
    this.codec = transactionRecordCodec(transactionVersion)
    this.#markers = new MarkerDelivery(clock, logger, writeMarkers)
    const onPrepared = (id: string, transaction: Transaction): void => this.#deliverMarkers(id, transaction)
    this.#summarizer = new LogSummarizer(clock, ['transactionalId', 'reason'])
    this.#hosts = new ShardHosts({
      clock,
      logger,
      makeShard: (timers) =>
        new TransactionShard({ config, timers, transactionVersion, onPrepared, logger: this.#summarizer.wrap(logger) }),
    })
  }

  /**
   * The partition of `__transaction_state` whose leader is the coordinator of the id. -1 if the topic does not exist.
   */
  partitionFor(transactionalId: string): number {
    const count = this.#options.partitionCount()
    return count === 0 ? -1 : partitionFor(transactionalId, count)
  }

  /**
   * Resolves when the partition of the id is loaded, or cannot be loaded. If another broker leads the partition,
   * resolves immediately.
   */
  async whenLoaded(transactionalId: string): Promise<void> {
    await this.#hosts.whenLoaded(this.partitionFor(transactionalId))
  }

  /** For a test that has advanced the clock. Aborts transactions that have timed out. */
  async skipTime(expiresIds: boolean): Promise<void> {
    await this.#hosts.fastForward((key) => (expiresIds || key === ABORT_TIMER ? Infinity : 0))
    await this.#markers.whenAllDone()
  }

  onElection(partition: number, log: ReplicatedLog<TransactionStateRecord>, leaderEpoch: number): Promise<void> {
    return this.#hosts.elect(partition, log, leaderEpoch)
  }

  onResignation(partition: number): void {
    this.#hosts.resign(partition)
  }

  /** Nothing to do: `writeMarkers` already skips the partitions of deleted topics. */
  onMetadataUpdate(): void {}

  close(): void {
    this.#hosts.close()
    this.#summarizer.flush()
  }

  /** `expected` is set if a running producer wants a new epoch for itself (KIP-360). */
  async initProducerId(
    transactionalId: string,
    timeoutMs: number,
    expected: ProducerIdentity | null,
  ): Promise<ProducerResult> {
    if (timeoutMs <= 0 || timeoutMs > this.#options.config.maxTimeoutMs) {
      return failure(ErrorCode.INVALID_TRANSACTION_TIMEOUT)
    }
    return await this.#withProducerId(transactionalId, (shard, newId, now) =>
      shard.initProducerId(transactionalId, timeoutMs, expected, newId, now),
    )
  }

  /**
   * Adds partitions to the transaction, and resolves to NONE or an error code. `clientVersion` is 2 if a partition
   * leader adds them on the producer's behalf (KIP-890). Without `mayWait`, the result is CONCURRENT_TRANSACTIONS until
   * the previous transaction completes.
   */
  async addPartitions(
    transactionalId: string,
    producer: ProducerIdentity,
    partitions: TopicPartitions,
    clientVersion: number,
    mayWait = true,
  ): Promise<number> {
    const add = (): Promise<Result<number>> =>
      this.#write(transactionalId, (shard, now) =>
        shard.addPartitions(transactionalId, producer, partitions, clientVersion, now),
      )
    return codeOf(mayWait ? await this.#retryIfConcurrent(transactionalId, add, codeOf) : await add())
  }

  /** Resolves to an error code for the whole request, or to the partitions that are not part of the transaction. */
  async verifyPartitions(
    transactionalId: string,
    producer: ProducerIdentity,
    partitions: TopicPartitions,
  ): Promise<number | TopicPartitions> {
    const result = await this.#write(transactionalId, (shard) => ({
      records: [],
      reply: shard.verifyPartitions(transactionalId, producer, partitions),
    }))
    return 'error' in result ? result.error : result.reply
  }

  /** Resolves when the decision is stored. With `clientVersion` 2 the result has the epoch for the next transaction. */
  async endTransaction(
    transactionalId: string,
    producer: ProducerIdentity,
    committed: boolean,
    clientVersion: number,
  ): Promise<ProducerResult> {
    return await this.#withProducerId(transactionalId, (shard, newId, now) =>
      shard.endTransaction(transactionalId, producer, committed, clientVersion, newId, now),
    )
  }

  async describe(transactionalIds: readonly string[]): Promise<DescribeTransactionsResponse['transactionStates']> {
    return await this.#hosts.budget.map(transactionalIds, async (transactionalId) => {
      const refused = (errorCode: number) =>
        createDescribeTransactionsResponseTransactionState({ transactionalId, errorCode })
      if (transactionalId === '') return refused(ErrorCode.INVALID_REQUEST)
      const result = await this.#write(transactionalId, (shard) => ({
        records: [],
        reply: shard.transactions.get(transactionalId),
      }))
      if ('error' in result) return refused(result.error)
      return result.reply === undefined
        ? refused(ErrorCode.TRANSACTIONAL_ID_NOT_FOUND)
        : describeTransaction(transactionalId, result.reply)
    })
  }

  /** The transactional ids of this broker. */
  async list(filter: TransactionFilter): Promise<ListTransactionsResponse> {
    const results = await Promise.all(
      this.#hosts.partitions().map((partition) =>
        this.#hosts.write(partition, (shard, now) => ({
          records: [],
          reply: listTransactions(shard.transactions.entries(), filter, now),
        })),
      ),
    )
    // Ignore NOT_COORDINATOR: the partition's new leader lists its transactions.
    const failed = results.find((result) => 'error' in result && result.error !== ErrorCode.NOT_COORDINATOR)
    if (failed !== undefined && 'error' in failed) return createListTransactionsResponse({ errorCode: failed.error })
    return createListTransactionsResponse({
      unknownStateFilters: unknownStates(filter.stateFilters),
      transactionStates: results.flatMap((result) => ('error' in result ? [] : result.reply)),
    })
  }

  /** The partitions that will get a marker, and the epochs of `producerIds`, according to the loaded shards. */
  async report(producerIds: ReadonlySet<number>): Promise<Omit<TransactionReport, 'open' | 'long'>> {
    const partitions = this.#hosts.partitions()
    const results = await Promise.all(
      partitions.map((partition) =>
        this.#hosts.write(partition, (shard) => ({
          records: [],
          reply: { tracked: [...trackedPartitions(shard)], producers: [...producerEpochs(shard, producerIds)] },
        })),
      ),
    )
    return {
      statePartitionCount: this.#options.partitionCount(),
      statePartitions: partitions.filter((_, index) => 'reply' in results[index]!),
      tracked: results.flatMap((result) => ('error' in result ? [] : result.reply.tracked)),
      producers: results.flatMap((result) => ('error' in result ? [] : result.reply.producers)),
    }
  }

  #write<T>(
    transactionalId: string,
    operation: (shard: TransactionShard, now: number) => Decision<TransactionStateRecord, T>,
  ): Promise<Result<T>> {
    return this.#hosts.write(this.partitionFor(transactionalId), operation)
  }

  /** Runs the operation again with a new producer id if it needs one. */
  async #withProducerId(
    transactionalId: string,
    operation: (
      shard: TransactionShard,
      newProducerId: number | null,
      now: number,
    ) => Decision<TransactionStateRecord, ProducerReply>,
  ): Promise<ProducerResult> {
    const run = async (newId: number | null): Promise<ProducerReply> => {
      const attempt = (): Promise<Result<ProducerReply>> =>
        this.#write(transactionalId, (shard, now) => operation(shard, newId, now))
      const result = await this.#retryIfConcurrent(transactionalId, attempt, (reply) =>
        'error' in reply ? reply.error : reply.reply === NEEDS_PRODUCER_ID ? ErrorCode.NONE : reply.reply.errorCode,
      )
      return 'error' in result ? failure(result.error) : result.reply
    }
    const first = await run(null)
    if (first !== NEEDS_PRODUCER_ID) return first
    const next = await this.#options.newProducerId()
    if ('errorCode' in next) return failure(next.errorCode)
    const second = await run(next.producerId)
    return second === NEEDS_PRODUCER_ID ? failure(ErrorCode.UNKNOWN_SERVER_ERROR) : second
  }

  /**
   * Retries once after CONCURRENT_TRANSACTIONS. The previous transaction usually completes within milliseconds, so
   * waiting here is faster than the client's retry backoff.
   */
  async #retryIfConcurrent<T>(
    transactionalId: string,
    attempt: () => Promise<T>,
    errorOf: (result: T) => number,
  ): Promise<T> {
    const first = await attempt()
    if (errorOf(first) !== ErrorCode.CONCURRENT_TRANSACTIONS) return first
    const done = this.#markers.whenDone(transactionalId)
    if (done !== null) await settledWithin(this.#options.clock, COMPLETION_TIMEOUT_MS, done)
    return await attempt()
  }

  #deliverMarkers(transactionalId: string, prepared: Transaction): void {
    const partition = this.partitionFor(transactionalId)
    const coordinatorEpoch = this.#hosts.leaderEpochOf(partition)
    const { producerId, producerEpoch, partitions, clientVersion } = prepared
    const delivery = this.#markers.deliver({
      transactionalId,
      marker: {
        producerId,
        producerEpoch,
        committed: prepared.status === 'PrepareCommit',
        coordinatorEpoch,
        transactionVersion: clientVersion,
      },
      partitions,
      isCurrent: () => this.#hosts.leaderEpochOf(partition) === coordinatorEpoch,
      complete: async () => {
        const written = await this.#hosts.write(partition, (shard, now) =>
          shard.complete(transactionalId, prepared, now),
        )
        return !('error' in written)
      },
    })
    delivery.catch((error: unknown) => {
      this.#options.logger.log(
        'error',
        'failed to complete a transaction; read_committed consumers are blocked until this broker restarts',
        {
          transactionalId,
          error,
        },
      )
    })
  }
}

function* trackedPartitions({ transactions }: TransactionShard): Generator<TransactionReport['tracked'][number]> {
  for (const [, { producerId, partitions }] of transactions.entries()) {
    for (const [topic, indexes] of partitions) {
      for (const partition of indexes) yield { producerId, topic, partition }
    }
  }
}

function codeOf(result: Result<number>): number {
  return 'error' in result ? result.error : result.reply
}

function* producerEpochs(shard: TransactionShard, producerIds: ReadonlySet<number>): Generator<ProducerIdentity> {
  if (producerIds.size === 0) return
  for (const [, { producerId, producerEpoch }] of shard.transactions.entries()) {
    if (producerIds.has(producerId)) yield { producerId, producerEpoch }
  }
}
