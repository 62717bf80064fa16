import { type Clock, type LoginThrottle, THROTTLED } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import { ApiKey } from '@ottla/protocol'
import { SaslError, type SaslExchange, type SaslMechanism, type SaslResponse } from './mechanism.ts'
import type { SaslMetrics } from './metrics.ts'

/** The SASL settings of one listener. */
export interface SaslServer {
  readonly mechanisms: ReadonlyMap<string, SaslMechanism>
  /** `connections.max.reauth.ms`: a client must reauthenticate after this time. 0 means never. */
  readonly sessionMs: (mechanism: string) => number
  readonly throttle: LoginThrottle
  readonly clock: Clock
}

export type LoginResult =
  | { readonly challenge: Buffer; readonly user: string | null; readonly sessionMs: number }
  | { readonly error: string }
  | typeof THROTTLED

/** Kafka's minimum interval between reauthentications on one connection. */
const MIN_REAUTH_INTERVAL_MS = 1000

const PRE_AUTHENTICATION_APIS: ReadonlySet<number> = new Set([ApiKey.ApiVersions, ApiKey.SaslHandshake])

/** The SASL state of one connection. */
export class SaslSession {
  /** True after SaslHandshake v0. Then the messages of the login are frames without a header. */
  isHeaderless = false
  readonly #server: SaslServer
  readonly #clientHost: string
  readonly #metrics: SaslMetrics | undefined
  #exchange: SaslExchange | null = null
  #mechanism = ''
  #user: string | null = null
  #expiresAtMs = Infinity
  #earliestReauthAtMs = Infinity
  #isTokenAuthenticated = false
  #failedUser: string | null = null
  #isDeleted: (() => boolean) | undefined

  constructor(server: SaslServer, clientHost: string, metrics?: SaslMetrics) {
    this.#server = server
    this.#clientHost = clientHost
    this.#metrics = metrics
  }

  /** True if the client has authenticated with a delegation token. */
  get isTokenAuthenticated(): boolean {
    return this.#isTokenAuthenticated
  }

  /** The user whose login has failed. null if none has failed, or if there is no such user. */
  get failedUser(): string | null {
    return this.#failedUser
  }

  /** True if the user has authenticated, and was deleted later. */
  get isDeleted(): boolean {
    return this.#isDeleted?.() === true
  }

  /** True if the next frame is a message of the login without a header. */
  get expectsHeaderless(): boolean {
    return this.isHeaderless && this.#exchange !== null
  }

  get mechanisms(): string[] {
    return [...this.#server.mechanisms.keys()]
  }

  /** False if the client must log in before this request. */
  admits(apiKey: number): boolean {
    if (this.#exchange !== null) return apiKey === ApiKey.SaslAuthenticate || apiKey === ApiKey.ApiVersions
    if (this.#user === null) return PRE_AUTHENTICATION_APIS.has(apiKey)
    return apiKey === ApiKey.SaslHandshake || !this.isExpired
  }

  get isExpired(): boolean {
    return this.#server.clock.monotonic() >= this.#expiresAtMs
  }

  /** True from a handshake until its exchange ends. */
  get isAuthenticating(): boolean {
    return this.#exchange !== null
  }

  /** True before the first authentication, and when an expiring session may reauthenticate (KIP-368). */
  get acceptsHandshake(): boolean {
    return this.#user === null || this.#server.clock.monotonic() >= this.#earliestReauthAtMs
  }

  /** Starts an exchange. Returns false if the mechanism is not enabled on this listener. */
  begin(mechanism: string): boolean {
    const start = this.#server.mechanisms.get(mechanism)
    if (start === undefined) return false
    this.#exchange =
      this.#user === null || mechanism === this.#mechanism
        ? start()
        : rejectingExchange(
            `SASL mechanism '${mechanism}' requested by client is not supported for re-authentication of mechanism '${this.#mechanism}'`,
          )
    this.#mechanism = mechanism
    return true
  }

  /** Evaluates the next message of the login. Returns null if the client has not started one. */
  async evaluate(message: Buffer): Promise<LoginResult | null> {
    const { throttle } = this.#server
    const exchange = this.#exchange
    if (exchange === null) return null
    const claimed = exchange.claimedUser?.(message) ?? null
    const step = (): Promise<LoginResult> => this.#step(exchange, message)
    const isFailure = (result: LoginResult): boolean => result !== THROTTLED && 'error' in result
    if (claimed !== null) return await throttle.attempt(claimed, this.#clientHost, step, isFailure)
    const result = await step()
    if (isFailure(result)) await throttle.failedWithoutUser(this.#clientHost)
    return result
  }

  async #step(exchange: SaslExchange, message: Buffer): Promise<LoginResult> {
    const outcomes = this.#user === null ? this.#metrics?.authentications : this.#metrics?.reauthentications
    try {
      const response = await exchange.evaluate(message)
      const { challenge, user } = response
      if (user === null) return { challenge, user, sessionMs: 0 }
      const sessionMs = this.#establishSession(user, response)
      outcomes?.successful.mark(1)
      return { challenge, user, sessionMs }
    } catch (error) {
      if (!(error instanceof SaslError)) throw error
      outcomes?.failed.mark(1)
      this.#failedUser = error.user
      return { error: error.message }
    }
  }

  /** Returns the session lifetime in ms, or 0 if it is unlimited. Throws SaslError. */
  #establishSession(user: string, { expiresAtMs, isTokenAuthenticated = false, isDeleted }: SaslResponse): number {
    const { clock } = this.#server
    if (this.#user !== null && this.#user !== user) {
      throw new SaslError(`Cannot change principals during re-authentication from User.${this.#user}: User.${user}`)
    }
    this.#exchange = null
    this.#user = user
    this.#isTokenAuthenticated = isTokenAuthenticated
    this.#isDeleted = isDeleted
    const configuredMs = this.#server.sessionMs(this.#mechanism)
    const limits = [
      ...(configuredMs > 0 ? [configuredMs] : []),
      ...(expiresAtMs === undefined ? [] : [Math.max(0, expiresAtMs - clock.now())]),
    ]
    if (limits.length === 0) return 0
    const sessionMs = minOf(limits)
    this.#expiresAtMs = clock.monotonic() + sessionMs
    this.#earliestReauthAtMs = clock.monotonic() + MIN_REAUTH_INTERVAL_MS
    return sessionMs
  }
}

function rejectingExchange(reason: string): SaslExchange {
  return { evaluate: () => Promise.reject(new SaslError(reason)) }
}
