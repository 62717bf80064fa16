import {
  type BatchRecord,
  batchBaseOffset,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerIdExact,
  ControlRecordType,
  isControlBatch,
  isTransactional,
  readControlRecordType,
  readRecords,
} from '@ottla/protocol'
import { BackupError, type Marker, type OpenTransaction } from './format.ts'

export const producerOf = (batch: Buffer): string => String(batchProducerIdExact(batch, 0))
export const isTransactionData = (batch: Buffer): boolean => isTransactional(batch, 0) && !isControlBatch(batch, 0)

/** The transaction that begins with this batch. */
export function transactionOf(batch: Buffer): OpenTransaction {
  return { producerId: producerOf(batch), epoch: batchProducerEpoch(batch, 0), first: batchBaseOffset(batch, 0) }
}

export function recordsOf(batch: Buffer): readonly BatchRecord[] {
  const { error, records } = readRecords(batch, 0)
  if (error !== null) throw new BackupError(`failed to decode a batch: ${error}`)
  return records
}

/** null for other batches, and for a marker that compaction has emptied. */
export function markerOf(batch: Buffer): Marker | null {
  const [record] = isControlBatch(batch, 0) ? recordsOf(batch) : []
  const type = record === undefined ? null : readControlRecordType(record.key)
  if (type !== ControlRecordType.COMMIT && type !== ControlRecordType.ABORT) return null
  const isCommit = type === ControlRecordType.COMMIT
  return {
    producerId: producerOf(batch),
    epoch: batchProducerEpoch(batch, 0),
    isCommit,
    atMs: batchMaxTimestamp(batch, 0),
  }
}

/** Tracks the open transactions of a partition. */
export class OpenTransactions {
  readonly #byProducerId: Map<string, OpenTransaction>

  constructor(open: readonly OpenTransaction[]) {
    this.#byProducerId = new Map(open.map((transaction) => [transaction.producerId, transaction]))
  }

  /** Returns the marker, if the batch is one. */
  add(batch: Buffer): Marker | null {
    if (!isTransactional(batch, 0)) return null
    const producerId = producerOf(batch)
    if (isControlBatch(batch, 0)) this.#byProducerId.delete(producerId)
    else if (!this.#byProducerId.has(producerId)) this.#byProducerId.set(producerId, transactionOf(batch))
    return markerOf(batch)
  }

  list(): OpenTransaction[] {
    return [...this.#byProducerId.values()]
  }
}
