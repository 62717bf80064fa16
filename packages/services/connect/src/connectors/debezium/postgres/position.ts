/** The stored offsets of Debezium's connector: how far the log was read. */
import { exactNumber } from '../../../converters/simple.ts'
import type { Fields } from '../../../data/values.ts'

export interface Position {
  /** Transactions that committed before this LSN have been fully sent. */
  readonly commit: bigint
  /** The last transaction before `commit`, which identifies the server's history. Its time is 0 after a snapshot. */
  readonly last?: { readonly end: bigint; readonly commitUs: bigint } | undefined
  /** The last change that was sent, in the next transaction. */
  readonly change: {
    readonly transaction: number
    readonly lsn: bigint
    /** The index of the row among those with the same LSN. */
    readonly row: number
  } | null
}

/** null if no snapshot was completed. */
export function parsePosition(offset: Fields | null): Position | null {
  if (offset === null) return null
  const {
    snapshot,
    snapshot_completed: isDone,
    lsn,
    lsn_commit: commit,
    lsn_proc: processed,
    txId,
    lsn_row: row,
  } = offset
  const isInSnapshot = (snapshot ?? null) !== null
  if (isInSnapshot && isDone !== true) return null
  const end = BigInt((commit ?? lsn) as number | bigint)
  const [, lastEnd, lastUs] = /^(\d+)@(\d+)$/.exec(String(offset['ottla_last_commit'])) ?? []
  const start = {
    commit: end,
    ...(lastEnd !== undefined && { last: { end: BigInt(lastEnd), commitUs: BigInt(lastUs!) } }),
  }
  if (isInSnapshot || (processed ?? null) === null || (txId ?? null) === null) return { ...start, change: null }
  return {
    ...start,
    change: { transaction: Number(txId), lsn: BigInt(processed as number | bigint), row: Number(row ?? 0) },
  }
}

export function offsetOf({ commit, last, change }: Position, commitUs: bigint): Fields {
  const common = {
    lsn_commit: exactNumber(commit),
    lsn: exactNumber(change?.lsn ?? commit),
    ts_usec: exactNumber(commitUs),
    ...(last !== undefined && { ottla_last_commit: `${last.end}@${last.commitUs}` }),
  }
  if (change === null) return common
  const { transaction, lsn, row } = change
  return { ...common, lsn_proc: exactNumber(lsn), txId: transaction, ...(row === 0 ? {} : { lsn_row: row }) }
}

/** True if a change was sent before the connector started again. */
export function isSent({ change }: Position, transaction: number, lsn: bigint, row: number): boolean {
  if (change === null || change.transaction !== transaction) return false
  return lsn < change.lsn || (lsn === change.lsn && row <= change.row)
}
