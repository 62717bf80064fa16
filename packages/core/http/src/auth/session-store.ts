import { isDeepStrictEqual } from 'node:util'
import { type Clock, settledWithin, type Timer } from '@ottla/base'
import {
  type Credentials,
  type Grant,
  LOGIN_LEASE_MS,
  LOGIN_RENEWAL_INTERVAL_MS,
  tokenExpiryMs,
  type User,
  type Verify,
} from './credentials.ts'

export const MAX_SESSION_MS: number = 12 * 3_600_000
const IDLE_TIMEOUT_MS = 30 * 60_000
/** For sessions that each request verifies anyway. */
const REVALIDATION_INTERVAL_MS = 5 * 60_000
const DELETION_POLL_INTERVAL_MS = 1000
/** A read accepts a verification of this age. A write always needs a new one. */
const READ_MAX_AGE_MS = 1000
/** Within the lease, a read waits only this long for its verification, so that reads survive a brief outage. */
const READ_WAIT_MS = 1000
const MAX_SESSIONS = 1000

export interface SessionOptions<U> {
  /** A cheap test that replaces the verification before each request. */
  readonly isDeleted?: (user: U) => boolean
  readonly onOpen?: (user: U, address: string, source: Credentials | Grant) => void
  /** Also called when the user's permissions change. A password session then continues with a new user object. */
  readonly onEnd?: (user: U, isLogout: boolean) => void
  /** Default: `/`. */
  readonly cookiePath?: string
  /** The origin at which browsers reach this port. If it uses HTTPS, cookies for it get the `__Host-` prefix. */
  readonly publicUrl?: string | undefined
}

interface Session<U> {
  readonly credentials: Credentials
  /** Supersedes `credentials`, which contain its first token. */
  readonly grant: Grant | undefined
  readonly address: string
  readonly expiresAtMs: number
  user: U
  /** The start of the last verification that completed. */
  verifiedAtMs: number
  revalidation: Promise<void> | null
  revalidationTimer?: Timer
  idleTimer?: Timer
}

/** Caches verified credentials, and ends a session when they are no longer valid. */
export class SessionStore<U extends User> {
  readonly #clock: Clock
  readonly #verify: Verify<U>
  readonly #options: SessionOptions<U>
  readonly #sessions = new Map<string, Session<U>>()

  constructor(clock: Clock, verify: Verify<U>, options: SessionOptions<U>) {
    this.#clock = clock
    this.#verify = verify
    this.#options = options
  }

  /** Opens the session unless it exists. Resolves to null if the credentials are wrong. */
  async open(key: string, credentials: Credentials, address: string, grant?: Grant): Promise<U | null> {
    const cached = this.touch(key)
    if (cached !== null) return cached
    const user = await this.#verify(credentials, address, false, grant)
    if (user === null) return null
    const verifiedAtMs = this.#clock.monotonic()
    const expiresAtMs = verifiedAtMs + (grant === undefined ? this.#lifetimeOf(credentials) : MAX_SESSION_MS)
    const session = { credentials, grant, address, user, expiresAtMs, verifiedAtMs, revalidation: null }
    this.#sessions.set(key, session)
    this.#options.onOpen?.(user, address, grant ?? credentials)
    this.#scheduleRevalidation(key, session)
    if (this.#sessions.size > MAX_SESSIONS) this.#evict()
    return this.touch(key)
  }

  /** Resolves to the session's user after a sufficiently recent verification. Rejects if a required one fails. */
  async resume(key: string, isRead: boolean, arrivedAtMs: number): Promise<U | null> {
    const session = this.#sessions.get(key)
    if (session === undefined) return null
    const ageMs = arrivedAtMs - session.verifiedAtMs
    const isFresh = ageMs <= 0 || (isRead && ageMs < READ_MAX_AGE_MS)
    if (!isFresh && this.#options.isDeleted === undefined) {
      const revalidation = this.#revalidate(key, session)
      await (isRead && ageMs < LOGIN_LEASE_MS ? settledWithin(this.#clock, READ_WAIT_MS, revalidation) : revalidation)
    }
    return this.#liveUser(key)
  }

  /** Restarts the idle timeout of a live session, and returns its user. */
  touch(key: string): U | null {
    const user = this.#liveUser(key)
    if (user === null) return null
    const session = this.#sessions.get(key)!
    session.idleTimer?.cancel()
    session.idleTimer = this.#clock.schedule(IDLE_TIMEOUT_MS, () => this.end(key))
    return user
  }

  end(key: string, isLogout = false): void {
    const session = this.#sessions.get(key)
    if (session === undefined) return
    this.#sessions.delete(key)
    session.idleTimer?.cancel()
    session.revalidationTimer?.cancel()
    this.#options.onEnd?.(session.user, isLogout)
  }

  close(): void {
    for (const key of this.#sessions.keys()) this.end(key)
  }

  /** A session expires with its bearer token, whatever the age of its last verification. */
  #lifetimeOf(credentials: Credentials): number {
    if (!('bearer' in credentials)) return MAX_SESSION_MS
    return Math.min(MAX_SESSION_MS, tokenExpiryMs(credentials.bearer) - this.#clock.now())
  }

  /** Ends the oldest session of the principal that has the most. With LRU, one user could log out all others. */
  #evict(): void {
    const byPrincipal = Map.groupBy(this.#sessions, ([, { user }]) => user.principal)
    const largest = [...byPrincipal.values()].reduce((a, b) => (b.length > a.length ? b : a))
    this.end(largest[0]![0])
  }

  #liveUser(key: string): U | null {
    const session = this.#sessions.get(key)
    if (session === undefined) return null
    if (this.#clock.monotonic() >= session.expiresAtMs || this.#options.isDeleted?.(session.user) === true) {
      this.end(key)
      return null
    }
    return session.user
  }

  /** A streamed response can outlive its credentials, so revalidation does not wait for the next request. */
  #scheduleRevalidation(key: string, session: Session<U>): void {
    const { isDeleted } = this.#options
    const delayMs = isDeleted === undefined ? REVALIDATION_INTERVAL_MS : DELETION_POLL_INTERVAL_MS
    session.revalidationTimer = this.#clock.schedule(delayMs, () => {
      this.#scheduleRevalidation(key, session)
      if (this.#clock.monotonic() >= session.expiresAtMs) return this.end(key)
      // This also keeps the grant's token fresh.
      void session.grant?.accessToken().then((token) => token ?? this.end(key))
      const ageMs = this.#clock.monotonic() - session.verifiedAtMs
      if (isDeleted !== undefined && (isDeleted(session.user) || ageMs >= LOGIN_LEASE_MS)) {
        this.end(key)
      } else if (ageMs >= LOGIN_RENEWAL_INTERVAL_MS) {
        this.#revalidate(key, session).catch(() => {})
      }
    })
  }

  #revalidate(key: string, session: Session<U>): Promise<void> {
    const verifyAgain = async (): Promise<void> => {
      const startedAtMs = this.#clock.monotonic()
      const { grant, address } = session
      const credentials = grant === undefined ? session.credentials : await credentialsOf(grant)
      const user = credentials && (await this.#verify(credentials, address, true, grant))
      session.verifiedAtMs = startedAtMs
      // An unchanged user keeps its identity, because `onEnd` closes what belongs to the old object.
      if (this.#sessions.get(key) !== session || isDeepStrictEqual(user, session.user)) return
      if (user === null || grant !== undefined) return this.end(key)
      this.#options.onEnd?.(session.user, false)
      session.user = user
    }
    session.revalidation ??= verifyAgain().finally(() => (session.revalidation = null))
    return session.revalidation
  }
}

export async function credentialsOf(grant: Grant): Promise<Credentials | null> {
  const bearer = await grant.accessToken()
  return bearer === null ? null : { bearer }
}
