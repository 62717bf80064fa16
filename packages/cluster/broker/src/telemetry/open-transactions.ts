/**
 * Reports the transactions that hold back the last stable offset of a partition led by this broker (KIP-664).
 * Clients choose record timestamps, so a transaction's age counts from the check that first saw it. Followers keep
 * count too, so that the age survives a leader change.
 */
import { type Clock, type Logger, LogSummarizer, type MetricSample, type Metrics, Scheduler } from '@ottla/base'
import type { BrokerConfig } from '@ottla/metadata'
import type { LongTransaction } from '@ottla/protocol'
import type { Partition } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import type { AddPartitionsToTxnManager } from '../transactions/add-partitions-to-txn-manager.ts'
import { topSamples } from './top-samples.ts'

const CHECK_INTERVAL_MS = 15_000
/** By then, a coordinator has aborted a transaction with the default timeout. */
const WARNING_AGE_MS = 75_000
/** As in Kafka, a transaction is late once it exceeds `transaction.max.timeout.ms` by this much. */
const LATE_PADDING_MS = 300_000

interface Blocker {
  readonly partition: Partition
  readonly producerId: number
  readonly firstOffset: number
  readonly firstSeenMs: number
  ageMs: number
  isLogged: boolean
}

interface OpenTransactionsOptions {
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly replicas: ReplicaManager
  readonly verifier: AddPartitionsToTxnManager
}

export class OpenTransactions {
  readonly #options: OpenTransactionsOptions
  readonly #scheduler: Scheduler
  readonly #summarizer: LogSummarizer
  readonly #logger: Logger
  /** The oldest open transaction of each replica, as of the last check. */
  #blockers = new Map<Partition, Blocker>()

  constructor(options: OpenTransactionsOptions) {
    const { config, clock, logger, metrics, replicas } = options
    this.#options = options
    this.#summarizer = new LogSummarizer(clock, ['topic', 'producerId'])
    this.#logger = this.#summarizer.wrap(logger.child('transactions'))
    this.#scheduler = new Scheduler(options)
    this.#scheduler.every('check open transactions', CHECK_INTERVAL_MS, () => this.#check())
    const mbean = { group: 'kafka.server', type: 'ReplicaManager' }
    const lateMs = config.number('transaction.max.timeout.ms') + LATE_PADDING_MS
    metrics.gauge(
      { ...mbean, name: 'PartitionsWithLateTransactionsCount' },
      () => this.#onLeaders().filter(({ ageMs }) => ageMs > lateMs).length,
    )
    metrics.gauge({ ...mbean, name: 'ProducerIdCount' }, () =>
      [...replicas.all()].reduce((sum, { log }) => sum + (log?.producerCount ?? 0), 0),
    )
    metrics.source(() => this.#samples())
  }

  /** The transactions that had reached the warning age at the last check. */
  longTransactions(): LongTransaction[] {
    const nowMs = this.#options.clock.monotonic()
    return this.#onLeaders()
      .filter(({ ageMs }) => ageMs >= WARNING_AGE_MS)
      .map(({ partition: { topic, index }, producerId, firstOffset, firstSeenMs }) => ({
        topic,
        partition: index,
        producerId,
        firstOffset,
        ageMs: Math.round(nowMs - firstSeenMs),
      }))
  }

  close(): void {
    this.#scheduler.stop()
    this.#summarizer.flush()
  }

  #check(): void {
    const nowMs = this.#options.clock.monotonic()
    const previous = this.#blockers
    this.#blockers = new Map()
    for (const partition of this.#options.replicas.all()) {
      const oldest = partition.log?.oldestOpenTransaction ?? null
      // The transactions of a mirror have their coordinators in another cluster.
      if (oldest === null || partition.isReadOnly) continue
      let blocker = previous.get(partition)
      if (blocker?.firstOffset !== oldest.firstOffset) {
        blocker = { ...oldest, partition, firstSeenMs: nowMs, ageMs: 0, isLogged: false }
      }
      blocker.ageMs = Math.round(nowMs - blocker.firstSeenMs)
      this.#blockers.set(partition, blocker)
      if (partition.isLeader && blocker.ageMs >= WARNING_AGE_MS && !blocker.isLogged) this.#warn(blocker)
    }
  }

  #warn(blocker: Blocker): void {
    blocker.isLogged = true
    const { partition, producerId, firstOffset, ageMs } = blocker
    const transactionalId = this.#options.verifier.transactionalIdOf(producerId)
    this.#logger.log(
      'warn',
      'an open transaction is blocking read_committed consumers. See `ottla txn ls` and `ottla txn find-hanging`',
      { topic: partition.topic, partition: partition.index, producerId, transactionalId, firstOffset, ageMs },
    )
  }

  #onLeaders(): Blocker[] {
    return [...this.#blockers.values()].filter(({ partition }) => partition.isLeader)
  }

  #samples(): MetricSample[] {
    // A transaction that only one check has seen is routine, and would only churn the series.
    const lasting = this.#onLeaders().filter(({ ageMs }) => ageMs > 0)
    const top = (name: string, measure: (blocker: Blocker) => number): MetricSample[] =>
      topSamples({ group: 'ottla', type: 'transaction', name }, lasting, measure, ({ partition, producerId }) => ({
        topic: partition.topic,
        partition: String(partition.index),
        producer_id: String(producerId),
      }))
    return [
      ...top('open_seconds', ({ ageMs }) => ageMs / 1000),
      ...top('blocked_records', ({ partition: { log } }) => log!.highWatermark - log!.lastStableOffset),
    ]
  }
}
