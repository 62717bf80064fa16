/** Ciphers that are wire-compatible with Google Tink, which Confluent's clients use. */
import { aessiv } from '@noble/ciphers/aes.js'
import { SchemaError } from '../format.ts'
import { createCipheriv, createDecipheriv, createHash, randomBytes } from './environment.ts'

export const ALGORITHMS = ['AES256_GCM', 'AES128_GCM', 'AES256_SIV'] as const
export type Algorithm = (typeof ALGORITHMS)[number]

const KEY_LENGTHS: Readonly<Record<Algorithm, number>> = { AES128_GCM: 16, AES256_GCM: 32, AES256_SIV: 64 }
const NONCE_BYTES = 12
const TAG_BYTES = 16
const SIV_KEY_BYTES = KEY_LENGTHS.AES256_SIV
const EMPTY = new Uint8Array()

const gcmCipherName = (key: Buffer): 'aes-128-gcm' | 'aes-256-gcm' =>
  key.length === 16 ? 'aes-128-gcm' : 'aes-256-gcm'

/** The bytes that `encrypt` adds. */
export const overheadOf = (algorithm: Algorithm): number =>
  algorithm === 'AES256_SIV' ? TAG_BYTES : NONCE_BYTES + TAG_BYTES

/** The key length determines the algorithm. */
export function encrypt(key: Buffer, plain: Uint8Array): Buffer {
  // One empty piece of associated data is not the same as none.
  if (key.length === SIV_KEY_BYTES) return Buffer.from(aessiv(key, EMPTY).encrypt(plain))
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(gcmCipherName(key), key, nonce)
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()])
}

/** null if the key is wrong or the bytes were changed. */
export function decrypt(key: Buffer, sealed: Buffer): Buffer | null {
  try {
    if (key.length === SIV_KEY_BYTES) return Buffer.from(aessiv(key, EMPTY).decrypt(sealed))
    if (sealed.length < NONCE_BYTES + TAG_BYTES) return null
    const cipher = createDecipheriv(gcmCipherName(key), key, sealed.subarray(0, NONCE_BYTES)).setAuthTag(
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

/** The tag and length of field 2047 in Tink's key message. Other clients skip it as an unknown Protobuf field. */
const BINDING_PREFIX = Buffer.of(0xfa, 0x7f, 32)

const bindingOf = (subject: string): Buffer =>
  Buffer.concat([BINDING_PREFIX, createHash('sha256').update(subject).digest()])

/** A new data key, in the form that a KMS wraps. Its subject is sealed with it, so it cannot be changed or removed. */
export function newKeyMaterial(algorithm: Algorithm, subject: string): Buffer {
  return Buffer.concat([keyPrefix(algorithm), randomBytes(KEY_LENGTHS[algorithm]), bindingOf(subject)])
}

/** Keys from other clients name no subject. For those, the registry refuses copies. */
export function extractKey(material: Buffer, algorithm: Algorithm, subject: string): Buffer {
  const end = 2 + KEY_LENGTHS[algorithm]
  if (material.length >= end && material.subarray(0, 2).equals(keyPrefix(algorithm))) {
    if (material.length === end || material.subarray(end).equals(bindingOf(subject))) return material.subarray(2, end)
    throw new SchemaError('ENCRYPTION_FAILED', `the data key of ${subject} was created for another subject`)
  }
  throw new SchemaError('ENCRYPTION_FAILED', `the data key is not valid for ${algorithm}`)
}
