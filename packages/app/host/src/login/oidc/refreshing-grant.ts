import type { Clock } from '@ottla/base'
import type { Claims, Grant } from '@ottla/http/auth'

/** A Kafka client reauthenticates after 85 % of the remaining lifetime, and must find a new token by then. */
const REFRESH_AT_FRACTION = 0.5
const RETRY_INTERVAL_MS = 2000
/** While the current token lasts at least this long, callers do not wait for its refresh. */
const MIN_REMAINING_MS = 15_000

export interface Tokens {
  readonly accessToken: string
  readonly refreshToken: string | undefined
  readonly lifetimeMs: number
  /** The claims of the ID token, which a refresh may omit. */
  readonly idClaims?: Claims | undefined
  readonly userInfo?: Claims | undefined
}

export interface TokenIssuer {
  /** `ended`: the provider will not honor this refresh token again. Never rejects. */
  refresh(refreshToken: string, subject: string): Promise<Tokens | 'ended' | 'unavailable'>
  /** Never rejects. */
  revoke(refreshToken: string): Promise<void>
}

/** The tokens of one single sign-on. It survives an outage of the provider for as long as its access token lasts. */
export class RefreshingGrant implements Grant {
  readonly identity: Grant['identity']
  readonly #issuer: TokenIssuer
  readonly #clock: Clock
  #idClaims: Claims = {}
  #userInfo: Claims | undefined
  #accessToken = ''
  #refreshToken: string | undefined
  /** Wall-clock times, because tokens also expire while the machine is suspended. */
  #expiresAtMs = 0
  #refreshAtMs = 0
  /** Shared by all callers, because a provider treats the reuse of a rotated refresh token as theft. */
  #refreshing: Promise<void> | null = null
  #isEnded = false

  constructor(identity: Grant['identity'], tokens: Tokens, issuer: TokenIssuer, clock: Clock) {
    this.identity = identity
    this.#issuer = issuer
    this.#clock = clock
    this.#store(tokens)
  }

  get claims(): Claims {
    return { ...this.#idClaims, ...this.#userInfo }
  }

  async accessToken(): Promise<string | null> {
    if (!this.#isEnded && this.#refreshToken !== undefined && this.#clock.now() >= this.#refreshAtMs) {
      this.#refreshing ??= this.#refresh(this.#refreshToken).finally(() => (this.#refreshing = null))
      if (this.#expiresAtMs - this.#clock.now() < MIN_REMAINING_MS) await this.#refreshing
    }
    this.#isEnded ||= this.#clock.now() >= this.#expiresAtMs
    return this.#isEnded ? null : this.#accessToken
  }

  async revoke(): Promise<void> {
    this.#isEnded = true
    // A refresh in flight may replace the token to revoke.
    await this.#refreshing
    if (this.#refreshToken !== undefined) await this.#issuer.revoke(this.#refreshToken)
  }

  async #refresh(refreshToken: string): Promise<void> {
    const result = await this.#issuer.refresh(refreshToken, this.identity.sub)
    if (result === 'ended') {
      this.#isEnded = true
    } else if (result !== 'unavailable') {
      this.#store(result)
    } else {
      const nowMs = this.#clock.now()
      this.#refreshAtMs = nowMs + Math.max(RETRY_INTERVAL_MS, (this.#expiresAtMs - nowMs) / 10)
    }
  }

  #store({ accessToken, refreshToken, lifetimeMs, idClaims, userInfo }: Tokens): void {
    this.#idClaims = idClaims ?? this.#idClaims
    this.#userInfo = userInfo
    this.#accessToken = accessToken
    // A provider without rotation sends no new refresh token.
    this.#refreshToken = refreshToken ?? this.#refreshToken
    this.#expiresAtMs = this.#clock.now() + lifetimeMs
    this.#refreshAtMs = this.#clock.now() + lifetimeMs * REFRESH_AT_FRACTION
  }
}
