/**
 * Tracks transactions during a sequential scan, to identify aborted batches and the markers of transactions that have
 * no records left.
 */
import {
  batchLastOffset,
  batchProducerId,
  ControlRecordType,
  isTransactional,
  RecordCursor,
  readControlRecordType,
} from '@ottla/protocol'
import type { AbortedTransaction } from '../types.ts'

const cursor = new RecordCursor()

export class CleanedTransactions {
  /** Sorted by first offset. */
  readonly #aborted: readonly AbortedTransaction[]
  #nextAbortedIndex = 0
  /** Aborted transactions that have begun and not ended, by producer. */
  readonly #ongoingAborted = new Map<number, { readonly txn: AbortedTransaction; hasBatches: boolean }>()
  /** Producers with batches of a transaction that was not aborted. */
  readonly #ongoingCommitted = new Set<number>()

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#aborted = aborted
  }

  /** True if this data batch belongs to an aborted transaction. */
  isAborted(buffer: Buffer, position: number): boolean {
    this.#advanceTo(batchLastOffset(buffer, position))
    if (!isTransactional(buffer, position)) return false
    const producerId = batchProducerId(buffer, position)
    const open = this.#ongoingAborted.get(producerId)
    if (open === undefined) this.#ongoingCommitted.add(producerId)
    else open.hasBatches = true
    return open !== undefined
  }

  /**
   * Call this for each control batch. `isNeeded` is false if there was no batch of its transaction. `aborted` is the
   * entry for the transaction index, or null.
   */
  end(buffer: Buffer, position: number): { readonly isNeeded: boolean; readonly aborted: AbortedTransaction | null } {
    this.#advanceTo(batchLastOffset(buffer, position))
    if (!cursor.open(buffer, position) || !cursor.next()) return { isNeeded: false, aborted: null }
    const type = readControlRecordType(cursor.key)
    const producerId = batchProducerId(buffer, position)
    if (type === ControlRecordType.COMMIT) return { isNeeded: this.#ongoingCommitted.delete(producerId), aborted: null }
    if (type !== ControlRecordType.ABORT) return { isNeeded: true, aborted: null }
    const open = this.#ongoingAborted.get(producerId)
    this.#ongoingAborted.delete(producerId)
    return open?.hasBatches === true ? { isNeeded: true, aborted: open.txn } : { isNeeded: false, aborted: null }
  }

  #advanceTo(offset: number): void {
    for (; this.#nextAbortedIndex < this.#aborted.length; this.#nextAbortedIndex++) {
      const txn = this.#aborted[this.#nextAbortedIndex]!
      if (txn.firstOffset > offset) return
      this.#ongoingAborted.set(txn.producerId, { txn, hasBatches: false })
    }
  }
}
