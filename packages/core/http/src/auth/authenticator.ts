import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { type Clock, type IpNetwork, LoginThrottle, THROTTLED } from '@ottla/base'
import { HttpError } from '../http-error.ts'
import { cookieOf, formatCookie } from './cookies.ts'
import {
  type Credentials,
  credentialsKey,
  type Grant,
  loginNameOf,
  parseAuthorization,
  sha256,
  type User,
  type Verify,
} from './credentials.ts'
import { clientAddress, isCrossSite } from './sender.ts'
import { credentialsOf, MAX_SESSION_MS, type SessionOptions, SessionStore } from './session-store.ts'

/** The default of `connection.failed.authentication.delay.ms`. */
const FAILURE_DELAY_MS = 100
/** A page sends this header on the reads that follow its user's input. Its other reads are only polls. */
const ACTIVITY_HEADER = 'ottla-activity'

interface AuthenticatorOptions<U> {
  readonly verify: Verify<U>
  readonly clock: Clock
  /** The proxies whose `X-Forwarded-For` is trusted. Default: none. */
  readonly trustedProxies?: () => readonly IpNetwork[]
  /** Caches the results of `verify`, and enables cookies. Without it, `verify` runs for every request. */
  readonly sessions?: SessionOptions<U>
  /** Disables authentication: every request gets this user. */
  readonly anonymous?: () => U
}

/**
 * Identifies the sender of a request by Basic credentials, a Bearer token or a session cookie. Its methods reject with
 * HttpError: 401 for missing or wrong credentials, 429 after too many wrong ones, and 403 for cross-site use of a
 * session.
 */
export class Authenticator<U extends User> {
  readonly #options: AuthenticatorOptions<U>
  readonly #throttle: LoginThrottle
  readonly #sessions: SessionStore<U> | null

  constructor(options: AuthenticatorOptions<U>) {
    const { clock, verify, sessions } = options
    this.#options = options
    this.#throttle = new LoginThrottle(clock, FAILURE_DELAY_MS)
    this.#sessions = sessions === undefined ? null : new SessionStore(clock, verify, sessions)
  }

  get isEnabled(): boolean {
    return this.#options.anonymous === undefined
  }

  addressOf(request: IncomingMessage): string {
    return clientAddress(request, this.#options.trustedProxies?.() ?? [])
  }

  readonly identify = async (request: IncomingMessage): Promise<U> => {
    try {
      const credentials = parseAuthorization(request.headers.authorization)
      if (this.#sessions === null) return await this.logIn(credentials, this.addressOf(request))
      return await this.#resumeSession(this.#sessions, request, credentials)
    } catch (error) {
      // A challenge opens the browser's password dialog, which must not appear for the requests of a page's script.
      const { origin, 'sec-fetch-mode': mode = 'navigate' } = request.headers
      if (error instanceof HttpError && error.status === 401 && origin === undefined && mode === 'navigate') {
        error.headers['www-authenticate'] = 'Basic realm="Ottla"'
      }
      throw error
    }
  }

  /** Verifies credentials that did not arrive in a header, such as those of MQTT. Opens no session. */
  async logIn(credentials: Credentials | null, address: string): Promise<U> {
    const { anonymous, verify } = this.#options
    if (anonymous !== undefined) return anonymous()
    if (credentials === null) throw unauthorized(null)
    return await this.#throttled(credentials, address, () => verify(credentials, address))
  }

  /** Replaces the browser's session. Requires the option `sessions`. `cookie` is the value for `Set-Cookie`. */
  async openSession(request: IncomingMessage, credentials: Credentials): Promise<{ user: U; cookie: string }> {
    rejectCrossSite(request)
    const token = randomBytes(32).toString('base64url')
    const user = await this.#open(cookieKey(sha256(token)), credentials, this.addressOf(request))
    this.endSession(this.sessionIdOf(request))
    return { user, cookie: this.#cookie(request, token, MAX_SESSION_MS / 1000) }
  }

  /**
   * Like `openSession`, for a single sign-on. The caller must have checked that this browser started it. Resolves to
   * the value for `Set-Cookie`, or to null if `verify` rejects the grant's token.
   */
  async openGrantSession(request: IncomingMessage, grant: Grant, isSecure: boolean): Promise<string | null> {
    const token = randomBytes(32).toString('base64url')
    const credentials = await credentialsOf(grant)
    if (credentials === null) return null
    const user = await this.#sessions!.open(cookieKey(sha256(token)), credentials, this.addressOf(request), grant)
    return user === null ? null : this.#cookie(request, token, MAX_SESSION_MS / 1000, isSecure)
  }

  /** Identifies the session of the request's cookie, if there is one. The id cannot be used to log in. */
  sessionIdOf(request: IncomingMessage): string {
    return sha256(cookieOf(request, this.#cookieScope(request).name))
  }

  /** Ends a session that a new login has replaced. It is no logout, which could revoke the new session's tokens too. */
  endSession(sessionId: string): void {
    this.#sessions?.end(cookieKey(sessionId))
  }

  /** Returns the value for `Set-Cookie` that deletes the cookie. */
  closeSession(request: IncomingMessage): string {
    this.#sessions?.end(cookieKey(this.sessionIdOf(request)), true)
    return this.#cookie(request, '', 0)
  }

  close(): void {
    this.#sessions?.close()
  }

  async #resumeSession(
    sessions: SessionStore<U>,
    request: IncomingMessage,
    credentials: Credentials | null,
  ): Promise<U> {
    rejectCrossSite(request)
    const arrivedAtMs = this.#options.clock.monotonic()
    const address = this.addressOf(request)
    // The result of `verify` may depend on the address. The prefixes keep a forged cookie from matching such a key.
    const key =
      credentials === null ? cookieKey(this.sessionIdOf(request)) : `header ${address} ${credentialsKey(credentials)}`
    if (credentials !== null) await this.#open(key, credentials, address)
    const isRead = request.method === 'GET'
    const user = await sessions.resume(key, isRead, arrivedAtMs)
    if (user === null) throw unauthorized(credentials)
    if (!isRead || ACTIVITY_HEADER in request.headers) sessions.touch(key)
    return user
  }

  #open(key: string, credentials: Credentials, address: string): Promise<U> {
    return this.#throttled(credentials, address, () => this.#sessions!.open(key, credentials, address))
  }

  /** A cache hit also confirms a guessed password, so cache lookups belong inside `lookup`. */
  async #throttled(credentials: Credentials, address: string, lookup: () => Promise<U | null>): Promise<U> {
    const user = await this.#throttle.attempt(loginNameOf(credentials), address, lookup, (found) => found === null)
    if (user === null) throw unauthorized(credentials)
    if (user !== THROTTLED) return user
    throw tooManyLogins()
  }

  #cookie(request: IncomingMessage, value: string, maxAgeSeconds: number, hasTls = false): string {
    const { name, path, isHostBound } = this.#cookieScope(request)
    const isSecure = isHostBound || hasTls || request.headers.origin?.startsWith('https:') === true
    return formatCookie(name, value, { path, maxAgeSeconds, sameSite: 'Strict', isSecure })
  }

  #cookieScope({ socket, headers }: IncomingMessage): { name: string; path: string; isHostBound: boolean } {
    const { cookiePath = '/', publicUrl } = this.#options.sessions ?? {}
    // Browsers send a cookie to all ports of a host, so each port uses its own name.
    const name = `ottla-${socket.localPort}`
    if (publicUrl !== `https://${headers.host}`) return { name, path: cookiePath, isHostBound: false }
    // The prefix keeps a sibling domain from planting its own session. It requires Path=/, so the name carries the
    // path.
    return { name: `__Host-${name}${encodeURIComponent(cookiePath)}`, path: '/', isHostBound: true }
  }
}

function cookieKey(sessionId: string): string {
  return `cookie ${sessionId}`
}

function rejectCrossSite(request: IncomingMessage): void {
  if (isCrossSite(request)) throw new HttpError(403, 'Cross-origin request rejected', 'OTHER_SITE')
}

export function tooManyLogins(): HttpError {
  const error = new HttpError(429, 'Too many failed logins. Try again in a minute', 'TOO_MANY_LOGINS')
  error.headers['retry-after'] = '60'
  return error
}

function unauthorized(credentials: Credentials | null): HttpError {
  if (credentials === null) return new HttpError(401, 'Log in, or send credentials with the request', 'LOGIN_REQUIRED')
  if ('bearer' in credentials) return new HttpError(401, 'The bearer token was rejected', 'LOGIN_REQUIRED')
  return new HttpError(401, 'Invalid username or password', 'WRONG_PASSWORD')
}
