/** A broker's open connections and their produce rates. */
import type { Clock } from '@ottla/base'
import type { OpenConnection } from '@ottla/console'
import type { ConnectedClient } from '@ottla/dispatch'

/** Rates are averaged between polls, so they cost nothing while unobserved. These bound the usable interval. */
const SHORTEST_MS = 1000
const LONGEST_MS = 30_000

interface Watched {
  readonly since: number
  /** Monotonic ms. */
  countedAt: number
  counted: ReadonlyMap<string, number>
  rates: OpenConnection['rates']
}

export class ConnectedClients {
  readonly #clock: Clock
  readonly #clients = new Map<ConnectedClient, Watched>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#clients.size
  }

  add(client: ConnectedClient): void {
    const clock = this.#clock
    this.#clients.set(client, { since: clock.now(), countedAt: clock.monotonic(), counted: new Map(), rates: null })
  }

  delete(client: ConnectedClient): void {
    this.#clients.delete(client)
  }

  list(): OpenConnection[] {
    const now = this.#clock.monotonic()
    return Array.from(this.#clients, ([client, watched]) => {
      if (now - watched.countedAt >= SHORTEST_MS) count(client, watched, now)
      return { ...client, since: watched.since, writes: [...client.writes.keys()], rates: watched.rates }
    })
  }
}

function count({ writes }: ConnectedClient, watched: Watched, now: number): void {
  const ms = now - watched.countedAt
  const rates = Array.from(writes, ([topic, records]) => {
    return { topic, perSecond: ((records - (watched.counted.get(topic) ?? 0)) * 1000) / ms }
  })
  watched.rates = ms > LONGEST_MS ? null : rates
  watched.counted = new Map(writes)
  watched.countedAt = now
}
