import type { FailureReason } from '../record-types.ts'
import { nameOf } from './reason-name.ts'

/** Adds up records with the same origin and reason. */
export class ReasonCounts {
  readonly #reasons = new Map<string, FailureReason>()

  /** Returns true if these are the first records with this origin and reason. */
  add({ origin, reason, records, newest }: FailureReason): boolean {
    const name = nameOf({ origin, reason })
    const before = this.#reasons.get(name)
    this.#reasons.set(name, {
      origin,
      reason,
      records: records + (before?.records ?? 0),
      newest: Math.max(newest, before?.newest ?? 0),
    })
    return before === undefined
  }

  /** The most frequent reason is the first. */
  list(): FailureReason[] {
    return [...this.#reasons.values()].sort((a, b) => b.records - a.records)
  }
}
