/** Verifies signed tokens (JWT) with the keys of the server that issues them (JWKS). */
import { readFile } from 'node:fs/promises'
import type { Clock, Logger } from '@ottla/base'
import { hidePasswords, sleep } from '@ottla/base'
import type { TokenCheck } from '@ottla/dispatch'
import { libraryFetch } from '@ottla/http-client'
import { ConfigError } from '@ottla/metadata'
import type * as Jose from 'jose'
import type { TokenRules } from '../node-options.ts'

const MAX_KEY_SET_BYTES = 1024 * 1024
const REFRESH_BACKOFF_MS = 30_000
/** A provider that starts together with the node may need a moment. */
const LOAD_BACKOFFS_MS = [250, 750, 2000]

export interface SignedTokenCheck {
  readonly check: TokenCheck
  /** Rejects with a ConfigError if the keys are unavailable. */
  readonly loadKeys: () => Promise<void>
}

export function createSignedTokenCheck(rules: TokenRules, clock: Clock, logger: Logger): SignedTokenCheck {
  const { issuer, audience, userClaim } = rules
  // Most nodes never need this package.
  const loading = import('jose').then((jose) => ({
    verify: jose.jwtVerify,
    keys: rules.keysUrl.protocol === 'file:' ? fileKeySet(rules, jose) : remoteKeySet(rules, jose, clock, logger),
  }))
  const loadKeys = async (): Promise<void> => {
    const { keys } = await loading
    for (let attempt = 0; ; attempt++) {
      try {
        await keys.load()
        return
      } catch (error) {
        const backoffMs = LOAD_BACKOFFS_MS[attempt]
        if (backoffMs === undefined) throw unavailableKeysError(rules.keysUrl, error as Error)
        await sleep(clock, backoffMs)
      }
    }
  }
  const check: TokenCheck = async (token) => {
    const { verify, keys } = await loading
    try {
      const { payload } = await verify(token, keys.resolve, {
        ...(issuer === null ? {} : { issuer }),
        ...(audience.length === 0 ? {} : { audience: [...audience] }),
        clockTolerance: rules.clockSkewSeconds,
        currentDate: new Date(clock.now()),
        requiredClaims: ['exp', 'iat', userClaim],
      })
      const user = payload[userClaim]
      if (typeof user === 'string' && user.trim() !== '') return { user, expiresAtMs: payload.exp! * 1000 }
      logger.log('warn', 'rejected an OAuth token', { why: `its ${userClaim} claim contains no principal name` })
    } catch (error) {
      logger.log('warn', 'rejected an OAuth token', {
        why: hidePasswords((error as Error).message),
        keys: hidePasswords(rules.keysUrl.href),
      })
    }
    return null
  }
  return { check, loadKeys }
}

function unavailableKeysError({ href }: URL, { message }: Error): ConfigError {
  return new ConfigError(
    `cannot load the keys of sasl.oauthbearer.jwks.endpoint.url=${hidePasswords(href)} (${hidePasswords(message)}), so no OAuth client could authenticate: check the URL, and set NODE_EXTRA_CA_CERTS for a private CA or NODE_USE_ENV_PROXY=1 and HTTPS_PROXY for a proxy, because Java's truststores and system properties do not apply`,
  )
}

interface KeySet {
  readonly load: () => Promise<unknown>
  readonly resolve: Jose.JWTVerifyGetKey
}

/** The file is read for each login, so new keys apply immediately. */
function fileKeySet({ keysUrl }: TokenRules, jose: typeof Jose): KeySet {
  const load = async () => jose.createLocalJWKSet(JSON.parse(await readFile(keysUrl, 'utf8')) as Jose.JSONWebKeySet)
  return { load, resolve: async (header, token) => await (await load())(header, token) }
}

/** The keys never expire, because an outage of the provider must not invalidate the tokens that it has issued. */
function remoteKeySet({ keysUrl, keysRefreshMs }: TokenRules, jose: typeof Jose, clock: Clock, logger: Logger): KeySet {
  const keys = jose.createRemoteJWKSet(keysUrl, {
    cacheMaxAge: Infinity,
    [jose.customFetch]: (url, init) => libraryFetch(url, init, MAX_KEY_SET_BYTES),
  })
  let nextRefreshMs = -Infinity
  const load = async (): Promise<void> => {
    nextRefreshMs = clock.monotonic() + Math.min(keysRefreshMs, REFRESH_BACKOFF_MS)
    await keys.reload()
    nextRefreshMs = clock.monotonic() + keysRefreshMs
  }
  let refreshing = Promise.resolve()
  const resolve: Jose.JWTVerifyGetKey = async (header, token) => {
    if (clock.monotonic() >= nextRefreshMs) {
      refreshing = load().catch((error: Error) => {
        const fields = { why: hidePasswords(error.message), keys: hidePasswords(keysUrl.href) }
        logger.log('warn', 'failed to refresh the OAuth verification keys; using the previous ones', fields)
      })
    }
    await refreshing
    return await keys(header, token)
  }
  return { load, resolve }
}
