import { batchLastOffset, batchProducerId, isControlBatch, isTransactional } from './batch.ts'
import { ControlRecordType, readControlRecordType } from './control-record.ts'
import { RecordCursor } from './record-cursor.ts'

/** An aborted transaction in a Fetch response. */
export interface AbortedTransaction {
  readonly producerId: number
  readonly firstOffset: number
}

/** Finds the batches of aborted transactions in one response to a Fetch with `read_committed`. */
export class AbortedBatches {
  /** Sorted by descending first offset, so the next transaction is last. */
  readonly #upcoming: AbortedTransaction[]
  readonly #abortedProducerIds = new Set<number>()

  constructor(aborted: readonly AbortedTransaction[]) {
    // Apache Kafka lists the transactions in the order of their ends.
    this.#upcoming = aborted.toSorted((a, b) => b.firstOffset - a.firstOffset)
  }

  /**
   * True if the batch has records of an aborted transaction. Call for each batch of format 2 in their order, also for
   * markers.
   */
  isAborted(bytes: Buffer, position: number): boolean {
    if (!isTransactional(bytes, position)) return false
    const upcoming = this.#upcoming
    const last = batchLastOffset(bytes, position)
    while (upcoming.length > 0 && upcoming.at(-1)!.firstOffset <= last) {
      this.#abortedProducerIds.add(upcoming.pop()!.producerId)
    }
    const producer = batchProducerId(bytes, position)
    if (!this.#abortedProducerIds.has(producer)) return false
    if (!isControlBatch(bytes, position)) return true
    const cursor = new RecordCursor()
    const type = cursor.open(bytes, position) && cursor.next() ? readControlRecordType(cursor.key) : null
    if (type === ControlRecordType.ABORT) this.#abortedProducerIds.delete(producer)
    return false
  }
}
