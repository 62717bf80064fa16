import { type Clock, clientNetworkOf, LruCache, sleep } from '@ottla/base'
import type { LoginFailure } from '@ottla/console'
import { Quota } from '@ottla/http/light'

const LOGIN_QUOTA = { resource: 'logins in progress', capacity: 1024, perPrincipal: 8 }
const SUSPECT_QUOTA = { ...LOGIN_QUOTA, capacity: 64 }
/** A failure keeps its slot this long, which limits the rate of log lines and of requests to the provider. */
const FAILURE_DELAY_MS = 1000
const SUSPECT_TTL_MS = 60_000
const MAX_SUSPECTS = 10_000

/**
 * Limits the login requests in progress by client address. Only the provider can recognize a forged callback, so an
 * address becomes suspect when a login fails. Suspects have a separate quota, and can crowd out only each other.
 */
export class LoginLimit {
  readonly #clock: Clock
  readonly #quota = new Quota(LOGIN_QUOTA)
  readonly #suspectQuota = new Quota(SUSPECT_QUOTA)
  readonly #suspects: LruCache<string, true>

  constructor(clock: Clock) {
    this.#clock = clock
    this.#suspects = new LruCache({ maxSize: MAX_SUSPECTS, ttl: { ms: SUSPECT_TTL_MS, clock } })
  }

  /** Resolves to `busy` without calling `step` if no slot is free. */
  async run(address: string, step: () => Promise<Response | LoginFailure>): Promise<Response | LoginFailure> {
    const network = clientNetworkOf(address)
    const quota = this.#suspects.get(network) === undefined ? this.#quota : this.#suspectQuota
    if (quota.violation({ principal: network }) !== null) return 'busy'
    const release = quota.acquire({ principal: network })
    try {
      const result = await step()
      if (typeof result === 'string') {
        this.#suspects.set(network, true)
        await sleep(this.#clock, FAILURE_DELAY_MS)
      }
      return result
    } finally {
      release()
    }
  }
}
