import type { Clock, Random } from '@ottla/base'
import { type RecordSummarizer, type RecordSummary, type SummaryRules, summarizeRecords } from '@ottla/protocol'

/** Simulates the batch validation workers, with random delays, reordering and occasional failures. */
export class SimSummarizer implements RecordSummarizer {
  readonly #clock: Clock
  readonly #random: Random

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random.fork('summarizer')
  }

  wants(): boolean {
    return this.#random.below(4) !== 0
  }

  summarize(batch: Buffer, rules: SummaryRules): Promise<RecordSummary | null> {
    const summary = this.#random.below(8) === 0 ? null : summarizeRecords(batch, rules)
    return new Promise((resolve) => this.#clock.schedule(10 * this.#random.float(), () => resolve(summary)))
  }
}
