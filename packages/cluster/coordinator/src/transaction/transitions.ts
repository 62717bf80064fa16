/**
 * The state transitions of a transaction, as pure functions. The shard decides whether a transition is allowed.
 *
 *     Empty -> Ongoing -> PrepareCommit -> CompleteCommit -> Ongoing ...
 *                      \> PrepareAbort  -> CompleteAbort  -> Ongoing ...
 */
import { NO_PARTITIONS, type TopicPartitions, union } from './topic-partitions.ts'
import { EPOCH_PER_TRANSACTION, MAX_EPOCH, type Transaction } from './transaction.ts'

const NO_PRODUCER_ID = -1
const NO_EPOCH = -1

/** The initial state of a new transactional id. */
export function newTransaction(producerId: number, timeoutMs: number, now: number): Transaction {
  return {
    status: 'Empty',
    producerId,
    producerEpoch: 0,
    previousProducerId: producerId,
    nextProducerId: NO_PRODUCER_ID,
    lastProducerEpoch: NO_EPOCH,
    timeoutMs,
    partitions: NO_PARTITIONS,
    startMs: -1,
    lastUpdateMs: now,
    clientVersion: 0,
  }
}

/** The state after InitProducerId. */
export function initProducer(
  before: Transaction,
  producer: Pick<Transaction, 'producerId' | 'producerEpoch' | 'lastProducerEpoch'>,
  timeoutMs: number,
  now: number,
): Transaction {
  return {
    ...before,
    ...producer,
    status: 'Empty',
    previousProducerId: before.producerId,
    timeoutMs,
    partitions: NO_PARTITIONS,
    startMs: -1,
    lastUpdateMs: now,
  }
}

export function withPartitions(
  before: Transaction,
  partitions: TopicPartitions,
  clientVersion: number,
  now: number,
): Transaction {
  return {
    ...before,
    status: 'Ongoing',
    previousProducerId: before.producerId,
    partitions: union(before.partitions, partitions),
    startMs: before.status === 'Ongoing' ? before.startMs : now,
    lastUpdateMs: now,
    clientVersion,
  }
}

/** The state after EndTxn. `nextProducerId` is -1 unless the epochs are exhausted. */
export function prepareEnd(
  before: Transaction,
  committed: boolean,
  clientVersion: number,
  nextProducerId: number,
  now: number,
): Transaction {
  const hasNewEpoch = clientVersion >= EPOCH_PER_TRANSACTION
  return {
    ...before,
    status: committed ? 'PrepareCommit' : 'PrepareAbort',
    producerEpoch: hasNewEpoch ? before.producerEpoch + 1 : before.producerEpoch,
    lastProducerEpoch: hasNewEpoch ? before.producerEpoch : before.lastProducerEpoch,
    previousProducerId: before.producerId,
    nextProducerId,
    startMs: before.status === 'Ongoing' ? before.startMs : now,
    lastUpdateMs: now,
    clientVersion,
  }
}

/** The coordinator aborts the transaction. The new epoch fences the producer. */
export function prepareFence(before: Transaction, serverVersion: number, now: number): Transaction {
  return {
    ...prepareEnd(before, false, serverVersion, NO_PRODUCER_ID, now),
    // Apache Kafka could begin a transaction in the last epoch (KAFKA-20090).
    producerEpoch: Math.min(before.producerEpoch + 1, MAX_EPOCH),
    lastProducerEpoch: serverVersion >= EPOCH_PER_TRANSACTION ? before.producerEpoch : NO_EPOCH,
  }
}

/** The state after all markers are written. */
export function completeTransaction(before: Transaction, now: number): Transaction {
  const { producerId, nextProducerId } = before
  return {
    ...before,
    ...(nextProducerId === NO_PRODUCER_ID ? {} : { producerId: nextProducerId, producerEpoch: 0 }),
    status: before.status === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    previousProducerId: producerId,
    nextProducerId: NO_PRODUCER_ID,
    partitions: NO_PARTITIONS,
    lastUpdateMs: now,
  }
}

/**
 * Fences every epoch that the producer id may have had, and aborts an ongoing transaction. The next producer gets a new
 * id, as it does when the epochs are exhausted.
 */
export function retireProducerId(before: Transaction): Transaction {
  return {
    ...before,
    status: before.status === 'Ongoing' ? 'PrepareAbort' : 'Empty',
    producerEpoch: MAX_EPOCH,
    lastProducerEpoch: NO_EPOCH,
  }
}
