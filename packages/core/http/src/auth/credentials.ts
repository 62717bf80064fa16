import { createHash } from 'node:crypto'
import { HttpError } from '../http-error.ts'

/** A cached login expires this long after the start of its last successful verification. */
export const LOGIN_LEASE_MS = 60_000
export const LOGIN_RENEWAL_INTERVAL_MS = 30_000

/** A user name and password, or an OAuth bearer token. */
export type Credentials = { readonly name: string; readonly password: string } | { readonly bearer: string }

export type Claims = Readonly<Record<string, unknown>>

/** A user's authorization at an identity provider, which yields a succession of bearer tokens. */
export interface Grant {
  /** The claims of the verified ID token and of the UserInfo endpoint, at the time of the login. */
  readonly identity: Claims & { readonly sub: string }
  /** The same claims as of the last refresh. */
  readonly claims: Claims
  /** Resolves to an unexpired token, or to null once the grant has ended. Never rejects. */
  accessToken(): Promise<string | null>
  /** Ends the grant, also at the provider. Never rejects. */
  revoke(): Promise<void>
}

export interface User {
  /** For example `User:alice`. Empty for an anonymous user. */
  readonly principal: string
  /** The name at the identity provider. Users can often edit it, so never authorize by it. */
  readonly displayName?: string | undefined
}

/**
 * Resolves to null if the credentials are wrong, and rejects if they cannot be checked. `isRenewal` is true for the
 * credentials of an open session, which are not a guess. `grant` is the source of a single sign-on token.
 */
export type Verify<U> = (
  credentials: Credentials,
  address: string,
  isRenewal?: boolean,
  grant?: Grant,
) => Promise<U | null>

/** Parses Basic (RFC 7617) and Bearer (RFC 6750). Returns null without credentials. Throws HttpError 401. */
export function parseAuthorization(header: string | undefined): Credentials | null {
  if (header === undefined) return null
  const [, scheme = '', value = ''] = /^(\w+) +(\S+)$/.exec(header) ?? []
  if (scheme.toLowerCase() === 'bearer') return { bearer: value }
  const text = scheme.toLowerCase() === 'basic' ? Buffer.from(value, 'base64').toString() : ''
  // Some clients send an empty name and password when none are configured.
  if (text === ':') return null
  const colon = text.indexOf(':')
  // NUL separates the fields of a SASL/PLAIN message.
  if (colon > 0 && !text.includes('\0')) return { name: text.slice(0, colon), password: text.slice(colon + 1) }
  const message = 'Authorization must be Basic with a name and a password, or Bearer with a token'
  throw new HttpError(401, message, 'LOGIN_REQUIRED')
}

/**
 * Names verified credentials in quotas and audit events. All JWTs of one subject share a principal, so that more tokens
 * do not bring more quota. Never authorize by it: the broker may derive its own principal from another claim.
 */
export function principalOf(credentials: Credentials): string {
  const subject = 'bearer' in credentials ? subjectOf(credentials.bearer) : null
  return subject === null ? loginNameOf(credentials) : `Bearer:${subject}`
}

function subjectOf(token: string): string | null {
  const subject = unverifiedClaims(token)?.['sub']
  return typeof subject === 'string' && subject !== '' ? subject : null
}

/** Decodes a JWT without checking its signature. Returns null for any other token. */
export function unverifiedClaims(token: string): Claims | null {
  try {
    return { ...(JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as object) }
  } catch {
    return null
  }
}

/** The `exp` claim of a JWT in ms since the epoch, or `Infinity` if there is none. */
export function tokenExpiryMs(token: string): number {
  const seconds = unverifiedClaims(token)?.['exp']
  return typeof seconds === 'number' ? seconds * 1000 : Infinity
}

/** Trusts no claim of a bearer token, so each token has a name of its own. */
export function loginNameOf(credentials: Credentials): string {
  return 'name' in credentials ? `User:${credentials.name}` : `Bearer:${sha256(credentials.bearer)}`
}

/** A map key. It is a hash, so that the duration of a lookup reveals nothing about stored passwords. */
export function credentialsKey(credentials: Credentials | null): string {
  return credentials === null ? '' : sha256(JSON.stringify(credentials))
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('base64url')
}
