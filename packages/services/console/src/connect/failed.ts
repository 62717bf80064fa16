/** The failed connectors for the overview. Every page loads the overview, so it never waits for the worker. */
import type { Clock } from '@ottla/base'
import type { Problem } from '../api-types.ts'
import type { ConnectClusters } from './clusters.ts'
import { overallStatus, reasonOf } from './rows.ts'

const POLL_INTERVAL_MS = 5000

export interface ConnectorHealth {
  readonly problems: readonly Problem[]
  /** What could not be checked, and why. */
  readonly unchecked: readonly string[]
}

export const NO_CONNECTORS: ConnectorHealth = { problems: [], unchecked: [] }

export class FailedConnectors {
  readonly #clusters: ConnectClusters
  readonly #clock: Clock
  readonly #closed = new AbortController()
  #health = NO_CONNECTORS
  #nextPollMs = -Infinity

  constructor(clusters: ConnectClusters, clock: Clock) {
    this.#clusters = clusters
    this.#clock = clock
  }

  /** Returns the cached result, and refreshes it in the background if it is stale. */
  health(): ConnectorHealth {
    if (this.#clock.monotonic() >= this.#nextPollMs) void this.#poll()
    return this.#health
  }

  close(): void {
    this.#closed.abort()
  }

  async #poll(): Promise<void> {
    this.#nextPollMs = Infinity
    try {
      const { items, errors } = await this.#clusters.collect(async (worker, qualify) => {
        const found = await worker.get('statuses', '/connectors?expand=status', this.#closed.signal)
        return Object.entries(found).map(([name, { status }]) => ({ subject: qualify(name), status }))
      })
      const problems = items.flatMap(({ subject, status }): Problem[] => {
        const state = overallStatus(status)
        if (state !== 'failed' && state !== 'retrying') return []
        const reason = reasonOf(status)
        const text = `${state === 'failed' ? 'has failed' : 'is retrying'}${reason === null ? '.' : `: ${reason}`}`
        return [{ kind: 'connector', isBad: false, subject, text, since: null }]
      })
      this.#health = { problems, unchecked: errors.map((error) => `some connectors (${error})`) }
    } catch (error) {
      this.#health = { problems: [], unchecked: [`the connectors (${(error as Error).message})`] }
    }
    this.#nextPollMs = this.#clock.monotonic() + POLL_INTERVAL_MS
  }
}
