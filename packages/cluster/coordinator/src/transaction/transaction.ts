/** The state of one transactional id, as a record of `__transaction_state` stores it. */
import type { TopicPartitions } from './topic-partitions.ts'

/**
 * The names that clients see. Records store the index of a status in this list. Dead and PrepareEpochFence are never
 * stored. They are here because clients may filter by them.
 */
export const TRANSACTION_STATUSES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
] as const

export type TransactionStatus = (typeof TRANSACTION_STATUSES)[number]

export interface Transaction {
  readonly status: TransactionStatus
  readonly producerId: number
  readonly producerEpoch: number
  /** The producer id before the last change of this state. */
  readonly previousProducerId: number
  /** The producer id after this transaction, if the epochs of the current one are exhausted. -1 otherwise. */
  readonly nextProducerId: number
  /**
   * The previous epoch if its producer may retry the bump, and -1 otherwise. With `transaction.version` 0 it is
   * not persisted, so such a producer is fenced after the coordinator moves.
   */
  readonly lastProducerEpoch: number
  readonly timeoutMs: number
  /** Empty after the end of a transaction. */
  readonly partitions: TopicPartitions
  /** In ms since 1970. -1 before the first transaction. */
  readonly startMs: number
  /** In ms since 1970. */
  readonly lastUpdateMs: number
  /** The client's transaction version. With version 2, every transaction bumps the epoch (KIP-890). */
  readonly clientVersion: number
}

/** With this transaction version the epoch changes after each transaction (KIP-890). */
export const EPOCH_PER_TRANSACTION = 2

/** The outcome is durable, but some partitions may still lack their marker. */
export function isPrepared({ status }: Transaction): boolean {
  return status === 'PrepareCommit' || status === 'PrepareAbort'
}

/** The highest epoch. No client gets it. The coordinator keeps it to fence a producer whose epochs are exhausted. */
export const MAX_EPOCH = 0x7fff

/** True if the producer needs a new id before its next epoch. */
export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= MAX_EPOCH - 1
}
