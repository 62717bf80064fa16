/**
 * Logins for an HTTP port. A person logs in at `/api/session` and gets a cookie. A program sends the name and the
 * password with each request (HTTP Basic).
 */

import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import { type Clock, type IpNetwork, LoginThrottle, type Random, THROTTLED, type Timer } from '@ottla/base'
import type { AuditLog } from '@ottla/dispatch'
import { respond } from '@ottla/http/light'
import { isFromOtherSite } from '../http/guard.ts'
import { clientHostOf } from './client-host.ts'

/** A session ends after this time in ms without a request. */
const IDLE_MS = 30 * 60_000
const LONGEST_MS = 12 * 3_600_000
/** After this time in ms the password is checked again, also without a request. */
const CHECK_MS = 5 * 60_000
/** Without `isDeleted`, each change repeats the check. A read repeats one that is older than this, in ms. */
const FRESH_MS = 1000
/** A request that only reads waits so long for that check, in ms. So reading goes on while the cluster is down. */
const READER_WAIT_MS = 1000
/** How often `isDeleted` is asked without a request, in ms. */
const WATCH_MS = 1000
/** The default of `connection.failed.authentication.delay.ms`. */
const FIRST_DELAY_MS = 100
const MAX_SESSIONS = 1000

export interface HttpUser {
  /** For example `User:alice`. */
  readonly principal: string
}

export interface HttpLoginOptions<U extends HttpUser> {
  /** Resolves to null if the password is wrong. */
  readonly find: (name: string, password: string, clientHost: string) => Promise<U | null>
  /** True if a user from `find` no longer exists. Missing if only `find` can tell. */
  readonly isDeleted?: (user: U) => boolean
  /** The proxies whose `X-Forwarded-For` is believed. Default: none. */
  readonly trustedProxies?: () => readonly IpNetwork[]
  /**
   * Called when the session of a user ends, and when a check has found other rights. Then the session goes on with a
   * new user object.
   */
  readonly ended?: (user: U) => void
  /** Gets a login for each new session. */
  readonly audit?: () => AuditLog | null
  /** Browsers send the cookie only with requests below this path. Default: `/`. */
  readonly path?: string
  readonly clock: Clock
  readonly random: Random
}

export interface Credentials {
  readonly name: string
  readonly password: string
}

interface Session<U> extends Credentials {
  /** The address from which the user has logged in. */
  readonly host: string
  user: U
  readonly endsAtMs: number
  /** When the last check that has given a result began. */
  checkedAtMs: number
  checking: Promise<void> | null
  check: Timer | null
  idle: Timer | null
}

export class HttpLogin<U extends HttpUser> {
  readonly #options: HttpLoginOptions<U>
  /** By `cookieKey` or `basicKey`. */
  readonly #sessions = new Map<string, Session<U>>()
  readonly #throttle: LoginThrottle

  constructor(options: HttpLoginOptions<U>) {
    this.#options = options
    this.#throttle = new LoginThrottle(options.clock, FIRST_DELAY_MS)
  }

  /** The address of the sender, as ACLs have it. */
  clientHostOf(request: IncomingMessage): string {
    return clientHostOf(request, this.#options.trustedProxies?.() ?? [])
  }

  /** Resolves to the user who has sent the request, or to the response that refuses it. */
  async userOf(request: IncomingMessage): Promise<U | Response> {
    if (isFromOtherSite(request)) return otherSite()
    const { authorization } = request.headers
    const arrivedMs = this.#options.clock.monotonic()
    if (authorization === undefined) {
      return (await this.#fresh(cookieKey(tokenOf(request)), request, arrivedMs)) ?? askForLogin(request, false)
    }
    const given = basicCredentials(authorization)
    if (given === null) return askForLogin(request, false)
    const host = this.clientHostOf(request)
    const key = basicKey(authorization, host)
    const user = await this.#attempt(key, given, host)
    if (user === THROTTLED) return refuseForNow()
    return (user === null ? null : await this.#fresh(key, request, arrivedMs)) ?? askForLogin(request, true)
  }

  /** Begins a session with a cookie. */
  async logIn(request: IncomingMessage, given: Credentials): Promise<Response> {
    if (isFromOtherSite(request)) return otherSite()
    const token = this.#options.random.bytes(32).toString('base64url')
    const user = await this.#attempt(cookieKey(token), given, this.clientHostOf(request))
    if (user === THROTTLED) return refuseForNow()
    if (user === null) return refuse(401, 'WRONG_PASSWORD', 'The name or the password is wrong')
    return json(
      200,
      { user: user.principal },
      { 'set-cookie': cookie(request, token, LONGEST_MS / 1000, this.#options.path) },
    )
  }

  logOut(request: IncomingMessage): Response {
    this.#end(cookieKey(tokenOf(request)))
    return json(200, { user: null }, { 'set-cookie': cookie(request, '', 0, this.#options.path) })
  }

  /** Ends all sessions. */
  close(): void {
    for (const key of this.#sessions.keys()) this.#end(key)
  }

  /**
   * Resolves to null if the password is wrong. Looking for the session compares the password too, so it has to wait for
   * its turn like every other comparison.
   */
  #attempt(key: string, given: Credentials, host: string): Promise<U | null | typeof THROTTLED> {
    const compare = async (): Promise<U | null> => {
      const known = this.#current(key)
      if (known !== null) return known
      const user = await this.#options.find(given.name, given.password, host)
      if (user !== null) this.#open(key, given, host, user)
      return user
    }
    return this.#throttle.attempt(given.name, host, compare, (user) => user === null)
  }

  #open(key: string, { name, password }: Credentials, host: string, user: U): void {
    const checkedAtMs = this.#options.clock.monotonic()
    const endsAtMs = checkedAtMs + LONGEST_MS
    const session = { name, password, host, user, endsAtMs, checkedAtMs, checking: null, check: null, idle: null }
    this.#sessions.set(key, session)
    this.#options.audit?.()?.loggedIn('HTTP', session.user.principal, session.host)
    this.#stay(key, session)
    this.#checkLater(key, session)
    if (this.#sessions.size > MAX_SESSIONS) this.#end(this.#spareKey())
  }

  /** The oldest session of the user who has the most. So nobody can log the others out by logging in very often. */
  #spareKey(): string {
    const byUser = Map.groupBy(this.#sessions, ([, { user }]) => user.principal)
    const most = [...byUser.values()].reduce((a, b) => (b.length > a.length ? b : a))
    return most[0]![0]
  }

  #current(key: string): U | null {
    const session = this.#sessions.get(key)
    if (session === undefined) return null
    if (this.#options.clock.monotonic() >= session.endsAtMs || this.#options.isDeleted?.(session.user) === true) {
      this.#end(key)
      return null
    }
    this.#stay(key, session)
    return session.user
  }

  /**
   * The check does not wait for a request, because one response can go on for long. If it fails, the next one decides.
   */
  #checkLater(key: string, session: Session<U>): void {
    const { clock, isDeleted } = this.#options
    session.check = clock.schedule(isDeleted === undefined ? CHECK_MS : WATCH_MS, () => {
      this.#checkLater(key, session)
      if (isDeleted?.(session.user) === true) this.#end(key)
      else if (isDeleted === undefined || clock.monotonic() >= session.checkedAtMs + CHECK_MS) {
        this.#check(key, session).catch(() => {})
      }
    })
  }

  /** Returns the user of a session after a recent check. Rejects if the check is needed and fails. */
  async #fresh(key: string, { method }: IncomingMessage, arrivedMs: number): Promise<U | null> {
    const { clock, isDeleted } = this.#options
    const session = this.#sessions.get(key)
    const ageMs = arrivedMs - (session?.checkedAtMs ?? 0)
    const isFresh = ageMs <= 0 || (method === 'GET' && ageMs < FRESH_MS)
    if (session === undefined || isDeleted !== undefined || isFresh) return this.#current(key)
    const check = this.#check(key, session)
    if (method !== 'GET' || ageMs > IDLE_MS) await check
    else {
      await new Promise<void>((resolve) => {
        const timer = clock.schedule(READER_WAIT_MS, resolve)
        void check
          .catch(() => {})
          .then(() => {
            timer.cancel()
            resolve()
          })
      })
    }
    return this.#current(key)
  }

  #check(key: string, session: Session<U>): Promise<void> {
    session.checking ??= this.#findAgain(key, session).finally(() => {
      session.checking = null
    })
    return session.checking
  }

  async #findAgain(key: string, session: Session<U>): Promise<void> {
    const { find, ended, clock } = this.#options
    const beganMs = clock.monotonic()
    const user = await find(session.name, session.password, session.host)
    session.checkedAtMs = beganMs
    if (this.#sessions.get(key) !== session) return
    if (user === null) this.#end(key)
    // The rights of the user may have changed. An equal user stays the same object, because `ended` closes what belongs
    // to it.
    else if (!isDeepStrictEqual(user, session.user)) {
      ended?.(session.user)
      session.user = user
    }
  }

  #stay(key: string, session: Session<U>): void {
    session.idle?.cancel()
    session.idle = this.#options.clock.schedule(IDLE_MS, () => this.#end(key))
  }

  #end(key: string): void {
    const session = this.#sessions.get(key)
    if (session === undefined) return
    this.#sessions.delete(key)
    session.idle?.cancel()
    session.check?.cancel()
    this.#options.ended?.(session.user)
  }
}

function cookieKey(token: string): string {
  return `cookie ${token}`
}

/** A session belongs to one address, because its checks are for that address. */
function basicKey(authorization: string, host: string): string {
  return `basic ${host} ${createHash('sha256').update(authorization).digest('base64url')}`
}

/** Browsers send a cookie to all ports of a machine, so each port has its own name. */
function cookieName({ socket }: IncomingMessage): string {
  return `ottla-${socket.localPort}`
}

function tokenOf(request: IncomingMessage): string {
  const begin = `${cookieName(request)}=`
  const found = (request.headers.cookie ?? '').split('; ').find((one) => one.startsWith(begin))
  return found?.slice(begin.length) ?? ''
}

function cookie(request: IncomingMessage, value: string, seconds: number, path = '/'): string {
  const secure = request.headers.origin?.startsWith('https:') === true ? '; Secure' : ''
  return `${cookieName(request)}=${value}; Path=${path}; Max-Age=${seconds}; HttpOnly; SameSite=Strict${secure}`
}

function basicCredentials(header: string): Credentials | null {
  const [scheme = '', encoded = ''] = header.split(' ')
  if (scheme.toLowerCase() !== 'basic') return null
  const text = Buffer.from(encoded, 'base64').toString()
  const colon = text.indexOf(':')
  return colon < 0 ? null : { name: text.slice(0, colon), password: text.slice(colon + 1) }
}

function askForLogin(request: IncomingMessage, isWrong: boolean): Response {
  const mode = request.headers['sec-fetch-mode']
  // With this header, a browser opens a window of its own for the password. The pages of the console have a better one.
  const header = mode === undefined || mode === 'navigate' ? { 'www-authenticate': 'Basic realm="Ottla"' } : {}
  const message = isWrong ? 'The name or the password is wrong' : 'Log in with the name and password of a Kafka client'
  return refuse(401, isWrong ? 'WRONG_PASSWORD' : 'LOGIN_REQUIRED', message, header)
}

function refuseForNow(): Response {
  const message = 'Too many logins from this address have failed. Try again in a minute'
  return refuse(429, 'TOO_MANY_LOGINS', message, { 'retry-after': '60' })
}

export function refuse(
  status: number,
  code: string,
  message: string,
  headers: Readonly<Record<string, string>> = {},
): Response {
  // The clients of schema registries look for the last two.
  return json(status, { error: { code, message }, error_code: status, message }, headers)
}

function otherSite(): Response {
  return refuse(403, 'OTHER_SITE', 'Another website has sent this request')
}

export function json(status: number, value: object, headers: Readonly<Record<string, string>> = {}): Response {
  return respond(status, 'application/json', `${JSON.stringify(value)}\n`, headers)
}
