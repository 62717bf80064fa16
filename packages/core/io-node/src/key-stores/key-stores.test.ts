/** @module-tag heavy */
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { derContent } from './der-values.ts'
import { keyMaterialProblem, loadUntrustedKey, loadUntrustedKeySync, parseKeyStore, parseTrustStore } from './index.ts'
import { pem } from './jks.ts'

const der = (tag: string, ...parts: string[]): string =>
  `${tag}82${(parts.join('').length / 2).toString(16).padStart(4, '0')}${parts.join('')}`
const sequence = (...parts: string[]): string => der('30', ...parts)
const BLOCK = der('04', '00'.repeat(16))
const FOUR_MILLION = '3d0900'
const PBKDF2 = der('06', '2a864886f70d01050c')
const SCRYPT = der('06', '2b06010401da47040b')

function encryptedKey(derivation: string, ...parameters: string[]): Buffer {
  const cipher = sequence(der('06', '60864801650304012a'), BLOCK)
  const pbes2 = sequence(sequence(derivation, sequence(...parameters)), cipher)
  return Buffer.from(sequence(sequence(der('06', '2a864886f70d01050d'), pbes2), BLOCK), 'hex')
}

it.each([
  ['PBKDF2', encryptedKey(PBKDF2, BLOCK, der('02', FOUR_MILLION))],
  ['scrypt', encryptedKey(SCRYPT, BLOCK, der('02', '4000'), der('02', '08'), der('02', '20'))],
  ['a constructed salt', encryptedKey(PBKDF2, der('24', BLOCK), der('02', FOUR_MILLION))],
  ['a long-form tag', encryptedKey(PBKDF2, BLOCK, der('1f02', FOUR_MILLION))],
])('does not start an excessive key derivation with %s', (_, key) => {
  expect(keyMaterialProblem({ key: pem('ENCRYPTED PRIVATE KEY', key), passphrase: 'x' })).toContain('iterations')
})

it('does not verify a PKCS12 MAC with excessive iterations', () => {
  const content = sequence(der('06', '2a864886f70d010701'), der('a0', der('04', sequence())))
  const mac = sequence(sequence(sequence(der('06', '2b0e03021a')), BLOCK), BLOCK, der('02', FOUR_MILLION))
  const pfx = Buffer.from(sequence(der('02', '03'), content, mac), 'hex')
  expect(keyMaterialProblem({ pfx, passphrase: 'x' })).toContain('iterations')
})

it.each(['pkcs8', 'sec1'] as const)('accepts an ordinary %s key, plain or encrypted', (type) => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  for (const encryption of [{}, { cipher: 'aes-256-cbc', passphrase: 'secret' }]) {
    const key = privateKey.export({ type, format: 'pem', ...encryption })
    expect(keyMaterialProblem({ key, passphrase: 'secret' })).toBeNull()
  }
})

it.each(['ca.jks', 'ca.p12'])('reports a truncated %s as unreadable', (name) => {
  const bytes = readFileSync(join(import.meta.dirname, '../../../../cluster/server/testdata/tls', name))
  for (let length = 0; length < bytes.length; length++) {
    expect(parseTrustStore(bytes.subarray(0, length), undefined)).toBeNull()
    expect(() => parseKeyStore(bytes.subarray(0, length), undefined, undefined)).not.toThrow()
  }
})

describe.each([
  ['loadUntrustedKey', loadUntrustedKey],
  ['loadUntrustedKeySync', async (material) => loadUntrustedKeySync(material)],
] satisfies [string, typeof loadUntrustedKey][])('%s', { tags: 'long', timeout: 30_000 }, (_, load) => {
  it('decrypts ordinary keys once, so that connections need not', async () => {
    for (const { privateKey } of [
      generateKeyPairSync('ec', { namedCurve: 'P-256' }),
      generateKeyPairSync('rsa', { modulusLength: 2048 }),
      generateKeyPairSync('ed25519'),
    ]) {
      const key = privateKey.export({ type: 'pkcs8', format: 'der', cipher: 'aes-256-cbc', passphrase: 'secret' })
      const plain = privateKey.export({ type: 'pkcs8', format: 'pem' })
      expect(await load({ key, passphrase: 'secret' })).toHaveProperty('key', plain)
      await expect(load({ key, passphrase: 'wrong' })).rejects.toThrow(/error:/)
    }
  })

  it('accepts an ordinary PKCS12 file', async () => {
    const pfx = readFileSync(join(import.meta.dirname, '../../../../cluster/server/testdata/tls/node.p12'))
    expect(await load({ pfx, passphrase: 'store-secret' })).toHaveProperty('pfx', pfx)
  })

  const content = sequence(der('06', '2a864886f70d010701'), der('a0', der('04', sequence())))
  const mac = sequence(sequence(sequence(der('06', '2b0e03021a')), BLOCK), BLOCK, der('02', '7fffffff'))
  const huge = der('02', '7f'.repeat(15_000))
  const dsa = sequence(der('06', '2a8648ce380401'), sequence(huge, huge, der('02', '03')))

  it.each([
    ['a DER key', { key: encryptedKey(PBKDF2, BLOCK, der('02', '7fffffff')) }],
    ['a PKCS12 file of indefinite length', { pfx: Buffer.from(`3080${der('02', '03')}${content}${mac}0000`, 'hex') }],
    [
      'a huge DSA key',
      { key: pem('PRIVATE KEY', Buffer.from(sequence(der('02', '00'), dsa, der('04', huge)), 'hex')) },
    ],
  ])('gives up on %s', async (_name, material) => {
    await expect(load({ ...material, passphrase: 'x' })).rejects.toThrow('takes too long')
  })
})

it('does not decrypt a trust store whose iteration count has another tag', () => {
  const hash = sequence(der('06', '2a864886f70d0209'))
  const algorithm = derContent(encryptedKey(PBKDF2, BLOCK, der('0a', '7fffffff'), hash), 0).toString('hex')
  const data = der('06', '2a864886f70d010701')
  const safe = sequence(
    der('06', '2a864886f70d010706'),
    der('a0', sequence(der('02', '00'), sequence(data, algorithm))),
  )
  const store = sequence(der('02', '03'), sequence(data, der('a0', der('04', sequence(safe)))))
  expect(parseTrustStore(Buffer.from(store, 'hex'), 'x')).toBeNull()
})

it.for(['node-chain.p12', 'node.jks'])(
  'trusts only the leaf of the key entry in the truststore %s, like Java',
  (name) => {
    const read = (file: string) =>
      readFileSync(join(import.meta.dirname, '../../../../cluster/server/testdata/tls', file))
    expect(parseTrustStore(read(name), 'secret')).toBe(new X509Certificate(read('node.pem')).toString())
  },
)

it.for(['two-keys.p12', 'two-keys.jks'])('refuses to choose among the keys of %s', (name) => {
  const bytes = readFileSync(join(import.meta.dirname, '../../../../cluster/server/testdata/tls', name))
  expect(parseKeyStore(bytes, 'secret', undefined)).toMatch('several private keys')
})
