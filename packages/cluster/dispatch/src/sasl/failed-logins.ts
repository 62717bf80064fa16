import { backoffMs, type Clock } from '@ottla/base'

/** After this time in ms without a failed login, an address starts again with the shortest delay. */
const FORGET_MS = 60_000
/** The delay doubles at most this many times. */
const MAX_DOUBLINGS = 6
const MAX_ADDRESSES = 10_000

/**
 * The delay of the response to a failed login. It doubles with each failure from the same address. Correct logins have
 * no delay, so nobody can lock out other clients.
 */
export class FailedLogins {
  readonly #clock: Clock
  readonly #firstDelayMs: number
  readonly #addresses = new Map<string, { readonly count: number; readonly atMs: number }>()

  /** `firstDelayMs` is `connection.failed.authentication.delay.ms`. */
  constructor(clock: Clock, firstDelayMs: number) {
    this.#clock = clock
    this.#firstDelayMs = firstDelayMs
  }

  /** Counts a failure from this address, and returns its delay. */
  delayMs(address: string): number {
    const nowMs = this.#clock.monotonic()
    const last = this.#addresses.get(address)
    const count = last === undefined || last.atMs + FORGET_MS < nowMs ? 0 : last.count + 1
    this.#addresses.delete(address)
    this.#addresses.set(address, { count, atMs: nowMs })
    if (this.#addresses.size > MAX_ADDRESSES) this.#addresses.delete(this.#addresses.keys().next().value!)
    return backoffMs(Math.min(count, MAX_DOUBLINGS), this.#firstDelayMs, Infinity)
  }
}
