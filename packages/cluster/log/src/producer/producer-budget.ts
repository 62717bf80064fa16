/**
 * Bounds the memory for the producer state of a broker's logs. A producer has one entry in each partition that it has
 * written to. Entries are never evicted, because a forgotten producer's retries would be stored twice.
 */
import { ErrorCode } from '@ottla/protocol'
import type { LogWorld } from '../types.ts'
import type { ProducerRejection } from './producer-state.ts'

export const MAX_PRODUCER_IDS_KEY = 'ottla.max.producer.ids'
/** The rest is reserved for existing producers that reach further partitions. */
const NEW_PRODUCER_SHARE = 0.9
const RECOUNT_INTERVAL_MS = 1000
const WARNING_INTERVAL_MS = 60_000

export interface ProducerUsage {
  readonly producerCount: number
  /** The highest producer id that the log has seen since it was opened, or -1. */
  readonly highestProducerId: number
}

export class ProducerBudget {
  readonly #world: Pick<LogWorld, 'clock' | 'logger'>
  readonly #limit: number
  readonly #logs: () => Iterable<ProducerUsage>
  #count = 0
  /** Ids are issued in ascending blocks, so a higher one belongs to a new producer. */
  #highestId = -1
  #recountAtMs = -Infinity
  #warnAtMs = -Infinity
  #refusedAtMs = -Infinity

  constructor(world: Pick<LogWorld, 'clock' | 'logger'>, limit: number, logs: () => Iterable<ProducerUsage>) {
    this.#world = world
    this.#limit = limit
    this.#logs = logs
  }

  /** True if a producer was refused within the last minute. */
  get isRefusing(): boolean {
    return this.#world.clock.monotonic() < this.#refusedAtMs + WARNING_INTERVAL_MS
  }

  /**
   * Returns null if a client's batch may add an entry. The error is not retriable: a partition accepts any sequence
   * number from an unknown producer, so a later batch could overtake a retried one.
   */
  admit(producerId: number): ProducerRejection | null {
    const nowMs = this.#world.clock.monotonic()
    if (nowMs >= this.#recountAtMs) this.#recount(nowMs)
    if (this.#count < this.#limit * (producerId > this.#highestId ? NEW_PRODUCER_SHARE : 1)) {
      this.#count++
      this.#highestId = Math.max(this.#highestId, producerId)
      return null
    }
    this.#refusedAtMs = nowMs
    if (nowMs >= this.#warnAtMs) {
      this.#warnAtMs = nowMs + WARNING_INTERVAL_MS
      const remedy = 'reuse producers, lower producer.id.expiration.ms, or raise the limit together with the heap'
      const fields = { count: this.#count, limit: this.#limit, remedy }
      this.#world.logger.log('warn', `refusing new producer ids, because of ${MAX_PRODUCER_IDS_KEY}`, fields)
    }
    const message = `The broker has no room for more producer ids (${MAX_PRODUCER_IDS_KEY}=${this.#limit}). Reuse producers instead of creating new ones.`
    return { errorCode: ErrorCode.POLICY_VIOLATION, message }
  }

  /** Replication, expiration, truncation and deletion change the count too. */
  #recount(nowMs: number): void {
    this.#recountAtMs = nowMs + RECOUNT_INTERVAL_MS
    this.#count = 0
    this.#highestId = -1
    for (const { producerCount, highestProducerId } of this.#logs()) {
      this.#count += producerCount
      this.#highestId = Math.max(this.#highestId, highestProducerId)
    }
  }
}
