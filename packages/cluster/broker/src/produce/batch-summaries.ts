/**
 * Decides who reads a batch that must be decompressed or compressed. The event loop is faster for a small one. But a
 * batch of 3 KB can grow to 16 MiB, and a client can send many. So the event loop works only within its `LoopBudget`.
 * Other threads read the rest.
 */
import { type Clock, LoopBudget } from '@ottla/base'
import {
  type BatchLimits,
  ErrorCode,
  needsRecompression,
  type RecordSummarizer,
  type RecordSummary,
  type SummaryRules,
  summarizeRecords,
} from '@ottla/protocol'

/** The event loop gives up a batch that grows beyond this. */
const LOOP_LIMITS: BatchLimits = { bytes: 256 * 1024, objects: 64 * 1024 }
/** Writing records again and compressing them takes this many times as long as reading them. */
const RECOMPRESSION_COST = 8

export class BatchSummaries {
  readonly #budget: LoopBudget
  readonly #threads: RecordSummarizer

  constructor(clock: Clock, threads: RecordSummarizer) {
    this.#budget = LoopBudget.of(clock)
    this.#threads = threads
  }

  /** Returns a promise if another thread reads the batch. It resolves to null if this thread fails. */
  summarize(batch: Buffer, rules: SummaryRules): RecordSummary | Promise<RecordSummary | null> {
    const cost = needsRecompression(batch, rules.compression) ? RECOMPRESSION_COST : 1
    if (this.#threads.wants(batch) || !this.#budget.allows(cost * LOOP_LIMITS.bytes)) {
      return this.#threads.summarize(batch, rules)
    }
    const summary = summarizeRecords(batch, rules, LOOP_LIMITS)
    // Nobody knows how far a damaged batch has grown, so each fault counts as the maximum.
    this.#budget.spend(summary.fault === null ? cost * summary.work : LOOP_LIMITS.bytes)
    return summary.fault?.errorCode === ErrorCode.MESSAGE_TOO_LARGE ? this.#threads.summarize(batch, rules) : summary
  }
}
