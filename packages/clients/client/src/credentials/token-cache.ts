import { type BearerToken, backoffMs, type Clock, settledWithin } from '@ottla/base'
import { bindToCurrentContext } from '@ottla/io-node'
import { ErrorCode } from '@ottla/protocol'
import { KafkaError } from '../errors.ts'

/** Connections re-authenticate after at least 85 % of their session, and must get a newer token by then. */
const REFRESH_AT_FRACTION = 0.8
/** How long a connection waits for a refresh while the current token is still valid. */
const REFRESH_WAIT_MS = 2000
/** A token must not expire on its way to the broker. */
const EXPIRY_MARGIN_MS = 1000
const TOKEN_REQUEST = 'Token'
const FETCH_TIMEOUT_MS = 60_000
const BACKOFF_RANGE_MS = [100, 10_000] as const
/** Limits the load on the issuer while brokers reject every token. */
const MIN_AGE_TO_DISCARD_MS = 10_000

export interface IssuedToken {
  readonly value: string
  readonly lifetimeMs: number
}

interface CachedToken extends IssuedToken {
  readonly requestedAtMs: number
}

/** The token issuer is temporarily unavailable. */
export function transientTokenError(message: string): KafkaError {
  return new KafkaError('NETWORK_EXCEPTION', message, {
    errorCode: ErrorCode.NETWORK_EXCEPTION,
    retriable: true,
    request: TOKEN_REQUEST,
  })
}

export function isTokenOutage(error: unknown): boolean {
  return error instanceof KafkaError && (error.request === TOKEN_REQUEST || isTokenOutage(error.cause))
}

/** No token will be issued until someone corrects the configuration. */
export function permanentTokenError(message: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', message, { errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED })
}

/**
 * Shares one token among all connections. It refreshes on demand, so there is no timer to stop. Token age uses the wall
 * clock, because the monotonic clock can stand still while a serverless function is frozen.
 */
export class TokenCache {
  readonly #clock: Clock
  readonly #fetchToken: () => Promise<IssuedToken>
  #token: CachedToken | null = null
  #refreshing: Promise<CachedToken> | null = null
  #failure: { readonly error: Error; readonly retries: number; readonly retryAtMs: number } | null = null

  constructor(clock: Clock, fetchToken: () => Promise<IssuedToken>) {
    this.#clock = clock
    // A Connect worker's refresh must not inherit the network restrictions of the task that happens to trigger it.
    this.#fetchToken = bindToCurrentContext(fetchToken)
  }

  /** Rejects only if a refresh fails and no valid token remains. */
  async get(): Promise<BearerToken> {
    const token = await this.#current()
    const onRejected = (): void => {
      // The issuer may have revoked the token or rotated its signing key.
      if (this.#token === token && this.#ageMs(token) >= MIN_AGE_TO_DISCARD_MS) this.#token = null
    }
    return { value: token.value, onRejected }
  }

  async #current(): Promise<CachedToken> {
    const cached = this.#validToken()
    if (cached !== null && this.#ageMs(cached) < cached.lifetimeMs * REFRESH_AT_FRACTION) return cached
    this.#refreshing ??= this.#refresh().finally(() => (this.#refreshing = null))
    const refreshing = this.#refreshing
    if (cached !== null) await settledWithin(this.#clock, REFRESH_WAIT_MS, refreshing)
    return this.#validToken() ?? (await refreshing)
  }

  async #refresh(): Promise<CachedToken> {
    const failure = this.#failure
    if (failure !== null && this.#clock.monotonic() < failure.retryAtMs) throw failure.error
    const requestedAtMs = this.#clock.now()
    try {
      this.#token = { ...(await this.#fetchWithTimeout()), requestedAtMs }
      this.#failure = null
      return this.#token
    } catch (error) {
      const retries = failure === null ? 0 : failure.retries + 1
      const retryAtMs = this.#clock.monotonic() + backoffMs(retries, ...BACKOFF_RANGE_MS)
      this.#failure = { error: error as Error, retries, retryAtMs }
      throw error
    }
  }

  /** All connections share the pending fetch, so one that never settles would block them forever. */
  #fetchWithTimeout(): Promise<IssuedToken> {
    return new Promise((resolve, reject) => {
      const timer = this.#clock.schedule(FETCH_TIMEOUT_MS, () =>
        reject(transientTokenError(`no token was issued within ${FETCH_TIMEOUT_MS} ms`)),
      )
      void this.#fetchToken()
        .then(resolve, reject)
        .finally(() => timer.cancel())
    })
  }

  #validToken(): CachedToken | null {
    const token = this.#token
    return token !== null && this.#ageMs(token) < token.lifetimeMs - EXPIRY_MARGIN_MS ? token : null
  }

  #ageMs({ requestedAtMs }: CachedToken): number {
    return this.#clock.now() - requestedAtMs
  }
}
