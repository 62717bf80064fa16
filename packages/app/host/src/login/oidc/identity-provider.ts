/** All requests to the OpenID provider. Only this file imports openid-client, and the first login loads it. */
import { type Clock, isSecureUrl, type Logger } from '@ottla/base'
import { type Claims, type Grant, tokenExpiryMs } from '@ottla/http/auth'
import { libraryFetch } from '@ottla/http-client'
import type { OidcSettings } from '@ottla/server'
import * as oidc from 'openid-client'
import { readClientSecret } from './client-secret.ts'
import type { LoginAttempt } from './login-attempts.ts'
import { RefreshingGrant, type TokenIssuer, type Tokens } from './refreshing-grant.ts'

const REQUEST_TIMEOUT_SECONDS = 10
const MAX_RESPONSE_BYTES = 256 * 1024
/** Anyone can start a login, so a failed discovery is cached too. */
const DISCOVERY_RETRY_MS = 2000
/** For an opaque token without `expires_in`. */
const DEFAULT_LIFETIME_MS = 5 * 60_000
const MAX_REASON_LENGTH = 400
const OFFLINE_SCOPE = 'offline_access'

type TokenResponse = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers

export class IdentityProvider implements TokenIssuer {
  readonly #settings: OidcSettings
  readonly #redirectUri: string
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #resource: Readonly<Record<string, string>>
  #discovery: Promise<oidc.Configuration> | null = null
  #rediscoverAtMs = Infinity
  /**
   * OpenID Connect Core 11 lets a provider ignore `offline_access` without `prompt=consent`. Others would then demand
   * consent, or an administrator's approval, at every login. So the prompt is sent only where it has proven necessary.
   */
  #requiresConsent = false

  constructor(settings: OidcSettings, redirectUri: string, clock: Clock, logger: Logger) {
    this.#settings = settings
    this.#redirectUri = redirectUri
    this.#clock = clock
    this.#logger = logger
    this.#resource = settings.resource === null ? {} : { resource: settings.resource }
  }

  /** Resolves to null, after logging the reason, if the provider is unavailable. */
  async authorizationUrl(attempt: LoginAttempt, forcesLogin: boolean): Promise<URL | null> {
    const { state, nonce, codeVerifier, isConsentRetry } = attempt
    const { audience } = this.#settings
    const prompts = [...(forcesLogin ? ['login'] : []), ...(isConsentRetry || this.#requiresConsent ? ['consent'] : [])]
    try {
      const configuration = await this.#configuration()
      return oidc.buildAuthorizationUrl(configuration, {
        redirect_uri: this.#redirectUri,
        scope: this.#scopes(configuration).join(' '),
        state,
        nonce,
        code_challenge: await oidc.calculatePKCECodeChallenge(codeVerifier),
        code_challenge_method: 'S256',
        ...this.#resource,
        ...(audience !== null && { audience }),
        ...(prompts.length > 0 && { prompt: prompts.join(' ') }),
      })
    } catch (error) {
      this.#warn('cannot discover the identity provider', error)
      return null
    }
  }

  /**
   * Redeems the code in the callback's query string. Resolves to `needs-consent` if the login should be repeated to
   * obtain a refresh token. Resolves to null, after logging the reason, if it fails.
   */
  async redeem(search: string, attempt: LoginAttempt): Promise<Grant | 'needs-consent' | null> {
    const { state, nonce, codeVerifier, isConsentRetry } = attempt
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: codeVerifier }
    let refreshToken: string | undefined
    try {
      const url = new URL(this.#redirectUri + search)
      const configuration = await this.#configuration()
      const response = await oidc.authorizationCodeGrant(configuration, url, checks, this.#resource)
      refreshToken = response.refresh_token
      if (refreshToken !== undefined) {
        this.#requiresConsent ||= isConsentRetry
      } else if (!isConsentRetry && this.#scopes(configuration).includes(OFFLINE_SCOPE)) {
        return 'needs-consent'
      } else {
        const advice = 'allow the refresh token grant and the scope offline_access for this client'
        this.#logger.log('warn', 'single sign-on: the session will end with its first access token', { advice })
      }
      const idClaims = response.claims()!
      const tokens = await this.#tokensOf(response, idClaims.sub)
      return new RefreshingGrant({ ...idClaims, ...tokens.userInfo, sub: idClaims.sub }, tokens, this, this.#clock)
    } catch (error) {
      this.#warn('a login failed', error)
      if (refreshToken !== undefined) await this.revoke(refreshToken)
      return null
    }
  }

  async refresh(refreshToken: string, subject: string): Promise<Tokens | 'ended' | 'unavailable'> {
    try {
      const response = await oidc.refreshTokenGrant(await this.#configuration(), refreshToken, this.#resource)
      // OpenID Connect Core 12.2 leaves this check to the application.
      return (response.claims()?.sub ?? subject) === subject ? await this.#tokensOf(response, subject) : 'ended'
    } catch (error) {
      this.#warn('cannot refresh an access token', error)
      return error instanceof oidc.ResponseBodyError && error.error === 'invalid_grant' ? 'ended' : 'unavailable'
    }
  }

  async revoke(refreshToken: string): Promise<void> {
    try {
      const configuration = await this.#configuration()
      if (configuration.serverMetadata().revocation_endpoint === undefined) return
      await oidc.tokenRevocation(configuration, refreshToken, { token_type_hint: 'refresh_token' })
    } catch (error) {
      this.#warn('cannot revoke a refresh token', error)
    }
  }

  #scopes(configuration: oidc.Configuration): string[] {
    const { scope, requestsOfflineAccess } = this.#settings
    const isSupported = configuration.serverMetadata().scopes_supported?.includes(OFFLINE_SCOPE) === true
    return [...new Set([...scope.split(' '), ...(requestsOfflineAccess && isSupported ? [OFFLINE_SCOPE] : [])])]
  }

  async #tokensOf(response: TokenResponse, subject: string): Promise<Tokens> {
    const { access_token: accessToken, refresh_token: refreshToken, expires_in: seconds = Infinity } = response
    const lifetimeMs = Math.min(seconds * 1000, tokenExpiryMs(accessToken) - this.#clock.now())
    if (lifetimeMs <= 0) {
      throw new Error("the newly issued access token has already expired: check this machine's clock")
    }
    return {
      accessToken,
      refreshToken,
      lifetimeMs: lifetimeMs === Infinity ? DEFAULT_LIFETIME_MS : lifetimeMs,
      idClaims: response.claims(),
      userInfo: await this.#userInfo(accessToken, subject),
    }
  }

  /** Some providers report names and groups only here. Others reject a token for another audience, which is fine. */
  async #userInfo(accessToken: string, subject: string): Promise<Claims | undefined> {
    const configuration = await this.#configuration()
    if (configuration.serverMetadata().userinfo_endpoint === undefined) return undefined
    return await oidc.fetchUserInfo(configuration, accessToken, subject).catch(() => undefined)
  }

  #configuration(): Promise<oidc.Configuration> {
    if (this.#discovery !== null && this.#clock.monotonic() < this.#rediscoverAtMs) return this.#discovery
    const issuer = new URL(this.#settings.issuer)
    this.#rediscoverAtMs = Infinity
    this.#discovery = oidc.discovery(issuer, this.#settings.clientId, undefined, clientAuthentication(this.#settings), {
      timeout: REQUEST_TIMEOUT_SECONDS,
      [oidc.customFetch]: boundedFetch,
      // The settings and `boundedFetch` restrict HTTP to loopback hosts.
      execute: issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : [],
    })
    this.#discovery.catch(() => (this.#rediscoverAtMs = this.#clock.monotonic() + DISCOVERY_RETRY_MS))
    return this.#discovery
  }

  #warn(message: string, error: unknown): void {
    this.#logger.log('warn', `single sign-on: ${message}`, { issuer: this.#settings.issuer, reason: reasonOf(error) })
  }
}

/** Reads the secret for each request, so that it can be rotated without a restart. */
function clientAuthentication(settings: OidcSettings): oidc.ClientAuth {
  return (server, ...request) => {
    const secret = readClientSecret(settings)
    if (secret === null) return oidc.None()(server, ...request)
    // Providers disagree on how Basic credentials are escaped, so the request body is the safer choice.
    const acceptsPost = server.token_endpoint_auth_methods_supported?.includes('client_secret_post') === true
    return (acceptsPost ? oidc.ClientSecretPost(secret) : oidc.ClientSecretBasic(secret))(server, ...request)
  }
}

const boundedFetch: oidc.CustomFetch = async (url, options) => {
  if (!isSecureUrl(new URL(url))) throw new Error(`the endpoint ${url} does not use TLS`)
  return await libraryFetch(url, options as RequestInit, MAX_RESPONSE_BYTES)
}

/** Takes only the messages, because the library attaches whole responses, with their tokens, to its errors. */
function reasonOf(error: unknown): string {
  const parts: string[] = []
  // A JSON syntax error quotes its input.
  for (let cause = error; cause instanceof Error && !(cause instanceof SyntaxError); cause = cause.cause) {
    parts.push(cause.message)
  }
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    parts.push(error.error, error.error_description ?? 'no description')
  }
  return parts
    .join(': ')
    .slice(0, MAX_REASON_LENGTH)
    .replace(/[^ -~]/g, ' ')
}
