import { ByAddress, type Clock, type Timer, type Transport } from '@ottla/base'
import type { CloseReason } from './server-connection.ts'

/** A new connection cannot be evicted for this long. Otherwise no client could finish during a connection storm. */
const EVICTION_GRACE_MS = 2000

interface Entry {
  readonly since: number
  readonly timer: Timer
  readonly close: (reason: CloseReason) => void
}

/** The connections of a listener that are in their TLS handshake or their authentication. */
export class UnauthenticatedConnections {
  readonly #clock: Clock
  readonly #entries = new Map<Transport, Entry>()
  readonly #byAddress = new ByAddress<Entry>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#entries.size
  }

  countOf(ip: string): number {
    return this.#byAddress.countOf(ip)
  }

  /** `close` is called at the deadline or on eviction, and must result in a call to `delete`. */
  add(transport: Transport, deadline: number, close: Entry['close']): void {
    const since = this.#clock.monotonic()
    const timer = this.#clock.schedule(Math.max(0, deadline - since), () =>
      close({ kind: 'timeout', detail: 'the client did not authenticate in time' }),
    )
    const entry = { since, timer, close }
    this.#entries.set(transport, entry)
    this.#byAddress.add(transport.remote.host, entry)
  }

  delete(transport: Transport): void {
    const entry = this.#entries.get(transport)
    if (entry === undefined) return
    entry.timer.cancel()
    this.#entries.delete(transport)
    this.#byAddress.delete(transport.remote.host, entry)
  }

  /** Evicts the oldest connection of the busiest address for one from `ip`. False if the new one must be rejected. */
  evictFor(ip: string): boolean {
    const busiest = this.#byAddress.busiest()
    const [oldest] = busiest
    if (oldest === undefined) return false
    const isBusierAddress = busiest.size > this.#byAddress.countOf(ip) + 1
    if (!isBusierAddress && this.#clock.monotonic() < oldest.since + EVICTION_GRACE_MS) return false
    oldest.close({ kind: 'limit', detail: 'evicted an unauthenticated connection to admit a new one' })
    return true
  }
}
