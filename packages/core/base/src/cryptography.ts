/** The algorithms that SCRAM and signed tokens need. The host provides them. */
export interface Cryptography {
  hash(algorithm: HashAlgorithm, bytes: Uint8Array): Buffer
  hmac(algorithm: HashAlgorithm, key: Uint8Array, bytes: Uint8Array): Buffer
  /**
   * Derives a key with the length of the hash, with PBKDF2 and HMAC. It is slow, so that it is hard to guess passwords.
   */
  pbkdf2(algorithm: HashAlgorithm, password: Uint8Array, salt: Uint8Array, iterations: number): Promise<Buffer>
}

export type HashAlgorithm = 'sha256' | 'sha512'
