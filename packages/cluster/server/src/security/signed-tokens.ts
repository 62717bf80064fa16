/** Verifies signed tokens (JWT) with the keys of the server that issues them (JWKS). */
import { readFile } from 'node:fs/promises'
import type { Clock, Logger } from '@ottla/base'
import { hidePasswords } from '@ottla/base'
import type { TokenCheck } from '@ottla/dispatch'
import { libraryFetch } from '@ottla/http-client'
import type * as Jose from 'jose'
import type { TokenRules } from '../node-options.ts'

const MAX_KEY_SET_BYTES = 1024 * 1024

export function createSignedTokenCheck(rules: TokenRules, clock: Clock, logger: Logger): TokenCheck {
  const { issuer, audience, userClaim } = rules
  // Most nodes never need this package.
  const loading = import('jose').then((jose) => ({ verify: jose.jwtVerify, keys: createKeyResolver(rules, jose) }))
  return async (token) => {
    const { verify, keys } = await loading
    try {
      const { payload } = await verify(token, keys, {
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
}

function createKeyResolver({ keysUrl, keysRefreshMs }: TokenRules, jose: typeof Jose): Jose.JWTVerifyGetKey {
  if (keysUrl.protocol !== 'file:') {
    return jose.createRemoteJWKSet(keysUrl, {
      cacheMaxAge: keysRefreshMs,
      [jose.customFetch]: (url, init) => libraryFetch(url, init, MAX_KEY_SET_BYTES),
    })
  }
  // The file is read for each login, so new keys apply immediately.
  return async (header, token) =>
    await jose.createLocalJWKSet(JSON.parse(await readFile(keysUrl, 'utf8')) as Jose.JSONWebKeySet)(header, token)
}
