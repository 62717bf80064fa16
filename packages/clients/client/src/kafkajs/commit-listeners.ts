import type { OffsetToCommit } from '../producer/transactions.ts'

/** Tells the running consumers of a `Kafka` object which offsets the transactions of its producers have committed. */
export type CommitListeners = Set<(groupId: string, offsets: readonly OffsetToCommit[]) => void>
