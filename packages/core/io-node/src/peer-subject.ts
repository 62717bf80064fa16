/**
 * Formats the subject of a certificate like Java's `X500Principal.getName()` (RFC 2253), because ACLs, quotas and
 * `ssl.principal.mapping.rules` compare this text. Node's own text lacks the encoding that Java shows for some values.
 */
import { isUtf8 } from 'node:buffer'
import type { X509Certificate } from 'node:crypto'
import { type DerValue, derContent, derValues } from './key-stores/der-values.ts'

const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])
const VERSION_TAG = 0xa0
const BMP_STRING_TAG = 0x1e
/** UTF8String, PrintableString, TeletexString, IA5String, GeneralString and BMPString. */
const STRING_TAGS: ReadonlySet<number> = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, BMP_STRING_TAG])

/** Throws RangeError if the certificate is not in DER. OpenSSL also accepts indefinite lengths. */
export function subjectOf({ raw }: X509Certificate): string {
  const fields = derContent(raw, 0, 0)
  // The optional version, the serial number, the algorithm, the issuer and the validity come first (RFC 5280).
  return formatDistinguishedName(derContent(fields, fields[0] === VERSION_TAG ? 5 : 4))
}

/** `content` is that of an RDNSequence. */
export function formatDistinguishedName(content: Buffer): string {
  return derValues(content)
    .reverse()
    .map((rdn) => derValues(rdn.content).map(formatAttribute).join('+'))
    .join(',')
}

function formatAttribute(attribute: DerValue): string {
  const [type, value] = derValues(attribute.content) as [DerValue, DerValue]
  const oid = formatOid(type.content)
  const keyword = KEYWORDS.get(oid)
  if (keyword !== undefined && STRING_TAGS.has(value.tag)) return `${keyword}=${escapeValue(decodeString(value))}`
  return `${keyword ?? oid}=#${value.encoded.toString('hex')}`
}

function formatOid(content: Buffer): string {
  const arcs: bigint[] = []
  let arc = 0n
  for (const byte of content) {
    arc = (arc << 7n) | BigInt(byte & 0x7f)
    if (byte >= 0x80) continue
    arcs.push(arc)
    arc = 0n
  }
  const [firstTwo = 0n, ...others] = arcs
  const first = firstTwo < 80n ? firstTwo / 40n : 2n
  return [first, firstTwo - 40n * first, ...others].join('.')
}

function decodeString({ tag, content }: DerValue): string {
  if (tag === BMP_STRING_TAG) return Buffer.from(content).swap16().toString('utf16le')
  return content.toString(isUtf8(content) ? 'utf8' : 'latin1')
}

function escapeValue(text: string): string {
  const escaped = text.replace(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00')
  return escaped.replace(/[ \r]+/g, (spaces, index: number) => {
    const isAtEdge = index === 0 || index + spaces.length === escaped.length
    return isAtEdge ? spaces.replace(/./gs, '\\$&') : spaces
  })
}
