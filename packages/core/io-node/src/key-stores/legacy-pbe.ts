/** The encryption schemes of RFC 7292, appendix C, the default of keytool before Java 12 and of OpenSSL 1. */
import { spawnSync } from 'node:child_process'
import { createDecipheriv, createHash } from 'node:crypto'

type Cipher = readonly [name: string, keyBytes: number]

/** By the hex bytes of their object identifiers. */
export const LEGACY_CIPHERS: ReadonlyMap<string, Cipher> = new Map([
  ['2a864886f70d010c0103', ['des-ede3-cbc', 24]],
  ['2a864886f70d010c0105', ['rc2-cbc', 16]],
  ['2a864886f70d010c0106', ['rc2-40-cbc', 5]],
])

const SHA1_BLOCK_BYTES = 64
const IV_BYTES = 8
const KEY_ID = 1
const IV_ID = 2
const CHILD_TIMEOUT_MS = 30_000

/** Source text instead of a file, so that it survives bundling. */
const DECRYPT_SCRIPT = `
const [key, iv, data] = fs.readFileSync(0, 'latin1').split(',').map((part) => Buffer.from(part, 'base64'))
const decipher = process.getBuiltinModule('crypto').createDecipheriv(process.argv[1], key, iv)
process.stdout.write(Buffer.concat([decipher.update(data), decipher.final()]))`

interface Derivation {
  readonly password: string
  readonly salt: Buffer
  readonly iterations: number
}

/** Throws RangeError, or an error of OpenSSL, if the password is wrong. */
export function decryptLegacy(data: Buffer, [name, keyBytes]: Cipher, derivation: Derivation): Buffer {
  const key = derive(derivation, KEY_ID, keyBytes)
  const iv = derive(derivation, IV_ID, IV_BYTES)
  if (!name.startsWith('rc2')) {
    const decipher = createDecipheriv(name, key, iv)
    return Buffer.concat([decipher.update(data), decipher.final()])
  }
  // OpenSSL keeps RC2 in a provider that Node loads only at startup, together with other broken algorithms.
  const { status, stdout } = spawnSync(process.execPath, ['--openssl-legacy-provider', '-e', DECRYPT_SCRIPT, name], {
    input: [key, iv, data].map((part) => part.toString('base64')).join(),
    env: { ...process.env, NODE_OPTIONS: '' },
    stdio: ['pipe', 'pipe', 'ignore'],
    timeout: CHILD_TIMEOUT_MS,
    maxBuffer: data.length,
  })
  if (status !== 0) throw new RangeError('cannot decrypt the key store with RC2')
  return stdout
}

/** RFC 7292, appendix B.2, which Node does not expose. */
function derive({ password, salt, iterations }: Derivation, id: number, length: number): Buffer {
  const fillBlocks = (bytes: Buffer): Buffer =>
    Buffer.alloc(Math.ceil(bytes.length / SHA1_BLOCK_BYTES) * SHA1_BLOCK_BYTES, bytes)
  const input = Buffer.concat([fillBlocks(salt), fillBlocks(Buffer.from(`${password}\0`, 'utf16le').swap16())])
  let output = Buffer.alloc(0)
  while (output.length < length) {
    let digest = Buffer.concat([Buffer.alloc(SHA1_BLOCK_BYTES, id), input])
    for (let round = 0; round < iterations; round++) digest = createHash('sha1').update(digest).digest()
    output = Buffer.concat([output, digest])
    // Each block is a big-endian integer, which grows by the repeated digest plus one.
    const addend = fillBlocks(digest)
    for (let block = 0; block < input.length; block += SHA1_BLOCK_BYTES) {
      for (let index = SHA1_BLOCK_BYTES - 1, carry = 1; index >= 0; index--) {
        const sum = input[block + index]! + addend[index]! + carry
        input[block + index] = sum & 0xff
        carry = sum >> 8
      }
    }
  }
  return output.subarray(0, length)
}
