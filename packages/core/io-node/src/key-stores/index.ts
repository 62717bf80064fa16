/** Reads key stores and trust stores in PEM, JKS and PKCS12 format. The content determines the format, as in Java. */
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { derivationProblem } from './derivation-cost.ts'
import { isJks, readJks } from './jks.ts'
import { pemBlocks } from './pem.ts'
import { readPkcs12 } from './pkcs12.ts'

export { loadUntrustedKey, loadUntrustedKeySync } from './untrusted-key.ts'
export { pemBlocks, readPkcs12 }

const DER_SEQUENCE = 0x30

/** Returns the private key and its certificate chain, or the problem as a phrase to follow the file's name. */
export function parseKeyStore(
  bytes: Buffer,
  storePassword: string | undefined,
  keyPassword: string | undefined,
): SecureContextOptions | string {
  const password = storePassword ?? ''
  if (bytes[0] === DER_SEQUENCE) return { pfx: bytes, passphrase: password }
  if (isJks(bytes)) {
    const contents = readJks(bytes, password, keyPassword ?? password)
    if (contents === null) return 'cannot be decrypted: check ssl.keystore.password and ssl.key.password'
    if (contents.identity === null) return 'has no private key'
    return { cert: contents.identity.certificates, key: contents.identity.key }
  }
  const text = bytes.toString('latin1')
  const cert = pemBlocks(text, /CERTIFICATE/)
  const key = pemBlocks(text, /PRIVATE KEY/)
  if (cert === '' || key === '') return 'must contain a private key and a certificate in PEM format'
  return { cert, key, ...(keyPassword !== undefined && { passphrase: keyPassword }) }
}

/** Returns the trusted certificates as PEM, or null if there are none or the password is wrong. */
export function parseTrustStore(bytes: Buffer, password: string | undefined): string | null {
  if (isJks(bytes)) return readJks(bytes, password ?? null, password ?? '')?.trusted || null
  if (bytes[0] === DER_SEQUENCE) return readPkcs12(bytes, password ?? '')?.certificates.join('') || null
  return pemBlocks(bytes.toString('latin1'), /CERTIFICATE/) || null
}

/** The reason for rejecting the key material, or null if it is usable. */
export function keyMaterialProblem(options: SecureContextOptions): string | null {
  const problem = derivationProblem(options)
  if (problem !== null) return problem
  try {
    createSecureContext(options)
    return null
  } catch (error) {
    return (error as Error).message
  }
}
