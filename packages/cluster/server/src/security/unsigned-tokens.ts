import type { Clock, OauthBearerOptions } from '@ottla/base'
import type { TokenCheck } from '@ottla/dispatch'
import { ConfigError } from '@ottla/metadata'

const LIFETIME_OPTION = 'unsecuredLoginLifetimeSeconds'
const DEFAULT_LIFETIME_SECONDS = 3600
/** Kafka reserves `iat` and `exp`. */
const CLAIM_OPTION = /^unsecuredLoginStringClaim_(?!iat$|exp$)(.+)$/

/** Issues tokens without a signature from the JAAS options in the config `key` (KIP-255). Throws ConfigError. */
export function createUnsignedLogin(
  clock: Clock,
  options: ReadonlyMap<string, string>,
  key: string,
): OauthBearerOptions {
  const claims: Record<string, string> = {}
  for (const [name, value] of options) {
    const claim = CLAIM_OPTION.exec(name)?.[1]
    if (claim !== undefined) {
      claims[claim] = value
    } else if (name !== LIFETIME_OPTION && /^(unsecuredLogin|extension_|client)/.test(name)) {
      throw new ConfigError(`${key} has the option ${name}, which is not supported for unsigned tokens: remove it`)
    }
  }
  const lifetimeSeconds = Number(options.get(LIFETIME_OPTION) ?? DEFAULT_LIFETIME_SECONDS)
  if (!Number.isSafeInteger(lifetimeSeconds) || lifetimeSeconds <= 0) {
    throw new ConfigError(`${key}: ${LIFETIME_OPTION} must be a positive integer`)
  }
  const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url')
  return {
    mechanism: 'oauthbearer',
    token: () => {
      // The optional `iat` is omitted, because a peer whose clock lags would reject every fresh token.
      const exp = Math.ceil(clock.now() / 1000) + lifetimeSeconds
      return { value: `${encode({ alg: 'none' })}.${encode({ ...claims, exp })}.` }
    },
  }
}

/** Accepts tokens without a signature, as Apache Kafka does for tests. */
export function createUnsignedTokenCheck(clock: Clock): TokenCheck {
  return (token) => {
    const claims = claimsOf(token)
    const { sub, exp, iat } = claims ?? {}
    const nowMs = clock.now()
    const isValid =
      typeof sub === 'string' &&
      sub !== '' &&
      typeof exp === 'number' &&
      exp * 1000 > nowMs &&
      (iat === undefined || (typeof iat === 'number' && iat * 1000 <= nowMs && iat < exp))
    return Promise.resolve(isValid ? { user: sub, expiresAtMs: exp * 1000 } : null)
  }
}

function claimsOf(token: string): Readonly<Record<string, unknown>> | null {
  const [header, claims, signature] = token.split('.')
  if (signature !== '') return null
  const parse = (part: string | undefined): Record<string, unknown> | null => {
    try {
      const value: unknown = JSON.parse(Buffer.from(part ?? '', 'base64url').toString())
      return typeof value === 'object' ? (value as Record<string, unknown> | null) : null
    } catch {
      // The token is malformed.
      return null
    }
  }
  return parse(header)?.['alg'] === 'none' ? parse(claims) : null
}
