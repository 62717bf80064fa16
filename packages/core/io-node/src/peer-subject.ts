/**
 * Writes the subject of a certificate like Java (RFC 2253), because ACLs and `ssl.principal.mapping.rules` compare this
 * text. Node has one line for each part, in the order of the certificate. RFC 2253 has the reverse order. Node has
 * already escaped the values. Node's types do not say that an empty subject is undefined.
 */
export function subjectOf(lines: string | undefined): string {
  const parts = (lines ?? '').split('\n').filter(Boolean).reverse()
  // Node puts spaces around the plus sign of a multi-valued RDN, and Java does not.
  return parts.map((part) => part.split(' + ').map(formatAttribute).join('+')).join(',')
}

/** Java writes attributes unknown to RFC 2253 as an OID with the encoded value. */
function formatAttribute(part: string): string {
  const email = /^emailAddress=(.*)$/.exec(part)?.[1]
  if (email === undefined) return part
  const plain = email.replace(/\\([0-9A-F]{2}|.)/g, (_, escaped: string) =>
    escaped.length === 2 ? String.fromCharCode(Number.parseInt(escaped, 16)) : escaped,
  )
  const bytes = Buffer.from(plain, 'latin1')
  return `1.2.840.113549.1.9.1=#16${Buffer.from([bytes.length]).toString('hex')}${bytes.toString('hex')}`
}
