/**
 * A producer's first batch may have arrived before the partition existed. If its second one were accepted, the first
 * could never be retried (KAFKA-15591). But a nonzero sequence may also continue that of a deleted topic.
 *
 * Kafka 4.5 refuses both with OUT_OF_ORDER_SEQUENCE_NUMBER, which is fatal to librdkafka. Here the error is retriable.
 * Producers retry in order, so a batch that returns before any earlier one is the oldest, and is accepted.
 */
import type { Clock } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { BatchSummary, ProducerRejection } from './producer-state.ts'

/** Long enough for the requests that were in flight when the partition was created. */
const NEW_PARTITION_MS = 30_000
/** Further producers wait until the partition has a record, or is no longer new. */
const MAX_WAITING_PRODUCERS = 100

export class FirstBatchGuard {
  readonly #clock: Clock
  readonly #endsAtMs: number
  /** The lowest sequence that was refused, by producer id. */
  #refused: Map<number, number> | null = null

  constructor(clock: Clock) {
    this.#clock = clock
    this.#endsAtMs = clock.monotonic() + NEW_PARTITION_MS
  }

  /** Checks a client's batch. Transactions are exempt, because a failed batch aborts the others too. */
  check(batch: BatchSummary, partitionLabel: string): ProducerRejection | null {
    const { producerId, firstSequence } = batch
    if (batch.firstOffset > 0 || this.#clock.monotonic() >= this.#endsAtMs) {
      this.#refused = null
      return null
    }
    if (firstSequence === 0 || batch.isTransactional) return null
    const refused = (this.#refused ??= new Map<number, number>())
    const lowest = refused.get(producerId)
    if (lowest === firstSequence) return null
    if (lowest === undefined ? refused.size < MAX_WAITING_PRODUCERS : firstSequence < lowest) {
      refused.set(producerId, firstSequence)
    }
    return {
      // Every client retries this error, and knows that the batch was not stored.
      errorCode: ErrorCode.NOT_ENOUGH_REPLICAS,
      message: `The first batch of producer ${producerId} in the new partition ${partitionLabel} has sequence number ${firstSequence} instead of 0. Retry, beginning with the oldest batch`,
    }
  }
}
