import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { subjectOf } from './peer-subject.ts'

it('writes an empty name, and an address with escaped characters', () => {
  expect(subjectOf(undefined)).toBe('')
  const address = Buffer.from('a+b@example.com').toString('hex')
  expect(subjectOf('CN=al\nemailAddress=a\\+b@example.com')).toBe(`1.2.840.113549.1.9.1=#160f${address},CN=al`)
})

it('writes the name in a certificate like Java', () => {
  const pem = readFileSync(new URL('../../../cluster/server/testdata/tls/alice.pem', import.meta.url))
  // From `new X509Certificate...getSubjectX500Principal().getName()` in Java.
  expect(subjectOf(new X509Certificate(pem).subject)).toBe(
    '1.2.840.113549.1.9.1=#1611616c696365406578616d706c652e636f6d,CN=alice,OU=people,O=Ottla tests\\, Inc,C=NL',
  )
})

it('S24: a comma, a plus sign or a zero in a value cannot pass for another name', () => {
  const pem = readFileSync(new URL('../../../cluster/server/testdata/tls/odd-name.pem', import.meta.url))
  expect(subjectOf(new X509Certificate(pem).subject)).toBe('OU=x+CN=a\\,O=b ü,O=b\\+c')
  expect(subjectOf('CN=admin\\00.example.com')).toBe('CN=admin\\00.example.com')
})
