import { ErrorCode } from '@ottla/protocol'
import { transactionalCommitters } from '../consumer/group/membership.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { KafkaError } from '../errors.ts'
import type { Encoded, Topic, TypedTopic } from '../topic.ts'
import type { RecordMetadata } from './pending-send.ts'
import type { ProducerRecord, RecordOptions } from './record.ts'
import type { CommittingGroup, OffsetToCommit, Transactions } from './transactions.ts'

interface TransactionContext {
  add<K, V>(
    topic: string | Topic<K, V>,
    records: readonly ProducerRecord<K, V>[],
    options?: RecordOptions,
  ): Promise<RecordMetadata[]>
  flush(): Promise<void>
  /** Fails all unacknowledged records. Resolves once no request is in flight, to true if any record was failed. */
  discard(error: Error): Promise<boolean>
}

/** An open transaction of a producer. After a failed record it can only be aborted. */
export class Transaction {
  /** False after `commit` or `abort`. */
  isActive = true
  /** @internal Set once `abort` is called. */
  aborting: Promise<unknown> | null = null
  /** The transaction must outlast these requests, or a late retry would become part of the next one. */
  readonly #coordinatorRequests: Promise<void>[] = []
  #isCommitting = false
  /** Resolves to true if the latest commit request has succeeded. It never rejects. */
  #commitResult: Promise<boolean> | null = null
  readonly #transactions: Transactions
  readonly #context: TransactionContext

  /** @internal */
  constructor(transactions: Transactions, context: TransactionContext) {
    this.#transactions = transactions
    this.#context = context
  }

  /**
   * Sends a record in this transaction, like `Producer.send` and with its errors. After an error, call `abort`. Rejects
   * with a KafkaError INVALID_ARGUMENT if the transaction has ended.
   */
  async send<K = Encoded, V = Encoded, KeyInput = K, ValueInput = V>(
    topic: string | Topic<K, V> | TypedTopic<K, V, KeyInput, ValueInput>,
    record: ProducerRecord<NoInfer<KeyInput>, NoInfer<ValueInput>>,
    options?: RecordOptions,
  ): Promise<RecordMetadata> {
    return (await this.#add<unknown, unknown>(topic, [record], options))[0]!
  }

  /** Sends many records in this transaction, like `Producer.sendBatch`. The errors are those of `send`. */
  sendBatch<K = Encoded, V = Encoded, KeyInput = K, ValueInput = V>(
    topic: string | Topic<K, V> | TypedTopic<K, V, KeyInput, ValueInput>,
    records: readonly ProducerRecord<NoInfer<KeyInput>, NoInfer<ValueInput>>[],
    options?: RecordOptions,
  ): Promise<RecordMetadata[]> {
    return this.#add<unknown, unknown>(topic, records, options)
  }

  /** @internal Adds all of these partitions to the transaction, or none. See `atomicSends`. */
  async addPartitions(partitions: readonly TopicPartition[]): Promise<void> {
    this.#assertOpen()
    const request = this.#recordFailure(() => this.#transactions.addExplicitly(partitions))
    this.#coordinatorRequests.push(request)
    await request
  }

  /**
   * Commits the offsets of a consumer together with the records, so each record that the consumer has read is processed
   * exactly once. Each offset is that of the next record to read. Rejects with a KafkaError, for example
   * ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID if the consumer has lost a partition (KIP-447).
   *
   * @example
   * const { topic, partition, offset } = record
   * await transaction.sendOffsets(consumer.groupMetadata, [{ topic, partition, offset: offset + 1 }])
   */
  async sendOffsets(group: CommittingGroup, offsets: readonly OffsetToCommit[]): Promise<void> {
    this.#assertOpen()
    const request = this.#recordFailure(async () => {
      const commit = transactionalCommitters.get(group)
      if (commit === undefined || offsets.length === 0) return await this.#transactions.sendOffsets(group, offsets)
      await commit(
        offsets.map((entry) => ({ ...entry, offset: Number(entry.offset) })),
        (current, committable) => this.#transactions.sendOffsets(current, committable),
      )
    })
    this.#coordinatorRequests.push(request)
    await request
  }

  /**
   * Waits for all records, and commits. Rejects with a KafkaError: after TRANSACTION_ABORTABLE, call `abort` and try
   * again. After PRODUCER_FENCED, `abort` succeeds if the transaction has only exceeded `transactionTimeoutMs`.
   * Otherwise another producer has this transactional id, so close this one. After a request timeout or a
   * connection failure the outcome is unknown: call `commit` again, or `abort`, which rejects if it comes too late.
   */
  async commit(): Promise<void> {
    this.#assertNotEnding()
    this.#isCommitting = true
    try {
      await this.#commit()
    } finally {
      this.#isCommitting = false
    }
  }

  /** @internal Aborts if the commit fails. Resolves if that reveals that the commit has succeeded after all. */
  async commitOrAbort(): Promise<void> {
    try {
      await this.commit()
    } catch (error) {
      const isCommitted = this.isActive && (await this.#startAbort().catch(() => null)) === false
      if (!isCommitted) throw error
    }
  }

  async #commit(): Promise<void> {
    await this.#context.flush()
    await Promise.allSettled(this.#coordinatorRequests)
    // `close` or `abort` may have been called meanwhile.
    this.#assertActive()
    const { error } = this.#transactions
    if (error !== null) {
      const message = `the transaction cannot be committed, because one of its operations failed: ${error.message} Abort it, and try again.`
      throw new KafkaError('TRANSACTION_ABORTABLE', message, { errorCode: 120, cause: error })
    }
    const request = this.#transactions.commit()
    this.#commitResult = request.then(
      () => true,
      () => false,
    )
    await request
    this.isActive = false
  }

  /**
   * Aborts the transaction. Consumers with `read_committed` will not see its records. Rejects with a KafkaError, for
   * example PRODUCER_FENCED, INVALID_ARGUMENT if the transaction has ended, or INVALID_TXN_STATE if a pending or
   * timed-out commit has succeeded. After another failure, the next `beginTransaction` completes the abort.
   */
  async abort(): Promise<void> {
    this.#assertActive()
    if (await this.#startAbort()) return
    const message = 'the transaction cannot be aborted, because its commit has succeeded'
    throw new KafkaError('INVALID_TXN_STATE', message, { errorCode: ErrorCode.INVALID_TXN_STATE })
  }

  /** @internal Aborts the transaction if it is open, and waits until it has ended either way. */
  async close(): Promise<void> {
    if (this.isActive) await this.#startAbort()
    else await this.aborting?.catch(() => {})
  }

  #startAbort(): Promise<boolean> {
    this.isActive = false
    const aborting = this.#abort()
    this.aborting = aborting
    return aborting
  }

  /** Resolves to false if the transaction turns out to be committed. */
  async #abort(): Promise<boolean> {
    // A commit that is still being retried could otherwise commit the next transaction.
    if (this.#commitResult !== null && (await this.#commitResult)) return false
    const dropped = await this.#context.discard(new KafkaError('ABORTED', 'the transaction was aborted'))
    const results = await Promise.allSettled(this.#coordinatorRequests)
    return await this.#transactions.abort(dropped || results.some(({ status }) => status === 'rejected'))
  }

  async #add<K, V>(
    topic: string | Topic<K, V>,
    records: readonly ProducerRecord<K, V>[],
    options?: RecordOptions,
  ): Promise<RecordMetadata[]> {
    this.#assertOpen()
    return await this.#recordFailure(() => this.#context.add(topic, records, options))
  }

  async #recordFailure<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      const explained = this.#transactions.explain(error as Error)
      if (this.isActive) this.#transactions.error ??= explained
      throw explained
    }
  }

  /** Anything added during the commit could become part of the next transaction. */
  #assertOpen(): void {
    this.#assertNotEnding()
    if (this.#transactions.isCommitUnconfirmed) {
      throw new KafkaError(
        'INVALID_ARGUMENT',
        'this transaction may have been committed: call `commit` again, or `abort`',
      )
    }
  }

  #assertNotEnding(): void {
    this.#assertActive()
    if (this.#isCommitting) throw new KafkaError('INVALID_ARGUMENT', 'this transaction is being committed')
  }

  #assertActive(): void {
    if (!this.isActive) throw new KafkaError('INVALID_ARGUMENT', 'this transaction was already committed or aborted')
  }
}
