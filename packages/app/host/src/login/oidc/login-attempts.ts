import { createHmac, randomBytes } from 'node:crypto'
import type { Clock } from '@ottla/base'
import { matchesSecret } from '../listed-users.ts'

export const LOGIN_TIMEOUT_MS: number = 10 * 60_000
/** Keeps the cookie, and the headers of the redirect, below the 4 KiB that browsers and proxies allow. */
const MAX_PAGE_LENGTH = 2000
const PLACEHOLDER_ORIGIN = 'https://console.invalid'

export interface LoginAttempt {
  readonly cookie: string
  readonly state: string
  readonly nonce: string
  readonly codeVerifier: string
  /** The page to return to, without the cluster prefix. */
  readonly page: string
  /** The session that the login replaces. Its Strict cookie is absent from the callback, which is cross-site. */
  readonly replacedSessionId: string
  /** True if the login is repeated with `prompt=consent`, because it yielded no refresh token. */
  readonly isConsentRetry: boolean
}

/**
 * A login in progress exists only as a cookie, so anonymous requests can neither use memory nor evict other logins.
 * Its state, nonce and PKCE verifier are HMACs of that cookie. A matching state therefore proves that this instance
 * issued the cookie, and that the callback belongs to this browser.
 */
export class LoginAttempts {
  readonly #key = randomBytes(32)
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** `next` is untrusted. Anything but a page of the console becomes the overview. */
  start(next: string, replacedSessionId = '', isConsentRetry = false): LoginAttempt {
    const expiresAtMs = Math.floor(this.#clock.now() + LOGIN_TIMEOUT_MS)
    const page = Buffer.from(sanitizeRedirect(next)).toString('base64url')
    const random = randomBytes(32).toString('base64url')
    return this.#derive([expiresAtMs, page, replacedSessionId, isConsentRetry ? 'consent' : '', random].join('.'))
  }

  /** Returns null if the state does not belong to the cookie, or the login has timed out. */
  resume(cookie: string, state: string): LoginAttempt | null {
    const attempt = this.#derive(cookie)
    const expiresAtMs = Number(cookie.split('.')[0])
    return matchesSecret(state, attempt.state) && this.#clock.now() < expiresAtMs ? attempt : null
  }

  #derive(cookie: string): LoginAttempt {
    const hmac = (purpose: string): string =>
      createHmac('sha256', this.#key).update(`${purpose} ${cookie}`).digest('base64url')
    const [, page = '', replacedSessionId = '', retry] = cookie.split('.')
    return {
      cookie,
      state: hmac('state'),
      nonce: hmac('nonce'),
      codeVerifier: hmac('verifier'),
      page: Buffer.from(page, 'base64url').toString(),
      replacedSessionId,
      isConsentRetry: retry === 'consent',
    }
  }
}

function sanitizeRedirect(next: string): string {
  const url = URL.parse(next, PLACEHOLDER_ORIGIN)
  if (url === null || !url.href.startsWith(`${PLACEHOLDER_ORIGIN}/`)) return '/'
  // A link must not make the new session call the API. The router decodes escapes, and no page starts with one.
  if (!/^\/(?!api\b|clusters\b)(?:[a-z-]+(?:\/|$)|$)/.test(url.pathname)) return '/'
  const candidates = [url.pathname + url.search + url.hash, url.pathname]
  return candidates.find((page) => page.length <= MAX_PAGE_LENGTH) ?? '/'
}
