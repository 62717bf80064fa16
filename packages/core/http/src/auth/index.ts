/** Authentication without Hono and valibot, so that a starting broker can load it. */
export { Authenticator, tooManyLogins } from './authenticator.ts'
export { cookieOf, formatCookie, withCookie } from './cookies.ts'
export {
  type Claims,
  type Credentials,
  credentialsKey,
  type Grant,
  LOGIN_LEASE_MS,
  LOGIN_RENEWAL_INTERVAL_MS,
  loginNameOf,
  parseAuthorization,
  principalOf,
  tokenExpiryMs,
  type User,
  unverifiedClaims,
  type Verify,
} from './credentials.ts'
export { isCrossSite } from './sender.ts'
