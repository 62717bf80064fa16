/**
 * Detects a transaction that ends while its first batch is being verified with the coordinator. That batch must not be
 * appended: it would never get a marker, and would block read_committed consumers forever.
 */

import { LruCache } from '@ottla/base'
import type { ProducerIdentity } from '@ottla/coordinator'

interface Guard {
  readonly producer: ProducerIdentity
  readonly hasOwnEpoch: boolean
  ended: boolean
}

/** The maximum number of producers with a postponed batch, per partition. */
const MAX_POSTPONED_PRODUCERS = 1000

export class VerificationGuards {
  readonly #activeGuards = new Set<Guard>()
  /** By producer id: the earliest batch that the producer has to send again. */
  readonly #postponed = new LruCache<number, { readonly producerEpoch: number; readonly sequence: number }>({
    maxSize: MAX_POSTPONED_PRODUCERS,
  })

  /** Call this when the first batch of a transaction gets a retriable error. */
  postpone(producer: ProducerIdentity, sequence: number): void {
    if (this.overtakes(producer, sequence)) return
    this.#postponed.set(producer.producerId, { producerEpoch: producer.producerEpoch, sequence })
  }

  /** True if this batch comes after a postponed one. */
  overtakes({ producerId, producerEpoch }: ProducerIdentity, sequence: number): boolean {
    const earliest = this.#postponed.get(producerId)
    return earliest?.producerEpoch === producerEpoch && sequence > earliest.sequence
  }

  /**
   * Call this before verifying with the coordinator. Call the returned function once, directly before the append. It
   * returns false if the transaction has ended. `hasOwnEpoch` is true if each transaction of this producer has its own
   * epoch (KIP-890).
   */
  begin(producer: ProducerIdentity, hasOwnEpoch: boolean): () => boolean {
    const guard = { producer, hasOwnEpoch, ended: false }
    this.#activeGuards.add(guard)
    return () => {
      this.#activeGuards.delete(guard)
      return !guard.ended
    }
  }

  /**
   * Call this when the partition gets a marker of this producer. If each transaction has its own epoch, the epoch of
   * its marker is higher by one. So a marker with the same epoch as the waiting records ends the previous transaction,
   * not theirs.
   */
  ended({ producerId, producerEpoch }: ProducerIdentity): void {
    this.#postponed.delete(producerId)
    for (const guard of this.#activeGuards) {
      const isPrevious = guard.hasOwnEpoch && guard.producer.producerEpoch >= producerEpoch
      if (guard.producer.producerId === producerId && !isPrevious) guard.ended = true
    }
  }
}
