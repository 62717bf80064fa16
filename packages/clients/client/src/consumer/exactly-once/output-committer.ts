import { randomUuid, sleep } from '@ottla/base'
import { ErrorCode, TxnOffsetCommitRequestType } from '@ottla/protocol'
import { writeParked } from '../../dead-letters/parking.ts'
import { groupCoordinator } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { KafkaError, toError } from '../../errors.ts'
import type { CompressionName, ProducerOptions } from '../../producer/options.ts'
import { Producer } from '../../producer/producer.ts'
import { sizeOfRecord } from '../../producer/record.ts'
import type { Transaction } from '../../producer/transaction.ts'
import type { AssignedPartition } from '../assigned-partition.ts'
import type { Fetcher } from '../fetcher.ts'
import { fetchCommitted, isNotMember, type OffsetAndMetadata } from '../group/group-offsets.ts'
import type { ConsumerGroupMetadata } from '../group/membership.ts'
import type { GroupSettings } from '../group/options.ts'
import type { StagedOutput } from '../partition-progress.ts'
import type { ExactlyOnceOptions } from './options.ts'

/** Commits `offset`, together with the output that precedes it. */
interface Step {
  readonly from: AssignedPartition
  readonly offset: number
  readonly output: StagedOutput | null
}

/** What one transaction commits for one partition. */
interface PartitionCommit {
  readonly from: AssignedPartition
  readonly offset: OffsetAndMetadata
  readonly outputCount: number
}

/** The commit queue, for the duration of one turn. */
export interface CommitTurn {
  /** The identity under which the group accepts offsets only while this member owns their partitions. */
  groupMetadata(): ConsumerGroupMetadata
  annotate(offset: OffsetAndMetadata): OffsetAndMetadata
  onCommitted(): void
}

/** Handlers wait at this amount of uncommitted output, which also keeps a transaction well within its timeout. */
const MAX_PENDING_BYTES = 8 * 1024 * 1024
const RECORD_OVERHEAD_BYTES = 256
const DEFAULT_TRANSACTION_TIMEOUT_MS = 10_000
const FIRST_VERSION_WITH_FENCING = 3
/** The wait after a failed commit. */
export const COMMIT_BACKOFF_MS = 1000

/**
 * Commits the output of processed records and their offsets in one transaction. Output waits in memory until then, so a
 * failed attempt writes nothing, no transaction is open while a handler runs, and a failed transaction is repeated
 * without calling a handler again. The group rejects the offsets of a zombie, which aborts its output (KIP-447).
 */
export class OutputCommitter {
  readonly #engine: Engine
  readonly #fetcher: Fetcher
  readonly #groupId: string
  readonly #producerOptions: ProducerOptions
  readonly #requestCommit: () => Promise<void>
  #producer: Producer | null = null
  /** The content of a transaction whose commit has failed, but may have been carried out. */
  #unconfirmed: readonly PartitionCommit[] = []
  #pendingBytes = 0
  #failure: Error | null = null
  #isClosed = false

  constructor(
    engine: Engine,
    fetcher: Fetcher,
    { groupId, groupInstanceId }: GroupSettings,
    options: ExactlyOnceOptions,
    requestCommit: () => Promise<void>,
  ) {
    this.#engine = engine
    this.#fetcher = fetcher
    this.#groupId = groupId
    this.#requestCommit = requestCommit
    const { transactionTimeoutMs = DEFAULT_TRANSACTION_TIMEOUT_MS, compression = 'none' } = options
    this.#producerOptions = {
      transactionalId: options.transactionalId ?? `${groupId}-${groupInstanceId ?? randomUuid(engine.world.random)}`,
      transactionTimeoutMs,
      deliveryTimeoutMs: transactionTimeoutMs,
      compression,
      traced: 'adopted',
    }
  }

  /** The error of the last commit, if it has failed. */
  get failure(): Error | null {
    return this.#failure
  }

  get isFull(): boolean {
    return this.#pendingBytes >= MAX_PENDING_BYTES
  }

  /** Commits until there is room for more output. Returns false if `isStale` ends the wait. */
  async makeRoom(isStale: () => boolean): Promise<boolean> {
    while (this.isFull) {
      if (isStale() || this.#fetcher.pendingError !== null) return false
      await this.#requestCommit().catch(() => sleep(this.#engine.world.clock, COMMIT_BACKOFF_MS))
    }
    return true
  }

  stage(batch: { stage(output: StagedOutput): void }, output: StagedOutput): void {
    for (const { record } of output.records) this.#pendingBytes += RECORD_OVERHEAD_BYTES + sizeOfRecord(record)
    batch.stage(output)
  }

  /** Only the commit queue calls this. An error that a later commit cannot overcome also fails the consumer. */
  async commit(partitions: readonly AssignedPartition[], turn: CommitTurn): Promise<void> {
    const bytes = this.#pendingBytes
    try {
      if (this.#unconfirmed.length > 0) await this.#resolveUnconfirmed()
      await this.#commitSteps(partitions.flatMap(stepsOf), turn)
    } catch (error) {
      this.#failure = toError(error)
      if (!isTransient(error)) this.#fetcher.fail(error)
      throw error
    }
    this.#failure = null
    this.#pendingBytes -= bytes
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#producer?.close({ timeoutMs: COMMIT_BACKOFF_MS }).catch(() => {})
  }

  /** A broker rejects whole batches, so the record to blame is found by committing each half on its own. */
  async #commitSteps(steps: readonly Step[], turn: CommitTurn): Promise<void> {
    try {
      await this.#transact(steps, turn)
    } catch (error) {
      if (!(error instanceof KafkaError) || !RECORD_ERRORS.has(error.errorCode)) throw error
      if (steps.length === 1) return await this.#parkRejected(steps[0]!, error, turn)
      const half = steps.length >> 1
      await this.#commitSteps(steps.slice(0, half), turn)
      await this.#commitSteps(steps.slice(half), turn)
    }
  }

  /** Output that a broker rejects fails its input record, as if the handler had thrown a `NonRetriableError`. */
  async #parkRejected(step: Step, cause: KafkaError, turn: CommitTurn): Promise<void> {
    const { from, output } = step
    if (output === null) throw cause
    try {
      const { topic, partition } = from
      const message = `the output for offset ${output.offset} of topic "${topic}" partition ${partition} was rejected: ${cause.message}`
      const error = new KafkaError(cause.code, message, { errorCode: cause.errorCode, topic, partition, cause })
      const records = output.park === null ? output.records : [await output.park(error)]
      const parked = { ...step, output: { ...output, records } }
      await writeParked(this.#engine, records, (compression) => this.#transact([parked], turn, compression))
    } catch (error) {
      // The earlier steps are committed, so the next run begins with this record.
      if (!isTransient(error) && this.#unconfirmed.length === 0 && !from.progress.isRevoked) {
        from.progress.discardOutputs()
        from.seek(output.offset)
      }
      throw error
    }
  }

  async #transact(all: readonly Step[], turn: CommitTurn, compression?: CompressionName): Promise<void> {
    const steps = all.filter(({ from }) => !from.progress.isRevoked)
    if (steps.length === 0) return
    const group = turn.groupMetadata()
    const commits = Array.from(
      Map.groupBy(steps, ({ from }) => from),
      ([from, own]) => this.#partitionCommit(from, own, turn),
    )
    const records = steps.flatMap(({ output }) => output?.records ?? [])
    const options = compression === undefined ? {} : { compression }
    await this.#inTransaction(async (transaction) => {
      const sends = Array.from(
        Map.groupBy(records, ({ topic }) => topic),
        ([topic, own]) =>
          transaction.sendBatch(
            topic,
            own.map(({ record }) => record),
            options,
          ),
      )
      await Promise.all(sends)
      await transaction.sendOffsets(
        group,
        commits.map(({ offset }) => offset),
      )
      this.#unconfirmed = commits
    })
    this.#confirm(commits)
    turn.onCommitted()
  }

  #partitionCommit(from: AssignedPartition, steps: readonly Step[], turn: CommitTurn): PartitionCommit {
    const { topic, partition, progress } = from
    const { offset } = steps.at(-1)!
    // After a seek, a commit can repeat the stored offset. Only its metadata then shows whether it has succeeded.
    const metadata = offset === progress.committed ? randomUuid(this.#engine.world.random) : ''
    const outputCount = steps.filter(({ output }) => output !== null).length
    return { from, offset: turn.annotate({ topic, partition, offset, metadata }), outputCount }
  }

  /** A new producer first completes or aborts the transaction of its predecessor. The offsets then show which. */
  async #resolveUnconfirmed(): Promise<void> {
    const commits = this.#unconfirmed
    await this.#inTransaction(async () => {})
    const stored = await fetchCommitted(
      this.#engine,
      this.#groupId,
      commits.map(({ offset }) => offset),
    )
    this.#confirm(
      commits.filter(({ offset }, i) => stored[i]?.offset === offset.offset && stored[i].metadata === offset.metadata),
    )
  }

  #confirm(commits: readonly PartitionCommit[]): void {
    this.#unconfirmed = []
    for (const { from, offset, outputCount } of commits) from.progress.markCommitted(offset.offset, outputCount)
  }

  /** Replaces the producer after any failure, because one that was fenced by a timeout cannot recover. */
  async #inTransaction(work: (transaction: Transaction) => Promise<void>): Promise<void> {
    if (this.#producer === null) await this.#requireFencing()
    if (this.#isClosed) throw new KafkaError('CLOSED', 'cannot commit the output: this consumer was closed')
    const producer = (this.#producer ??= new Producer(this.#engine, this.#producerOptions))
    try {
      await producer.transact(work)
    } catch (error) {
      this.#producer = null
      await producer.close().catch(() => {})
      throw error
    }
  }

  async #requireFencing(): Promise<void> {
    const coordinator = await this.#engine.connect(groupCoordinator(this.#groupId))
    if ((coordinator.versionFor(TxnOffsetCommitRequestType) ?? 0) >= FIRST_VERSION_WITH_FENCING) return
    const message = '`exactlyOnce` requires a cluster with transactions, and Apache Kafka 2.5 or later'
    throw new KafkaError('UNSUPPORTED_VERSION', message, { errorCode: ErrorCode.UNSUPPORTED_VERSION })
  }
}

function stepsOf(from: AssignedPartition): Step[] {
  const { outputs, needsCommit, processed } = from.progress
  const steps: Step[] = outputs.map((output) => ({ from, offset: output.offset + 1, output }))
  const lastOffset = steps.at(-1)?.offset
  const hasRest = lastOffset === undefined ? needsCommit : processed >= 0 && processed !== lastOffset
  if (hasRest) steps.push({ from, offset: processed, output: null })
  return steps
}

/** The errors that a record's own content causes. */
const RECORD_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
])

/** The ways in which brokers report a transaction that has expired or was interrupted. */
const ABORTED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
])

function isTransient(error: unknown): boolean {
  if (!(error instanceof KafkaError) || error.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return false
  return error.retriable || isNotMember(error) || ABORTED_ERRORS.has(error.errorCode)
}
