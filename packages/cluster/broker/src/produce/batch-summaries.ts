/**
 * Decides who reads a compressed batch. The event loop is faster for a small one. But a batch of 3 KB can grow to 100
 * MiB, and a client can send many. So the event loop decompresses only a limited number of bytes before timers and
 * other connections get their turn. Other threads read the rest.
 */
import type { Clock } from '@ottla/base'
import {
  ErrorCode,
  type RecordSummarizer,
  type RecordSummary,
  type SummaryRules,
  summarizeRecords,
} from '@ottla/protocol'

/** The event loop gives up a batch that grows beyond this size in bytes. */
const MAX_BATCH_BYTES = 256 * 1024
/** The event loop decompresses at most this many bytes, for all connections together, until a timer has run. */
const MAX_TURN_BYTES = 4 * 1024 * 1024
/** The timer starts after this many bytes. A timer for each small batch would cost too much. */
const TIMER_BYTES = MAX_TURN_BYTES / 4

export class BatchSummaries {
  readonly #clock: Clock
  readonly #threads: RecordSummarizer
  #usedBytes = 0

  constructor(clock: Clock, threads: RecordSummarizer) {
    this.#clock = clock
    this.#threads = threads
  }

  /** Returns a promise if another thread reads the batch. It resolves to null if this thread fails. */
  summarize(batch: Buffer, rules: SummaryRules): RecordSummary | Promise<RecordSummary | null> {
    if (this.#threads.wants(batch) || this.#usedBytes + MAX_BATCH_BYTES > MAX_TURN_BYTES) {
      return this.#threads.summarize(batch, rules)
    }
    const summary = summarizeRecords(batch, rules, MAX_BATCH_BYTES)
    // Nobody knows how far a damaged batch has grown, so each fault counts as the maximum.
    this.#count(summary.fault === null ? summary.decompressedBytes : MAX_BATCH_BYTES)
    return summary.fault?.errorCode === ErrorCode.MESSAGE_TOO_LARGE ? this.#threads.summarize(batch, rules) : summary
  }

  #count(bytes: number): void {
    const hasTimer = this.#usedBytes >= TIMER_BYTES
    this.#usedBytes += bytes
    if (hasTimer || this.#usedBytes < TIMER_BYTES) return
    this.#clock.schedule(1, () => {
      this.#usedBytes = 0
    })
  }
}
