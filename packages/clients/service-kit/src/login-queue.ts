import { type Clock, clientNetworkOf, KeyedMutex, LruCache, Semaphore, sleep } from '@ottla/base'
import { type Credentials, credentialsKey, tooManyLogins } from '@ottla/http/auth'

const MAX_WAIT_MS = 20_000
const SUSPECT_TTL_MS = 15 * 60_000
/** A broker admits 20 new users per second from an address with failures, so these delay others by about 3 s. */
const MAX_SUSPECT_CHECKS = 64
const MAX_ENTRIES = 10_000

/**
 * Schedules a service's password checks at the cluster. Brokers throttle failed logins by user and address, and see
 * only the service's address. Unscheduled guesses would fill that queue, in which the real user's connections wait too.
 *
 * - Addresses that are new for a user have one check in flight between them.
 * - Suspect addresses, which have sent a wrong password, together hold one place in that line.
 * - An address that the user has logged in from does not wait, unless its latest check failed.
 */
export class LoginQueue {
  readonly #clock: Clock
  readonly #lanes = new KeyedMutex()
  readonly #suspectChecks = new Semaphore(MAX_SUSPECT_CHECKS)
  readonly #suspectAddresses: LruCache<string, true>
  /** For each pair of user and address that has logged in: whether its latest check succeeded. */
  readonly #knownPairs = new LruCache<string, boolean>({ maxSize: MAX_ENTRIES })
  /** By user, the earliest time of the next check for a suspect address. */
  readonly #resumeAtMs = new LruCache<string, number>({ maxSize: MAX_ENTRIES })

  constructor(clock: Clock) {
    this.#clock = clock
    this.#suspectAddresses = new LruCache({ maxSize: MAX_ENTRIES, ttl: { ms: SUSPECT_TTL_MS, clock } })
  }

  /** `verify` resolves to null for wrong credentials. Rejects with HttpError 429 if its turn comes too late. */
  async run<T>(credentials: Credentials, address: string, verify: () => Promise<T | null>): Promise<T | null> {
    // An invalid token delays only its own connection.
    if ('bearer' in credentials) return await verify()
    const clock = this.#clock
    // The hash bounds the size of the keys.
    const user = credentialsKey({ name: credentials.name, password: '' })
    const pair = `${user} ${address}`
    const deadlineMs = clock.monotonic() + MAX_WAIT_MS
    const check = async (): Promise<T | null> => {
      const startedAtMs = clock.monotonic()
      if (startedAtMs > deadlineMs) throw tooManyLogins()
      const result = await verify()
      if (result !== null || this.#knownPairs.has(pair)) this.#knownPairs.set(pair, result !== null)
      if (result !== null) return result
      this.#suspectAddresses.set(clientNetworkOf(address), true)
      // The broker has blocked this user for the duration of the check. Leave it as long for real connections.
      this.#resumeAtMs.set(user, clock.monotonic() + (clock.monotonic() - startedAtMs))
      return null
    }
    const checkInLine = (): Promise<T | null> => this.#lanes.runExclusive(user, check)
    const hasSucceeded = this.#knownPairs.get(pair)
    if (hasSucceeded === true) return await check()
    // A typing mistake or an outdated password must not put the real user behind all guessers.
    if (hasSucceeded === false) return await this.#lanes.runExclusive(`known ${user}`, checkInLine)
    if (this.#suspectAddresses.get(clientNetworkOf(address)) === undefined) return await checkInLine()
    return await this.#lanes.runExclusive(`suspect ${user}`, async () => {
      const pauseMs = (this.#resumeAtMs.get(user) ?? 0) - clock.monotonic()
      if (pauseMs > 0) await sleep(clock, pauseMs)
      return await this.#suspectChecks.runExclusive(checkInLine)
    })
  }
}
