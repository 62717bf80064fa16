/**
 * Logins for an HTTP port. A person logs in at `/api/session` and gets a cookie. A program sends the name and the
 * password with each request (HTTP Basic).
 */

import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import type { Clock, Random, Timer } from '@ottla/base'
import { respond } from '@ottla/http/light'
import { stripMapped } from '@ottla/io-node'
import { isFromOtherSite } from '../http/guard.ts'
import { LoginQueue } from './login-queue.ts'

/** A session ends after this time in ms without a request. */
const IDLE_MS = 30 * 60_000
const LONGEST_MS = 12 * 3_600_000
/** Then the password is checked again. So a user who was removed is out after this time in ms. */
const CHECK_MS = 5 * 60_000
const MAX_SESSIONS = 1000

export interface HttpUser {
  /** For example `User:alice`. */
  readonly principal: string
}

export interface HttpLoginOptions<U extends HttpUser> {
  /** Resolves to null if the password is wrong. That answer must come late, so that guessing passwords takes long. */
  readonly find: (name: string, password: string, clientHost: string) => Promise<U | null>
  /**
   * Called when the session of a user ends, and when a check has found other rights. Then the session goes on with a
   * new user object.
   */
  readonly ended?: (user: U) => void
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
  check: Timer | null
  idle: Timer | null
}

export class HttpLogin<U extends HttpUser> {
  readonly #options: HttpLoginOptions<U>
  /** By `cookieKey` or `basicKey`. */
  readonly #sessions = new Map<string, Session<U>>()
  readonly #queue = new LoginQueue()
  /** The logins that are being checked, by the same keys. Requests with the same header need only one check. */
  readonly #starting = new Map<string, Promise<U | null>>()

  constructor(options: HttpLoginOptions<U>) {
    this.#options = options
  }

  /** Resolves to the user who has sent the request, or to the response that refuses it. */
  async userOf(request: IncomingMessage): Promise<U | Response> {
    if (isFromOtherSite(request)) return otherSite()
    const { authorization } = request.headers
    const key = authorization === undefined ? cookieKey(tokenOf(request)) : basicKey(authorization, request)
    const known = this.#current(key)
    if (known !== null) return known
    const given = authorization === undefined ? null : basicCredentials(authorization)
    if (given === null) return askForLogin(request, false)
    const login = this.#begin(key, given, request)
    return login === null ? refuseForNow() : ((await login) ?? askForLogin(request, true))
  }

  /** Begins a session with a cookie. */
  async logIn(request: IncomingMessage, given: Credentials): Promise<Response> {
    if (isFromOtherSite(request)) return otherSite()
    const token = this.#options.random.bytes(32).toString('base64url')
    const login = this.#begin(cookieKey(token), given, request)
    if (login === null) return refuseForNow()
    const user = await login
    if (user === null) return refuse(401, 'WRONG_PASSWORD', 'The name or the password is wrong')
    return json(200, { user: user.principal }, { 'set-cookie': cookie(request, token, LONGEST_MS / 1000) })
  }

  logOut(request: IncomingMessage): Response {
    this.#end(cookieKey(tokenOf(request)))
    return json(200, { user: null }, { 'set-cookie': cookie(request, '', 0) })
  }

  /** Ends all sessions. */
  close(): void {
    for (const key of this.#sessions.keys()) this.#end(key)
  }

  /** Returns null if too many logins wait. Otherwise it resolves to null if the password is wrong. */
  #begin(key: string, given: Credentials, request: IncomingMessage): Promise<U | null> | null {
    const known = this.#starting.get(key)
    if (known !== undefined) return known
    const host = clientHostOf(request)
    const login = this.#queue.add(host, async () => {
      try {
        const user = await this.#options.find(given.name, given.password, host)
        if (user !== null) this.#open(key, given, host, user)
        return user
      } finally {
        this.#starting.delete(key)
      }
    })
    if (login !== null) this.#starting.set(key, login)
    return login
  }

  #open(key: string, { name, password }: Credentials, host: string, user: U): void {
    const endsAtMs = this.#options.clock.monotonic() + LONGEST_MS
    const session = { name, password, host, user, endsAtMs, check: null, idle: null }
    this.#sessions.set(key, session)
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
    if (this.#options.clock.monotonic() >= session.endsAtMs) {
      this.#end(key)
      return null
    }
    this.#stay(key, session)
    return session.user
  }

  /**
   * The check does not wait for a request, because one answer can go on for long. If it fails, the next one decides.
   */
  #checkLater(key: string, session: Session<U>): void {
    session.check = this.#options.clock.schedule(CHECK_MS, () => {
      this.#checkLater(key, session)
      this.#check(key, session).catch(() => {})
    })
  }

  async #check(key: string, session: Session<U>): Promise<void> {
    const { find, ended } = this.#options
    const user = await find(session.name, session.password, session.host)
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

/**
 * A request that finds a session skips the slow check of its password. So other addresses must not find it, or they
 * could guess passwords quickly.
 */
function basicKey(authorization: string, request: IncomingMessage): string {
  return `basic ${clientHostOf(request)} ${createHash('sha256').update(authorization).digest('base64url')}`
}

/** The address of the sender, as ACLs have it. */
export function clientHostOf({ socket }: IncomingMessage): string {
  return stripMapped(socket.remoteAddress ?? '')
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

function cookie(request: IncomingMessage, value: string, seconds: number): string {
  const secure = request.headers.origin?.startsWith('https:') === true ? '; Secure' : ''
  return `${cookieName(request)}=${value}; Path=/; Max-Age=${seconds}; HttpOnly; SameSite=Strict${secure}`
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
  const message = 'Too many logins from this address wait for their check. Try again in a minute'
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
