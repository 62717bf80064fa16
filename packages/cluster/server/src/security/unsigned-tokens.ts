import type { Clock } from '@ottla/base'
import type { TokenCheck } from '@ottla/dispatch'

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
