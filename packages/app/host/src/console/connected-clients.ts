/** A broker's open connections and their rates. */
import type { Clock } from '@ottla/base'
import type { OpenConnection } from '@ottla/console'
import type { ConnectedClient } from '@ottla/dispatch'

/** Rates are averaged between polls, so they cost nothing while unobserved. These bound the usable interval. */
const MIN_RATE_WINDOW_MS = 1000
const MAX_RATE_WINDOW_MS = 30_000
const THROTTLE_RETENTION_MS = 30_000

interface ConnectionStats {
  readonly since: number
  /** Monotonic ms. */
  countedAt: number
  counted: ReadonlyMap<string, number>
  countedTotals: ConnectedClient['totals']
  rates: OpenConnection['rates']
  traffic: OpenConnection['traffic']
}

export class ConnectedClients {
  readonly #clock: Clock
  readonly #clients = new Map<ConnectedClient, ConnectionStats>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#clients.size
  }

  add(client: ConnectedClient): void {
    const clock = this.#clock
    this.#clients.set(client, {
      since: clock.now(),
      countedAt: clock.monotonic(),
      counted: new Map(),
      countedTotals: { ...client.totals },
      rates: null,
      traffic: null,
    })
  }

  delete(client: ConnectedClient): void {
    this.#clients.delete(client)
  }

  list(): OpenConnection[] {
    const now = this.#clock.monotonic()
    return Array.from(this.#clients, ([client, stats]) => {
      if (now - stats.countedAt >= MIN_RATE_WINDOW_MS) updateRates(client, stats, now)
      const { writes, totals: _, throttledUntilMs = -Infinity, ...description } = client
      const { since, rates, traffic } = stats
      const isThrottled = now < throttledUntilMs + THROTTLE_RETENTION_MS
      return { ...description, since, writes: [...writes.keys()], rates, traffic, isThrottled }
    })
  }
}

function updateRates({ writes, totals }: ConnectedClient, stats: ConnectionStats, now: number): void {
  const ms = now - stats.countedAt
  const rates = Array.from(writes, ([topic, records]) => {
    return { topic, perSecond: ((records - (stats.counted.get(topic) ?? 0)) * 1000) / ms }
  })
  stats.rates = ms > MAX_RATE_WINDOW_MS ? null : rates
  const rateOf = (name: keyof typeof totals): number => ((totals[name] - stats.countedTotals[name]) * 1000) / ms
  const traffic = { requests: rateOf('requests'), bytesIn: rateOf('bytesIn'), bytesOut: rateOf('bytesOut') }
  stats.traffic = ms > MAX_RATE_WINDOW_MS ? null : traffic
  stats.countedTotals = { ...totals }
  stats.counted = new Map(writes)
  stats.countedAt = now
}
