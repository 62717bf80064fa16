/** The failed connectors for the overview. Every page loads the overview, so it never waits for the worker. */
import type { Clock } from '@ottla/base'
import type { Problem } from '../api-types.ts'
import { rootCause } from './reason.ts'
import type { ConnectWorker } from './worker.ts'

const POLL_INTERVAL_MS = 5000

export class FailedConnectors {
  readonly #worker: ConnectWorker
  readonly #clock: Clock
  readonly #closed = new AbortController()
  #problems: readonly Problem[] = []
  #nextPollMs = -Infinity

  constructor(worker: ConnectWorker, clock: Clock) {
    this.#worker = worker
    this.#clock = clock
  }

  /** Returns the cached result, and refreshes it in the background if it is stale. */
  problems(): readonly Problem[] {
    if (this.#clock.monotonic() >= this.#nextPollMs) void this.#poll()
    return this.#problems
  }

  close(): void {
    this.#closed.abort()
  }

  async #poll(): Promise<void> {
    this.#nextPollMs = Infinity
    try {
      const path = '/connectors?expand=status'
      const found = await this.#worker.get('statuses', path, this.#closed.signal)
      this.#problems = Object.entries(found).flatMap(([subject, { status }]): Problem[] => {
        const failed = [status.connector, ...status.tasks].filter(({ state }) => state === 'FAILED')
        if (failed.length === 0) return []
        const reason = rootCause(failed.find(({ trace }) => (trace ?? '') !== '')?.trace)
        const text = reason === null ? 'has failed.' : `has failed: ${reason}`
        return [{ kind: 'connector', isBad: false, subject, text, since: null }]
      })
    } catch {
      // The workers may be at an address unknown to the console. The connectors page reports the error.
      this.#problems = []
    }
    this.#nextPollMs = this.#clock.monotonic() + POLL_INTERVAL_MS
  }
}
