import { generateKeyPairSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { keyMaterialProblem, parseKeyStore, parseTrustStore } from './index.ts'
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
