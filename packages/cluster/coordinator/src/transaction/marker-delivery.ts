/** Writes a transaction's markers, retrying until every partition has one or the coordinator moves. */
import { backoffMs, type Clock, type Logger, sleep } from '@ottla/base'
import type { EndTransaction } from '@ottla/state-machine'
import type { TopicPartitions } from './topic-partitions.ts'

/**
 * Writes the marker to the leaders of the partitions. Resolves to the partitions that must be tried again. Never
 * rejects.
 */
export type WriteMarkers = (marker: EndTransaction, partitions: TopicPartitions) => Promise<TopicPartitions>

export interface Delivery {
  readonly transactionalId: string
  readonly marker: EndTransaction
  readonly partitions: TopicPartitions
  /** False if another broker is the coordinator now. That broker delivers the markers. */
  readonly isCurrent: () => boolean
  /**
   * Writes the last record of the transaction. The record is appended when the call returns. Resolves to false if it
   * was lost.
   */
  readonly complete: () => Promise<boolean>
}

const INITIAL_BACKOFF_MS = 20
const MAX_BACKOFF_MS = 1000

export class MarkerDelivery {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #write: WriteMarkers
  /** By transactional id. The promises resolve when the producer may begin its next transaction. */
  readonly #inFlight = new Map<string, { readonly done: Promise<void>; readonly finish: () => void }>()

  constructor(clock: Clock, logger: Logger, write: WriteMarkers) {
    this.#clock = clock
    this.#logger = logger
    this.#write = write
  }

  /** null if no markers of this transactional id are in flight. */
  whenDone(transactionalId: string): Promise<void> | null {
    return this.#inFlight.get(transactionalId)?.done ?? null
  }

  async whenAllDone(): Promise<void> {
    await Promise.all(Array.from(this.#inFlight.values(), ({ done }) => done))
  }

  async deliver(delivery: Delivery): Promise<void> {
    const { transactionalId } = delivery
    const { promise: done, resolve: finish } = Promise.withResolvers<void>()
    const entry = { done, finish }
    this.#inFlight.set(transactionalId, entry)
    const end = (): void => {
      if (this.#inFlight.get(transactionalId) === entry) this.#inFlight.delete(transactionalId)
      finish()
    }
    try {
      if (await this.#deliverAll(delivery)) await this.#complete(delivery, end)
    } finally {
      end()
    }
  }

  /** Resolves to false if another broker is the coordinator now. */
  async #deliverAll({ transactionalId, marker, partitions, isCurrent }: Delivery): Promise<boolean> {
    let remaining = partitions
    for (let retries = 0; remaining.size > 0; retries++) {
      remaining = await this.#write(marker, remaining)
      if (!isCurrent()) return false
      if (remaining.size === 0) break
      if (retries === RETRIES_BEFORE_WARNING) {
        const missing = Array.from(remaining, ([topic, indexes]) => `${topic}-${indexes.join(',')}`)
        this.#logger.log('warn', 'failed to write transaction markers to some partitions; retrying', {
          transactionalId,
          partitions: missing,
        })
      }
      await this.#backOff(retries)
      if (!isCurrent()) return false
    }
    return isCurrent()
  }

  async #complete({ isCurrent, complete }: Delivery, end: () => void): Promise<void> {
    for (let retries = 0; isCurrent(); retries++) {
      const written = complete()
      // The next transaction may begin before this record is committed. If the log loses this record, it also loses all
      // later ones.
      end()
      if (await written) return
      await this.#backOff(retries)
    }
  }

  async #backOff(retries: number): Promise<void> {
    await sleep(this.#clock, backoffMs(retries, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS))
  }
}

const RETRIES_BEFORE_WARNING = 8
