/** Ciphers that are wire-compatible with Google Tink, which Confluent's clients use. */
import { aessiv } from '@noble/ciphers/aes.js'
import { SchemaError } from '../format.ts'
import { createCipheriv, createDecipheriv, randomBytes } from './environment.ts'

export const ALGORITHMS = ['AES256_GCM', 'AES128_GCM', 'AES256_SIV'] as const
export type Algorithm = (typeof ALGORITHMS)[number]

const KEY_LENGTHS: Readonly<Record<Algorithm, number>> = { AES128_GCM: 16, AES256_GCM: 32, AES256_SIV: 64 }
const NONCE_BYTES = 12
const TAG_BYTES = 16
const SIV_KEY_BYTES = KEY_LENGTHS.AES256_SIV
const EMPTY = new Uint8Array()

const gcmOf = (key: Buffer): 'aes-128-gcm' | 'aes-256-gcm' => (key.length === 16 ? 'aes-128-gcm' : 'aes-256-gcm')

/** The bytes that `encrypt` adds. */
export const overheadOf = (algorithm: Algorithm): number =>
  algorithm === 'AES256_SIV' ? TAG_BYTES : NONCE_BYTES + TAG_BYTES

/** The key length determines the algorithm. */
export function encrypt(key: Buffer, plain: Uint8Array): Buffer {
  // One empty piece of associated data is not the same as none.
  if (key.length === SIV_KEY_BYTES) return Buffer.from(aessiv(key, EMPTY).encrypt(plain))
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(gcmOf(key), key, nonce)
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()])
}

/** null if the key is wrong or the bytes were changed. */
export function decrypt(key: Buffer, sealed: Buffer): Buffer | null {
  try {
    if (key.length === SIV_KEY_BYTES) return Buffer.from(aessiv(key, EMPTY).decrypt(sealed))
    if (sealed.length < NONCE_BYTES + TAG_BYTES) return null
    const cipher = createDecipheriv(gcmOf(key), key, sealed.subarray(0, NONCE_BYTES)).setAuthTag(
      sealed.subarray(-TAG_BYTES),
    )
    return Buffer.concat([cipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()])
  } catch {
    return null
  }
}

/** The prefix of Tink's serialized key message. */
const keyPrefix = (algorithm: Algorithm): Buffer =>
  Buffer.of(algorithm === 'AES256_SIV' ? 0x12 : 0x1a, KEY_LENGTHS[algorithm])

/** A new data key, in the form that a KMS wraps. */
export function newKeyMaterial(algorithm: Algorithm): Buffer {
  return Buffer.concat([keyPrefix(algorithm), randomBytes(KEY_LENGTHS[algorithm])])
}

export function extractKey(material: Buffer, algorithm: Algorithm): Buffer {
  const key = material.subarray(2)
  if (key.length === KEY_LENGTHS[algorithm] && material.subarray(0, 2).equals(keyPrefix(algorithm))) return key
  throw new SchemaError('ENCRYPTION_FAILED', `the data key is not valid for ${algorithm}`)
}
