/** Reads JKS, the old format of Java's key stores. */
import { createHash } from 'node:crypto'
import { derContent } from './der-values.ts'

const MAGIC = 0xfe_ed_fe_ed
const PRIVATE_KEY = 1
const SHA1_BYTES = 20

export interface JksContents {
  /** The private keys and their certificates as PEM. */
  readonly identities: { readonly key: string; readonly certificates: string }[]
  /** The trusted certificates as PEM. As in Java, they include each key's own certificate, but not its issuers. */
  readonly trusted: string
}

export function isJks(bytes: Buffer): boolean {
  return bytes.length >= 4 && bytes.readUInt32BE(0) === MAGIC
}

/**
 * Returns null if a password is wrong or the file is damaged. Certificates are not encrypted, so they can be read
 * without a password. `keyPassword` is for the private key, which is skipped if it is null.
 */
export function readJks(bytes: Buffer, password: string | null, keyPassword: string | null): JksContents | null {
  try {
    return parseJks(bytes, password, keyPassword)
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}

function parseJks(bytes: Buffer, password: string | null, keyPassword: string | null): JksContents | null {
  const body = bytes.subarray(0, -SHA1_BYTES)
  if (password !== null) {
    const expected = sha1(utf16(password), Buffer.from('Mighty Aphrodite'), body)
    if (!expected.equals(bytes.subarray(-SHA1_BYTES))) return null
  }
  let at = 8
  const readUint32 = (): number => {
    at += 4
    return body.readUInt32BE(at - 4)
  }
  const take = (length: number): Buffer => {
    at += length
    if (at > body.length) throw new RangeError('the key store is truncated')
    return body.subarray(at - length, at)
  }
  const readString = (): string => take(take(2).readUInt16BE(0)).toString()
  const readCertificate = (): string => {
    readString()
    return pem('CERTIFICATE', take(readUint32()))
  }
  const identities: JksContents['identities'] = []
  let trusted = ''
  for (let entriesLeft = readUint32(); entriesLeft > 0; entriesLeft--) {
    const kind = readUint32()
    readString()
    // The creation timestamp.
    take(8)
    if (kind !== PRIVATE_KEY) {
      trusted += readCertificate()
      continue
    }
    const encryptedKey = take(readUint32())
    const chain: string[] = []
    for (let certificatesLeft = readUint32(); certificatesLeft > 0; certificatesLeft--) chain.push(readCertificate())
    trusted += chain[0] ?? ''
    if (keyPassword === null) continue
    const key = decryptKey(derContent(encryptedKey, 0, 1), utf16(keyPassword))
    if (key === null) return null
    identities.push({ key: pem('PRIVATE KEY', key), certificates: chain.join('') })
  }
  return { identities, trusted }
}

/** Sun's proprietary scheme: XOR with a hash chain seeded by the salt. A trailing digest verifies the password. */
function decryptKey(bytes: Buffer, password: Buffer): Buffer | null {
  const key = Buffer.from(bytes.subarray(SHA1_BYTES, -SHA1_BYTES))
  let block = bytes.subarray(0, SHA1_BYTES)
  for (let at = 0; at < key.length; at++) {
    if (at % SHA1_BYTES === 0) block = sha1(password, block)
    key[at]! ^= block[at % SHA1_BYTES]!
  }
  return sha1(password, key).equals(bytes.subarray(-SHA1_BYTES)) ? key : null
}

function sha1(...parts: readonly Buffer[]): Buffer {
  return createHash('sha1').update(Buffer.concat(parts)).digest()
}

function utf16(readString: string): Buffer {
  return Buffer.from(readString, 'utf16le').swap16()
}

export function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString('base64').replaceAll(/(.{64})(?=.)/g, '$1\n')
  return `-----BEGIN ${label}-----\n${lines}\n-----END ${label}-----\n`
}
