import { createHash } from 'node:crypto'
import { HttpError } from '../http-error.ts'

/** A user name and password, or an OAuth bearer token. */
export type Credentials = { readonly name: string; readonly password: string } | { readonly bearer: string }

export interface User {
  /** For example `User:alice`. Empty for an anonymous user. */
  readonly principal: string
}

/** Resolves to null if the credentials are wrong, and rejects if they cannot be checked. */
export type Verify<U> = (credentials: Credentials, address: string) => Promise<U | null>

/** Parses Basic (RFC 7617) and Bearer (RFC 6750). Returns null without a header. Throws HttpError 401. */
export function parseAuthorization(header: string | undefined): Credentials | null {
  if (header === undefined) return null
  const [, scheme = '', value = ''] = /^(\w+) +(\S+)$/.exec(header) ?? []
  if (scheme.toLowerCase() === 'bearer') return { bearer: value }
  const text = scheme.toLowerCase() === 'basic' ? Buffer.from(value, 'base64').toString() : ''
  const colon = text.indexOf(':')
  // NUL separates the fields of a SASL/PLAIN message.
  if (colon > 0 && !text.includes('\0')) return { name: text.slice(0, colon), password: text.slice(colon + 1) }
  const message = 'Authorization must be Basic with a name and a password, or Bearer with a token'
  throw new HttpError(401, message, 'LOGIN_REQUIRED')
}

/** A broker does not reveal whom a bearer token belongs to, so each token counts as a principal of its own. */
export function principalOf(credentials: Credentials): string {
  return 'name' in credentials ? `User:${credentials.name}` : `Bearer:${sha256(credentials.bearer)}`
}

/** A map key. It is a hash, so that the duration of a lookup reveals nothing about stored passwords. */
export function credentialsKey(credentials: Credentials | null): string {
  return credentials === null ? '' : sha256(JSON.stringify(credentials))
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('base64url')
}
