/** Authentication without Hono and valibot, so that a starting broker can load it. */
export { Authenticator, tooManyLogins } from './authenticator.ts'
export {
  type Credentials,
  credentialsKey,
  LOGIN_LEASE_MS,
  LOGIN_RENEWAL_INTERVAL_MS,
  loginNameOf,
  parseAuthorization,
  principalOf,
  type User,
  type Verify,
} from './credentials.ts'
export { isCrossSite } from './sender.ts'
