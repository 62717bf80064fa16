/** Notices when the data contract of a captured topic changes, because its rules must then reach the existing rows. */
import type { CompactedTopics } from '../../../worker/compacted-topics.ts'

const CHECK_INTERVAL_MS = 10_000

export class ContractWatcher {
  readonly #topics: CompactedTopics
  readonly #contracts = new Map<string, string>()
  /** Infinity during a check. */
  #nextCheckAtMs = performance.now() + CHECK_INTERVAL_MS
  #hasChanged = false

  constructor(topics: CompactedTopics) {
    this.#topics = topics
  }

  /** Call before writing to the topic. Rejects with a RetriableError while the registry is unavailable. */
  async add(topic: string): Promise<void> {
    if (!this.#contracts.has(topic)) this.#contracts.set(topic, await this.#topics.contractOf(topic))
  }

  /** Empty if the topic has no rules. */
  of(topic: string): string {
    return this.#contracts.get(topic)!
  }

  /** Whether one has changed since the last call. It checks in the background, so a registry cannot delay changes. */
  poll(): boolean {
    if (performance.now() >= this.#nextCheckAtMs) void this.#check()
    const hasChanged = this.#hasChanged
    this.#hasChanged = false
    return hasChanged
  }

  async #check(): Promise<void> {
    this.#nextCheckAtMs = Infinity
    for (const [topic, known] of this.#contracts) {
      const contract = await this.#topics.contractOf(topic).catch(() => known)
      this.#contracts.set(topic, contract)
      this.#hasChanged ||= contract !== known
    }
    this.#nextCheckAtMs = performance.now() + CHECK_INTERVAL_MS
  }
}
