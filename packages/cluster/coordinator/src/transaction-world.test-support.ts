/**
 * A transaction coordinator for tests, with virtual time and one partition of `__transaction_state` in memory. The test
 * decides which partitions take markers.
 */
import { silentLogger } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import type { EndTransaction } from '@ottla/state-machine'
import { MovingCoordinator } from './moving-coordinator.test-support.ts'
import { defaultTransactionConfig, type TransactionConfig } from './transaction/config.ts'
import { STATE_LOSS_RECORD, type TransactionStateRecord } from './transaction/records.ts'
import type { TopicPartitions } from './transaction/topic-partitions.ts'
import type { Transaction } from './transaction/transaction.ts'
import { TransactionCoordinator } from './transaction-coordinator.ts'

export class TransactionWorld {
  readonly clock: SimClock = new SimClock()
  readonly coordinator: TransactionCoordinator
  readonly host: MovingCoordinator<TransactionStateRecord>
  transactionVersion = 2
  /** The producer id that the next new producer gets. */
  nextProducerId = 1
  /** Partitions that take no markers, for example `orders-0`. */
  readonly refusing: Set<string> = new Set<string>()
  onAppend: (record: TransactionStateRecord) => void = () => {}
  onMarker: (marker: EndTransaction, partition: string) => void = () => {}
  /** The last appended value of each id. */
  readonly #last = new Map<string, Transaction | null>()

  constructor(config: Partial<TransactionConfig> = {}) {
    this.coordinator = new TransactionCoordinator({
      config: { ...defaultTransactionConfig, ...config },
      clock: this.clock,
      logger: silentLogger,
      partitionCount: () => 1,
      transactionVersion: () => this.transactionVersion,
      newProducerId: () => Promise.resolve({ producerId: this.nextProducerId++ }),
      writeMarkers: (marker, partitions) => Promise.resolve(this.#take(marker, partitions)),
    })
    this.host = new MovingCoordinator(this.clock, this.coordinator, (record) => {
      this.#last.set(record.transactionalId, record.value)
      this.onAppend(record)
    })
  }

  static async start(config: Partial<TransactionConfig> = {}): Promise<TransactionWorld> {
    const world = new TransactionWorld(config)
    await world.host.start()
    return world
  }

  /** The next coordinator finds another epoch in the log, as if the producer had started often. */
  async setEpoch(transactionalId: string, producerEpoch: number): Promise<void> {
    const value = this.#last.get(transactionalId)!
    await this.#moveAfter({ transactionalId, value: { ...value, producerEpoch } })
  }

  /** The next coordinator learns that the log has lost records. */
  async recordLoss(): Promise<void> {
    await this.#moveAfter(STATE_LOSS_RECORD)
  }

  async #moveAfter(record: TransactionStateRecord): Promise<void> {
    const { log } = this.host
    log.append([record], this.clock.now())
    log.commitTo(log.endOffset)
    await this.host.move()
  }

  #take(marker: EndTransaction, partitions: TopicPartitions): TopicPartitions {
    const left = new Map<string, number[]>()
    for (const [topic, indexes] of partitions) {
      for (const index of indexes) {
        const name = `${topic}-${index}`
        if (this.refusing.has(name)) left.set(topic, [...(left.get(topic) ?? []), index])
        else this.onMarker(marker, name)
      }
    }
    return left
  }
}
