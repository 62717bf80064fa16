/**
 * Chooses the thread that decompresses or recompresses a batch. The event loop is faster for small batches, but 3 KB
 * can expand to 16 MiB, so it works only within its `LoopBudget`. Worker threads handle the rest.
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

/** A batch that expands beyond these limits moves to a worker thread. */
const EVENT_LOOP_LIMITS: BatchLimits = { bytes: 256 * 1024, objects: 64 * 1024 }
/** The cost of re-encoding and compressing records, relative to reading them. */
const RECOMPRESSION_COST = 8

export class BatchSummaries {
  readonly #budget: LoopBudget
  readonly #threads: RecordSummarizer

  constructor(clock: Clock, threads: RecordSummarizer) {
    this.#budget = LoopBudget.of(clock)
    this.#threads = threads
  }

  /** Returns a promise if a worker thread reads the batch. It resolves to null if the worker fails. */
  summarize(batch: Buffer, rules: SummaryRules): RecordSummary | Promise<RecordSummary | null> {
    const cost = needsRecompression(batch, rules.compression) ? RECOMPRESSION_COST : 1
    if (this.#threads.wants(batch) || !this.#budget.allows(cost * EVENT_LOOP_LIMITS.bytes)) {
      return this.#threads.summarize(batch, rules)
    }
    const summary = summarizeRecords(batch, rules, EVENT_LOOP_LIMITS)
    // The expanded size of a corrupt batch is unknown, so charge the maximum.
    this.#budget.spend(summary.fault === null ? cost * summary.work : EVENT_LOOP_LIMITS.bytes)
    return summary.fault?.errorCode === ErrorCode.MESSAGE_TOO_LARGE ? this.#threads.summarize(batch, rules) : summary
  }
}
