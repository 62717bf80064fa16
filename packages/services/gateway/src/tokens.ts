/**
 * A token lets its holder act as the caller who has made it, but only for some topics and keys, and not for long. It
 * contains that caller's credentials, encrypted and authenticated with AES-256-GCM. So no gateway stores tokens, and
 * the broker still decides.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { LruCache, TokenBucket } from '@ottla/base'
import type { Credentials } from './callers.ts'
import { GatewayError } from './errors.ts'

export const TOKEN_PREFIX = 'ottla_'
/** It must fit into a URL, beside a cursor. */
const MAX_TOKEN_LENGTH = 4000
const [NONCE_BYTES, TAG_BYTES] = [12, 16]

/** With idempotency keys, a token may leave so many producers in partitions at once, and one more each second. */
const PRODUCERS_AT_ONCE = 500
const PRODUCER_MS = 1000
const MAX_COUNTED_TOKENS = 100_000

export interface Grant {
  /** Its own for each token. The text of a token is not, because base64 can be written in many ways. */
  readonly id: string
  readonly credentials: Credentials | null
  /** The names of topics. */
  readonly read: readonly string[]
  readonly write: readonly string[]
  /** Each key as JSON. null: all. */
  readonly keys: readonly string[] | null
  /** In ms since 1970. */
  readonly expiresAt: number
}

export class Tokens {
  readonly #key: Buffer

  constructor(secret: string | null) {
    this.#key = secret === null ? randomBytes(32) : Buffer.from(hkdfSync('sha256', secret, '', 'ottla token 1', 32))
  }

  /** Throws GatewayError 400 if the token would be too long. */
  seal(grant: Omit<Grant, 'id'>): string {
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv('aes-256-gcm', this.#key, nonce)
    const text = JSON.stringify(grant)
    // The length must not show that of the password.
    const padded = text.padEnd(Math.ceil(text.length / 128) * 128)
    const sealed = Buffer.concat([nonce, cipher.update(padded), cipher.final(), cipher.getAuthTag()])
    const token = TOKEN_PREFIX + sealed.toString('base64url')
    if (token.length <= MAX_TOKEN_LENGTH) return token
    throw new GatewayError(400, `The token would have more than ${MAX_TOKEN_LENGTH} characters. Name fewer keys`)
  }

  /** Throws GatewayError 401. */
  open(token: string, nowMs: number): Grant {
    let grant: Grant
    try {
      const sealed = Buffer.from(token.slice(TOKEN_PREFIX.length), 'base64url')
      const nonce = sealed.subarray(0, NONCE_BYTES)
      const decipher = createDecipheriv('aes-256-gcm', this.#key, nonce, { authTagLength: TAG_BYTES })
      decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
      const plain = Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
      grant = { ...(JSON.parse(plain.toString()) as Grant), id: nonce.toString('base64url') }
    } catch {
      throw new GatewayError(40_101, 'The token is not valid. All gateways need the same OTTLA_GATEWAY_SECRET')
    }
    if (nowMs >= grant.expiresAt) throw expired()
    return grant
  }
}

/** A broker keeps each producer for a day. So a page must not make any number of them. */
export class TokenProducers {
  /** By token id. */
  readonly #buckets = new LruCache<string, TokenBucket>({ maxSize: MAX_COUNTED_TOKENS })

  /** Throws GatewayError 429, or 413 for a count that is never allowed. */
  take({ id }: Grant, count: number, nowMs: number): void {
    const limit = { perSecond: 1000 / PRODUCER_MS, burst: PRODUCERS_AT_ONCE }
    const bucket = this.#buckets.getOrCompute(id, () => new TokenBucket(limit))
    if (bucket.available(nowMs) < count) {
      const message = 'This token has used too many idempotency keys. Wait, and write to fewer partitions at once'
      throw new GatewayError(count > PRODUCERS_AT_ONCE ? 413 : 429, message)
    }
    bucket.take(count, nowMs)
  }
}

export function expired(): GatewayError {
  return new GatewayError(40_102, 'The token has expired. Get a new one')
}

/** Throws GatewayError 403. Without a grant, only the broker decides. */
export function checkGrant(grant: Grant | null, right: 'read' | 'write', topic: string): void {
  if (grant === null || grant[right].includes(topic)) return
  throw new GatewayError(40_301, `The token does not allow to ${right} the topic ${topic}`)
}

/** Returns the keys that a request is limited to, as JSON. null: all. Throws GatewayError 403. */
export function grantedKeys(grant: Grant | null, wanted: readonly string[]): ReadonlySet<string> | null {
  const allowed = grant?.keys ?? null
  if (wanted.length === 0) return allowed && new Set(allowed)
  const other = allowed === null ? undefined : wanted.find((key) => !allowed.includes(key))
  if (other === undefined) return new Set(wanted)
  throw new GatewayError(40_301, `The token does not allow the key ${other.slice(0, 100)}`)
}
