import { type Clock, sleep } from '@ottla/base'
import { ApiKey } from '@ottla/protocol'
import type { FailedLogins } from './failed-logins.ts'
import { SaslError, type SaslExchange, type SaslMechanism } from './mechanism.ts'

/** The SASL settings of one listener. */
export interface SaslServer {
  readonly mechanisms: ReadonlyMap<string, SaslMechanism>
  /** `connections.max.reauth.ms`: a client must authenticate again after this time. 0 means never. */
  readonly sessionMs: number
  readonly failedLogins: FailedLogins
  readonly clock: Clock
}

export type LoginResult =
  | { readonly answer: Buffer; readonly user: string | null; readonly sessionMs: number }
  | { readonly error: string }

/** Kafka accepts a new login on the same connection only after this time in ms. */
const LEAST_SESSION_MS = 1000

const BEFORE_LOGIN: ReadonlySet<number> = new Set([ApiKey.ApiVersions, ApiKey.SaslHandshake])

/** The login of one connection. */
export class SaslSession {
  readonly #server: SaslServer
  readonly #clientHost: string
  #exchange: SaslExchange | null = null
  #mechanism = ''
  #user: string | null = null
  #endsAtMs = Infinity
  #renewableAtMs = Infinity
  #isByToken = false
  #failedUser: string | null = null

  constructor(server: SaslServer, clientHost: string) {
    this.#server = server
    this.#clientHost = clientHost
  }

  /** True if the client has authenticated with a delegation token. */
  get isByToken(): boolean {
    return this.#isByToken
  }

  /** The user whose login has failed. null if none has failed, or if there is no such user. */
  get failedUser(): string | null {
    return this.#failedUser
  }

  get mechanisms(): string[] {
    return [...this.#server.mechanisms.keys()]
  }

  /** False if the client must log in before this request. */
  admits(apiKey: number): boolean {
    if (this.#exchange !== null) return apiKey === ApiKey.SaslAuthenticate
    if (this.#user === null) return BEFORE_LOGIN.has(apiKey)
    return apiKey === ApiKey.SaslHandshake || this.#server.clock.monotonic() < this.#endsAtMs
  }

  /** True if the client may log in now. With limited sessions it may do so again (KIP-368). */
  get mayBegin(): boolean {
    return this.#user === null || this.#server.clock.monotonic() >= this.#renewableAtMs
  }

  /** Starts a login. Returns false if this listener does not have the mechanism. */
  begin(mechanism: string): boolean {
    const start = this.#server.mechanisms.get(mechanism)
    if (start === undefined) return false
    this.#exchange =
      this.#user === null || mechanism === this.#mechanism
        ? start()
        : refusing(
            `SASL mechanism '${mechanism}' requested by client is not supported for re-authentication of mechanism '${this.#mechanism}'`,
          )
    this.#mechanism = mechanism
    return true
  }

  /**
   * Evaluates the next message of the login. Returns null if the client has not started one. An error comes late, so
   * that guessing passwords takes long.
   */
  async evaluate(message: Buffer): Promise<LoginResult | null> {
    const { clock, failedLogins } = this.#server
    if (this.#exchange === null) return null
    try {
      const { answer, user, expiresAtMs, isByToken = false } = await this.#exchange.evaluate(message)
      if (user === null) return { answer, user, sessionMs: 0 }
      if (this.#user !== null && this.#user !== user) {
        throw new SaslError(`Cannot change principals during re-authentication from User.${this.#user}: User.${user}`)
      }
      this.#exchange = null
      this.#user = user
      this.#isByToken = isByToken
      const limits = [
        ...(this.#server.sessionMs > 0 ? [this.#server.sessionMs] : []),
        ...(expiresAtMs === undefined ? [] : [Math.max(0, expiresAtMs - clock.now())]),
      ]
      const sessionMs = limits.length === 0 ? 0 : Math.min(...limits)
      if (limits.length > 0) {
        this.#endsAtMs = clock.monotonic() + sessionMs
        this.#renewableAtMs = clock.monotonic() + LEAST_SESSION_MS
      }
      return { answer, user, sessionMs }
    } catch (error) {
      if (!(error instanceof SaslError)) throw error
      this.#failedUser = error.user
      await sleep(clock, failedLogins.delayMs(this.#clientHost))
      return { error: error.message }
    }
  }
}

function refusing(reason: string): SaslExchange {
  return { evaluate: () => Promise.reject(new SaslError(reason)) }
}
