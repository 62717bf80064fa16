/** Authentication without Hono and valibot, so that a starting broker can load it. */
export { Authenticator } from './authenticator.ts'
export {
  type Credentials,
  credentialsKey,
  parseAuthorization,
  principalOf,
  type User,
  type Verify,
} from './credentials.ts'
export { isCrossSite } from './sender.ts'
