import { OperationError } from './operation-error.ts'

/**
 * The log behind a replicated state machine: the metadata log for the controller, a partition for each coordinator.
 *
 * A log object is only valid for **one term**: a time in which this node is the leader and the only writer. The term
 * can end at any time, for example because another node becomes the leader. Then the offsets of the object no longer
 * change, and it accepts no more records. A later term gets a new object.
 *
 * Offsets count records. An end is exclusive: a log whose last record is at offset 9 ends at 10.
 * Every implementation passes the suite in `conformance.ts`.
 */
export interface ReplicatedLog<R> {
  /** The offset that the next appended record gets. */
  readonly endOffset: number
  /** All records below this offset are committed and will not be lost. It never goes back. */
  readonly committedOffset: number
  /** The reason why the term has ended. null during the term. */
  readonly ended: AppendError | null
  /**
   * Appends the records as one unit, and returns the new end. Readers see all records of a unit or none. The records
   * are not committed yet. With a `producer`, the unit belongs to that producer's transaction. Throws AppendError if
   * the log refuses the records or the term has ended. Then no record was appended.
   */
  append(records: readonly R[], now: number, producer?: TransactionalProducer): number
  /**
   * Appends the marker that ends a producer's transaction and returns the new end. The marker is not committed yet.
   * Throws like `append`. The metadata log does not have this method, because it has no transactions of producers.
   */
  appendMarker?(marker: EndTransaction, now: number): number
  /** Adds a listener. Returns a function that removes it. After the end of the term, new listeners get no calls. */
  subscribe(listener: ReplicatedLogListener): () => void
  /**
   * Returns the batches from `fromOffset` up to the current committed offset. Begins at the start of the log if
   * `fromOffset` is before it.
   */
  read(fromOffset: number): AsyncIterable<ReadBatch<R>>
  /**
   * Returns the latest snapshot. It replaces the start of the log, which may be deleted. After it, continue to read
   * after `lastContainedOffset`. Logs without snapshots do not have this method.
   */
  loadSnapshot?(): Promise<LogSnapshot<R> | null>
}

export interface ReplicatedLogListener {
  /** The committed offset has moved. Never called from inside `append`. */
  committed(committedOffset: number): void
  /**
   * The log has lost its records from `fromOffset` on. They were not committed, and no other node has seen them. The
   * log now ends at `fromOffset`, and new records can follow.
   */
  failed(fromOffset: number, error: AppendError): void
  /** The term has ended. This is the last call. Uncommitted records may still be committed in a later term. */
  ended(error: AppendError): void
}

/** The state after all records up to and including one offset. The state is stored as records. */
export interface LogSnapshot<R> {
  readonly lastContainedOffset: number
  readonly lastContainedEpoch: number
  /** The time when the last contained record was appended, in ms since 1970. */
  readonly lastContainedLogTimeMs: number
  readonly records: readonly R[]
}

/** The producer whose transaction the appended records belong to. */
export interface TransactionalProducer {
  readonly producerId: number
  readonly producerEpoch: number
}

/** The end of a transaction, with the fields of WriteTxnMarkers. */
export interface EndTransaction extends TransactionalProducer {
  readonly committed: boolean
  readonly coordinatorEpoch: number
  /** 2 if the epoch of the marker is newer than that of the transaction (KIP-890). Default: 0. */
  readonly transactionVersion?: number
}

/** Records that were appended together. */
export interface ReadBatch<R> {
  readonly baseOffset: number
  /**
   * The end of the batch, which is exclusive. Compaction may have removed the last records, so there can be a gap
   * before it.
   */
  readonly endOffset: number
  readonly producerId: number
  readonly producerEpoch: number
  /** Set if the batch is the marker that ends a transaction. Such a batch has no records. */
  readonly marker: { readonly committed: boolean; readonly coordinatorEpoch: number } | null
  readonly isTransactional: boolean
  readonly timestamp: number
  readonly records: readonly { readonly offset: number; readonly record: R }[]
}

/** A log has refused records. `errorCode` is a code of Kafka's protocol, for example KAFKA_STORAGE_ERROR. */
export class AppendError extends OperationError {
  override name = 'AppendError'
}
