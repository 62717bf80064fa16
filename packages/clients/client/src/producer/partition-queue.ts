import type { Uuid } from '@ottla/base'
import { ErrorCode, errorInfo, incrementSequence } from '@ottla/protocol'
import { brokerError } from '../errors.ts'
import { type Batch, type BatchIdentity, NO_IDENTITY } from './batch.ts'

/** The broker's response about one batch. */
export interface BatchOutcome {
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly baseOffset: number
  readonly appendTimeMs: number
  readonly logStartOffset: number
}

/**
 * The unconfirmed batches of one partition, with the oldest one first. These rules ensure that every record is stored
 * once and in order:
 *
 * - Each batch has a sequence number, and the producer's id and epoch. The broker recognises a repeated batch, and
 *   refuses a batch if one before it is missing.
 * - After a failure, the producer waits for all responses of this partition. Then it sends the batches again, in the
 *   same order, and one at a time until one succeeds. The first batch of an epoch is also sent alone, because a broker
 *   that does not know the producer accepts any sequence number.
 * - If the broker refuses the oldest batch as out of order, it has never stored the batch before it. Then it has not
 *   stored the following ones either. So the producer begins a new epoch with new sequence numbers (KIP-360).
 */
export class PartitionQueue {
  readonly topic: string
  readonly index: number
  /** Sent batches come first, unless one of them has failed. */
  readonly batches: Batch[] = []
  /** No batch is sent before this monotonic time. */
  notBefore = 0
  /** When the sender re-evaluates this queue, after a linger time or backoff. */
  reviewAt: number = Infinity
  /** The broker whose ready list contains this queue, or -1. */
  readyLeader = -1
  /** The size of the last sent batch, before compression. */
  lastSentBytes = 0
  #inFlight = 0
  #inFlightLimit = 1
  #sentTo = -1
  #topicId: Uuid | null = null
  /** True after a failure, until all responses have arrived. */
  #recovering = false
  #needsEpochBump = false
  #producerId = -1
  #epoch = -1
  #nextSequence = 0
  readonly #maxInFlight: number
  readonly #transactional: boolean

  constructor(topic: string, index: number, maxInFlight: number, transactional = false) {
    this.#transactional = transactional
    this.topic = topic
    this.index = index
    this.#maxInFlight = maxInFlight
  }

  /** The newest batch, if records can still be added to it. */
  get open(): Batch | null {
    return this.batches.length > this.#inFlight ? this.batches.at(-1)! : null
  }

  /** The next batch to send. It may still be lingering or backing off. */
  get next(): Batch | null {
    if (this.#recovering || this.#inFlight >= this.#inFlightLimit) return null
    return this.batches[this.#inFlight] ?? null
  }

  /** True if more than one batch waits to be sent. */
  get hasBacklog(): boolean {
    return this.batches.length > this.#inFlight + 1
  }

  /** True if the partition needs a new producer id, because it has none or all its epochs are used. */
  get needsId(): boolean {
    return this.#epoch < 0 || this.#epoch > MAX_EPOCH
  }

  get producerId(): number {
    return this.#producerId
  }

  /** Sets the producer id and epoch. They may only change while no batch is in flight. */
  adopt(producerId: number, epoch: number): void {
    if (producerId === this.#producerId && epoch === this.#epoch) return
    this.#producerId = producerId
    this.#epoch = epoch
    this.#resetSequences()
  }

  /** A recreated topic has no producer state, so its first batch is sent alone. */
  writeTo(topicId: Uuid): void {
    if (topicId !== this.#topicId) this.#inFlightLimit = 1
    this.#topicId = topicId
  }

  /** False while a batch is in flight to another broker, because the new leader might append the later batch first. */
  maySendTo(leader: number): boolean {
    return this.#inFlight === 0 || (this.#sentTo === leader && this.#inFlight < this.#inFlightLimit)
  }

  /** Marks `next` as sent to a broker. With `isIdempotent`, the batch gets a sequence number. */
  send(leader: number, isIdempotent: boolean): Batch {
    this.#sentTo = leader
    const batch = this.batches[this.#inFlight]!
    this.#inFlight++
    batch.inFlight = true
    batch.attempts++
    this.lastSentBytes = batch.size
    if (isIdempotent && batch.identity.baseSequence < 0) {
      batch.identity = this.#identity()
      this.#nextSequence = incrementSequence(this.#nextSequence, batch.count)
    }
    return batch
  }

  /** Handles the response about a batch. Returns an error if the batch must be resent, and null otherwise. */
  handleResponse(batch: Batch, outcome: BatchOutcome): Error | null {
    this.#inFlight--
    batch.inFlight = false
    const { errorCode } = outcome
    let retry: Error | null = null
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      this.#remove(batch)
      if (!this.#recovering) this.#inFlightLimit = this.#maxInFlight
      batch.stored(this.topic, this.index, errorCode === ErrorCode.NONE ? outcome : { ...outcome, baseOffset: -1 })
    } else {
      this.#recovering = true
      this.#inFlightLimit = 1
      const details = { request: 'Produce', topic: this.topic, partition: this.index }
      const error = brokerError(errorCode, outcome.errorMessage, details)
      retry = this.#handleError(batch, errorCode, error)
    }
    this.#finishRecoveryIfIdle()
    return retry
  }

  /** Handles a request without a response. The batch may or may not have been stored. */
  handleNoResponse(batch: Batch, error: Error): void {
    this.#inFlight--
    batch.inFlight = false
    this.#recovering = true
    this.#inFlightLimit = 1
    batch.lastError = error
    this.#finishRecoveryIfIdle()
  }

  /** Removes a batch and fails its records. The batch must not be in flight. */
  failBatch(batch: Batch, error: Error): void {
    this.#remove(batch)
    batch.failed(error)
  }

  /** Removes all batches that are not in flight, and fails their records. */
  discard(error: Error): void {
    for (const batch of this.batches.filter((batch) => !batch.inFlight)) this.failBatch(batch, error)
  }

  #handleError(batch: Batch, errorCode: number, error: Error): Error | null {
    batch.lastError = error
    if (errorCode === ErrorCode.MESSAGE_TOO_LARGE && batch.isSplittable) {
      const [first, second] = batch.split()
      this.batches.splice(this.batches.indexOf(batch), 1, first, second)
      return null
    }
    // In a transaction, only the coordinator can change the epoch. So the transaction fails, and the next one gets a
    // new epoch.
    const isOldest = this.batches[0] === batch
    if (batch.identity.baseSequence >= 0 && SEQUENCE_GAP_ERRORS.has(errorCode) && !(this.#transactional && isOldest)) {
      this.#needsEpochBump ||= isOldest
      return error
    }
    if (errorInfo(errorCode).retriable) return error
    // No later batch is in flight, so the next one can take over the sequence numbers of the rejected one.
    if (this.#transactional && this.#maxInFlight === 1) this.#resetSequences(batch.identity.baseSequence)
    this.failBatch(batch, error)
    return null
  }

  #finishRecoveryIfIdle(): void {
    if (this.#inFlight > 0) return
    this.#recovering = false
    if (!this.#needsEpochBump) return
    this.#needsEpochBump = false
    this.#epoch++
    this.#resetSequences()
  }

  #resetSequences(nextSequence = 0): void {
    this.#nextSequence = nextSequence
    this.#inFlightLimit = 1
    for (const batch of this.batches) batch.identity = NO_IDENTITY
  }

  #identity(): BatchIdentity {
    return {
      producerId: this.#producerId,
      producerEpoch: this.#epoch,
      baseSequence: this.#nextSequence,
      transactional: this.#transactional,
    }
  }

  #remove(batch: Batch): void {
    this.batches.splice(this.batches.indexOf(batch), 1)
  }
}

const MAX_EPOCH = 32_767

/** Errors that indicate a sequence gap before the batch. */
export const SEQUENCE_GAP_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
])
