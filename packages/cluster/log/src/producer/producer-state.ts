/**
 * The state of each producer in a partition: its last five batches (to detect duplicates), its epoch, the epoch of its
 * coordinator, and its open transaction. Every appended or replayed batch updates it. A snapshot is written with each
 * new segment and at a clean shutdown.
 */
import { assert } from '@ottla/base'
import { ErrorCode, NO_PRODUCER_EPOCH, NO_SEQUENCE } from '@ottla/protocol'
import type { ActiveProducer, AppendOrigin } from '../types.ts'
import type { ProducerSnapshotEntry } from './producer-snapshot.ts'
import { MAX_SEQUENCE, type ProducerBatch, RecentBatches } from './recent-batches.ts'

/** A transaction in this epoch ends without a bump (KAFKA-20090). */
const MAX_PRODUCER_EPOCH = 0x7fff
const NO_BATCH = { lastSequence: NO_SEQUENCE, lastOffset: -1, offsetDelta: 0 }

/** A transaction whose marker was appended. */
export interface CompletedTransaction {
  readonly producerId: number
  readonly firstOffset: number
  readonly lastOffset: number
  readonly aborted: boolean
}

/** The fields of a batch's header that are needed for the producer state. */
export interface BatchSummary {
  readonly producerId: number
  readonly producerEpoch: number
  readonly firstSequence: number
  readonly lastSequence: number
  readonly firstOffset: number
  readonly lastOffset: number
  readonly timestamp: number
  readonly isTransactional: boolean
}

class Producer {
  epoch = NO_PRODUCER_EPOCH
  coordinatorEpoch = -1
  lastTimestamp = -1
  currentTxnFirstOffset = -1
  readonly batches = new RecentBatches()

  get lastSequence(): number {
    return this.batches.lastSequence
  }

  raiseEpoch(epoch: number): void {
    if (this.epoch === epoch) return
    this.batches.clear()
    this.epoch = epoch
  }
}

export interface ProducerRejection {
  readonly errorCode: number
  readonly message: string
}

export class ProducerState {
  readonly #producers = new Map<number, Producer>()
  /** Open transactions: first offset -> producer id. Offsets only increase, so the first key is the oldest. */
  #ongoingTransactions = new Map<number, number>()
  /** Transactions that have ended, but whose marker is not below the high watermark yet. By first offset. */
  #unreplicated: CompletedTransaction[] = []
  #highestId = -1

  /** Includes producers that have been removed since. */
  get highestId(): number {
    return this.#highestId
  }

  get size(): number {
    return this.#producers.size
  }

  /**
   * The first offset of the oldest transaction that is open, or whose marker is not below the high watermark. -1 if
   * there is none.
   */
  get firstUnstableOffset(): number {
    let first = this.#ongoingTransactions.size === 0 ? -1 : this.#ongoingTransactions.keys().next().value!
    for (const { firstOffset } of this.#unreplicated) {
      if (first < 0 || firstOffset < first) first = firstOffset
    }
    return first
  }

  get oldestOpenTransaction(): { readonly producerId: number; readonly firstOffset: number } | null {
    const [oldest] = this.#ongoingTransactions
    return oldest === undefined ? null : { firstOffset: oldest[0], producerId: oldest[1] }
  }

  has(producerId: number): boolean {
    return this.#producers.has(producerId)
  }

  /** True if the partition has seen a later epoch of the producer. */
  isFenced(producerId: number, producerEpoch: number): boolean {
    return producerEpoch < (this.#producers.get(producerId)?.epoch ?? NO_PRODUCER_EPOCH)
  }

  /** True if the producer has written to an open transaction with this epoch. */
  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    const producer = this.#producers.get(producerId)
    return producer?.epoch === producerEpoch && producer.currentTxnFirstOffset >= 0
  }

  /** The recent batch with the same sequence numbers and epoch, or null. */
  findDuplicate(batch: BatchSummary): ProducerBatch | null {
    const producer = this.#producers.get(batch.producerId)
    if (producer === undefined || producer.epoch !== batch.producerEpoch) return null
    const original = producer.batches.find(batch.firstSequence, batch.lastSequence)
    if (original === null || !batch.isTransactional) return original
    // Nobody awaits a retry once its transaction has ended. The batch is a new one, from a producer whose epoch was
    // issued twice after an undetected loss, and it must fail instead of vanishing.
    const { currentTxnFirstOffset } = producer
    return currentTxnFirstOffset >= 0 && original.lastOffset >= currentTxnFirstOffset ? original : null
  }

  /** The reason why the batch must not be appended. null if it may be appended. Changes nothing. */
  check(batch: BatchSummary, origin: AppendOrigin, partitionName: string): ProducerRejection | null {
    const producer = this.#producers.get(batch.producerId)
    if (producer === undefined || origin === 'replication') return null
    const { producerId, producerEpoch, firstOffset } = batch
    if (producerEpoch < producer.epoch) {
      return {
        errorCode: ErrorCode.INVALID_PRODUCER_EPOCH,
        message: `Epoch of producer ${producerId} at offset ${firstOffset} in ${partitionName} is ${producerEpoch}, which is smaller than the last seen epoch ${producer.epoch}`,
      }
    }
    if (origin === 'client') {
      const problem = checkSequence(producer, batch, partitionName)
      if (problem !== null) return problem
    }
    if (producer.currentTxnFirstOffset >= 0 && !batch.isTransactional) {
      return {
        errorCode: ErrorCode.INVALID_TXN_STATE,
        message: `Expected transactional write from producer ${producerId} at offset ${firstOffset} in partition ${partitionName}`,
      }
    }
    return null
  }

  /** Records a batch that was checked or is already in the log. */
  update(batch: BatchSummary): void {
    const producer = this.#getOrCreateProducer(batch.producerId)
    producer.raiseEpoch(batch.producerEpoch)
    producer.batches.add({
      lastSequence: batch.lastSequence,
      lastOffset: batch.lastOffset,
      offsetDelta: batch.lastOffset - batch.firstOffset,
      timestamp: batch.timestamp,
    })
    producer.lastTimestamp = batch.timestamp
    if (batch.isTransactional && producer.currentTxnFirstOffset < 0) {
      producer.currentTxnFirstOffset = batch.firstOffset
      this.#ongoingTransactions.set(batch.firstOffset, batch.producerId)
    }
  }

  /** The reason why a marker must not be appended. null if it may be appended. */
  checkMarker(
    producerId: number,
    producerEpoch: number,
    coordinatorEpoch: number,
    transactionVersion: number,
    partitionName: string,
  ): ProducerRejection | null {
    const producer = this.#producers.get(producerId)
    if (producer === undefined) return null
    // Since version 2 a marker has a newer epoch than the records of its transaction (KIP-890). If the epochs are the
    // same, the marker is late. It belongs to the previous transaction, and must not end the open one.
    const isBumped = transactionVersion >= 2 && producerEpoch < MAX_PRODUCER_EPOCH
    const isLate = isBumped && producerEpoch === producer.epoch && producer.currentTxnFirstOffset >= 0
    if (producerEpoch < producer.epoch || isLate) {
      return {
        errorCode: ErrorCode.INVALID_PRODUCER_EPOCH,
        message: `Epoch of producer ${producerId} in ${partitionName} is ${producerEpoch}, which is not newer than the last seen epoch ${producer.epoch}`,
      }
    }
    if (producer.coordinatorEpoch > coordinatorEpoch) {
      return {
        errorCode: ErrorCode.TRANSACTION_COORDINATOR_FENCED,
        message: `Invalid coordinator epoch for producerId ${producerId} in partition ${partitionName}: ${coordinatorEpoch} (zombie), ${producer.coordinatorEpoch} (current)`,
      }
    }
    return null
  }

  /** Records a marker at `offset`. Returns the transaction that it completes, or null. */
  endTransaction(
    producerId: number,
    producerEpoch: number,
    coordinatorEpoch: number,
    offset: number,
    timestamp: number,
    aborted: boolean,
  ): CompletedTransaction | null {
    const producer = this.#getOrCreateProducer(producerId)
    producer.raiseEpoch(producerEpoch)
    producer.coordinatorEpoch = coordinatorEpoch
    producer.lastTimestamp = timestamp
    const firstOffset = producer.currentTxnFirstOffset
    if (firstOffset < 0) return null
    producer.currentTxnFirstOffset = -1
    this.#ongoingTransactions.delete(firstOffset)
    const completed = { producerId, firstOffset, lastOffset: offset, aborted }
    this.#unreplicated.push(completed)
    return completed
  }

  /** The last stable offset directly after a transaction ended. The transaction index contains it. */
  stableOffsetAfter(completed: CompletedTransaction): number {
    for (const offset of this.#ongoingTransactions.keys()) return offset
    return completed.lastOffset + 1
  }

  onHighWatermark(highWatermark: number): void {
    if (this.#unreplicated.length === 0) return
    this.#unreplicated = this.#unreplicated.filter((txn) => txn.lastOffset >= highWatermark)
  }

  /** See `PartitionLog.forgetProducerBelow`. */
  forgetBelow(producerId: number, offset: number): void {
    const producer = this.#producers.get(producerId)
    if (producer === undefined) return
    producer.batches.removeBelow(offset)
    // A snapshot does not tell at which offset this epoch was seen.
    producer.coordinatorEpoch = -1
    if (producer.batches.last === null && producer.currentTxnFirstOffset < 0) this.#producers.delete(producerId)
  }

  /** Removes producers that wrote nothing for `expirationMs` and have no open transaction. */
  expire(now: number, expirationMs: number): void {
    for (const [producerId, producer] of this.#producers) {
      if (producer.currentTxnFirstOffset < 0 && now - producer.lastTimestamp >= expirationMs) {
        this.#producers.delete(producerId)
      }
    }
  }

  active(): ActiveProducer[] {
    return [...this.#producers].map(([producerId, producer]) => ({
      producerId,
      producerEpoch: producer.epoch,
      lastSequence: producer.lastSequence,
      lastTimestamp: producer.lastTimestamp,
      coordinatorEpoch: producer.coordinatorEpoch,
      currentTransactionStartOffset: producer.currentTxnFirstOffset,
    }))
  }

  clear(): void {
    this.#producers.clear()
    this.#ongoingTransactions.clear()
    this.#unreplicated = []
  }

  /** Replaces the whole state by a snapshot. Skips expired entries. */
  load(entries: readonly ProducerSnapshotEntry[], now: number, expirationMs: number): void {
    this.clear()
    const open: [number, number][] = []
    for (const entry of entries) {
      if (entry.currentTxnFirstOffset < 0 && now - entry.timestamp >= expirationMs) continue
      const producer = this.#getOrCreateProducer(entry.producerId)
      producer.epoch = entry.epoch
      producer.coordinatorEpoch = entry.coordinatorEpoch
      producer.lastTimestamp = entry.timestamp
      producer.currentTxnFirstOffset = entry.currentTxnFirstOffset
      if (entry.lastOffset >= 0) producer.batches.add(entry)
      if (entry.currentTxnFirstOffset >= 0) open.push([entry.currentTxnFirstOffset, entry.producerId])
    }
    this.#ongoingTransactions = new Map(open.sort((a, b) => a[0] - b[0]))
  }

  /**
   * An entry for each recent batch, oldest first. Pipelined batches are all appended before the first is acknowledged,
   * so a producer may retry any of them after a restart. Apache Kafka keeps the last entry of each producer.
   */
  snapshot(): ProducerSnapshotEntry[] {
    return [...this.#producers].flatMap(([producerId, producer]) => {
      const { epoch, lastTimestamp: timestamp, coordinatorEpoch, currentTxnFirstOffset, batches } = producer
      return (batches.last === null ? [NO_BATCH] : batches.all()).map(({ lastSequence, lastOffset, offsetDelta }) => ({
        producerId,
        epoch,
        lastSequence,
        lastOffset,
        offsetDelta,
        timestamp,
        coordinatorEpoch,
        currentTxnFirstOffset,
      }))
    })
  }

  #getOrCreateProducer(producerId: number): Producer {
    assert(producerId >= 0, 'only batches with a producer id are remembered')
    let producer = this.#producers.get(producerId)
    if (producer === undefined) {
      producer = new Producer()
      this.#producers.set(producerId, producer)
      this.#highestId = Math.max(this.#highestId, producerId)
    }
    return producer
  }
}

function checkSequence(current: Producer, next: BatchSummary, partition: string): ProducerRejection | null {
  const { producerId, firstSequence, firstOffset } = next
  if (next.producerEpoch !== current.epoch) {
    if (firstSequence === 0 || current.epoch === NO_PRODUCER_EPOCH) return null
    return {
      errorCode: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
      message: `Invalid sequence number for new epoch of producer ${producerId} at offset ${firstOffset} in partition ${partition}: ${next.producerEpoch} (request epoch), ${firstSequence} (seq. number), ${current.epoch} (current producer epoch)`,
    }
  }
  const last = current.lastSequence
  if (firstSequence === last + 1 || (firstSequence === 0 && last === MAX_SEQUENCE)) return null
  return {
    errorCode: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
    message: `Out of order sequence number for producer ${producerId} at offset ${firstOffset} in partition ${partition}: ${firstSequence} (incoming seq. number), ${last} (current end sequence number)`,
  }
}
