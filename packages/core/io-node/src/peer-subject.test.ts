import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { formatDistinguishedName, subjectOf } from './peer-subject.ts'

const format = (hex: string): string => formatDistinguishedName(Buffer.from(hex, 'hex').subarray(2))

function subjectIn(file: string): string {
  const pem = readFileSync(new URL(`../../../cluster/server/testdata/tls/${file}`, import.meta.url))
  return subjectOf(new X509Certificate(pem))
}

// The results of `X500Principal.getName()` and `getEncoded()` on Java 17.
it.for([
  [
    '2.5.4.5=#13023132,2.5.4.12=#130174,2.5.4.17=#1303313233,UID=u1,DC=org',
    '305031133011060a0992268993f22c64011916036f726731123010060a0992268993f22c64010113027531310c300a06035504111303313233310a3008060355040c130174310b3009060355040513023132',
  ],
  [
    'STREET=Main \\#1,CN=a\\=b,L=x,ST=y',
    '3038310a30080603550408130179310a30080603550407130178310c300a06035504031303613d623110300e06035504090c074d61696e202331',
  ],
  ['CN=\\ \\ a b\\ \\ ,O=\\"\\;\\<\\>\\\\', '3022310e300c060355040a0c05223b3c3e5c3110300e0603550403130720206120622020'],
  ['CN=admin\\00.com', '30153113301106035504030c0a61646d696e002e636f6d'],
  ['CN=a\nb\\\r', '300f310d300b06035504030c04610a620d'],
  ['1.2.840.113549.1.9.1=#1605612b624063', '30163114301206092a864886f70d0109011605612b624063'],
  ['CN=#1c0400000061', '300f310d300b06035504031c0400000061'],
  ['CN=#120131', '300c310a30080603550403120131'],
  ['OU=x+O=yy+CN=abc', '302331213008060355040b1301783009060355040a13027979300a06035504031303616263'],
  ['CN=a', '300c310a300806035504031b0161'],
  ['2.999.1=#130161', '300c310a30080603883701130161'],
  [
    '2.25.329800735698586629295641978511506172918=#130161',
    '301d311b301906146983f09da7ebcfdee0c7a1a7b2c0948cc8f9d776130161',
  ],
  ['', '3000'],
] as const)('formats %j like Java', ([expected, hex]) => {
  expect(format(hex)).toBe(expected)
})

it('decodes a BMPString and a TeletexString, which Java 17 garbles into ambiguous names', () => {
  expect(['300f310d300b06035504031e04006100fc', '300d310b30090603550403140261fc'].map(format)).toEqual([
    'CN=aü',
    'CN=aü',
  ])
})

it('finds the subject in a certificate', () => {
  expect(subjectIn('alice.pem')).toBe(
    '1.2.840.113549.1.9.1=#1611616c696365406578616d706c652e636f6d,CN=alice,OU=people,O=Ottla tests\\, Inc,C=NL',
  )
})

it('S24: a comma or a plus sign in a value cannot pass for another name', () => {
  expect(subjectIn('odd-name.pem')).toBe('OU=x+CN=a\\,O\\=b ü,O=b\\+c')
})
