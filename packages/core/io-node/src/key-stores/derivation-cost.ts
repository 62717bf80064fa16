/**
 * Encrypted keys name their own key derivation cost, and OpenSSL derives on the calling thread. Without a limit, a key
 * of 150 bytes blocks the process for many minutes.
 */
import type { SecureContextOptions } from 'node:tls'
import { type DerValue, derValues } from './der-values.ts'

/** Enough for the three derivations of a PKCS12 file at the 600,000 iterations that OWASP recommends. */
export const MAX_ITERATIONS = 2_000_000
const MAX_DEPTH = 24
const INTEGER = 0x02
const OCTET_STRING = 0x04
const NULL = 0x05
const OBJECT_ID = 0x06
const SEQUENCE = 0x30
const EXPLICIT = 0xa0

/** Rejects an excessive count without any work. A crafted key can hide its cost: see `loadUntrustedKey`. */
export function derivationProblem({ key, pfx }: SecureContextOptions): string | null {
  const iterations =
    (typeof key === 'string' ? pemIterations(key) : 0) + (Buffer.isBuffer(pfx) ? pkcs12Iterations(pfx) : 0)
  if (iterations <= MAX_ITERATIONS) return null
  return `the key is malformed, or needs more than ${MAX_ITERATIONS} iterations to decrypt`
}

/** The total for the private keys in a PEM text, except those with legacy headers. Infinity if one is not valid DER. */
function pemIterations(text: string): number {
  let total = 0
  for (const [, body] of text.matchAll(/PRIVATE KEY-----([^-]*)-----END/g)) {
    try {
      const values = derValues(Buffer.from(body!, 'base64'))
      if (values.length !== 1 || values[0]!.tag !== SEQUENCE) return Infinity
      // An encrypted key begins with its algorithm, and a plain one with its version.
      const header = derValues(values[0]!.content).slice(0, 1)
      total += header.every((value) => hasStandardTags(value)) ? iterationsIn(header) : Infinity
    } catch {
      return Infinity
    }
  }
  return total
}

/** A lower bound: parameters that are themselves encrypted, or in a BER-only encoding, are not counted. */
function pkcs12Iterations(bytes: Buffer): number {
  return iterationsIn(valuesOrNone(bytes))
}

/** OpenSSL also accepts BER's alternative encodings, which would hide a count from `iterationsIn`. */
function hasStandardTags({ tag, content }: DerValue, depth = 0): boolean {
  if (tag !== SEQUENCE) return [INTEGER, OCTET_STRING, NULL, OBJECT_ID].includes(tag)
  return depth < MAX_DEPTH && derValues(content).every((value) => hasStandardTags(value, depth + 1))
}

/** In every scheme, the cost follows the salt: an iteration count, or scrypt's N, r and p (RFC 7914). */
function iterationsIn(values: readonly DerValue[], depth = 0): number {
  if (depth > MAX_DEPTH) return 0
  let total = 0
  for (const [index, { tag, content }] of values.entries()) {
    if (tag === OCTET_STRING && values[index + 1]?.tag === INTEGER) {
      const integers = values.slice(index + 1, index + 4).filter((value) => value.tag === INTEGER)
      const [count, r, p] = integers.map((value) => Number.parseInt(value.content.toString('hex'), 16) || 1)
      total += p === undefined ? count! : count! * r! * p
    } else if ([SEQUENCE, EXPLICIT, OCTET_STRING].includes(tag)) {
      total += iterationsIn(valuesOrNone(content), depth + 1)
    }
  }
  return total
}

/** An octet string holds either nested DER or opaque bytes. */
function valuesOrNone(bytes: Buffer): DerValue[] {
  try {
    return derValues(bytes)
  } catch {
    return []
  }
}
