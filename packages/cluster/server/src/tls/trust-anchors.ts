/** Expired entries of a truststore. Java ignores the dates of a trust anchor, whereas OpenSSL enforces them. */
import { X509Certificate } from 'node:crypto'

/** Omits the blocks that cannot be parsed, which TLS does not use either. */
export function certificatesIn(pem: unknown): X509Certificate[] {
  const blocks =
    typeof pem === 'string' ? pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) : null
  return (blocks ?? []).flatMap((block) => {
    try {
      return [new X509Certificate(block)]
    } catch {
      return []
    }
  })
}

export function expiryMs(certificate: X509Certificate): number {
  return certificate.validToDate.getTime()
}

/**
 * Removes the expired entries whose issuer is a valid entry. OpenSSL would prefer them to the renewed certificate in a
 * peer's chain, and reject the peer. The result is never empty, which would select the system's authorities.
 */
export function withoutExpiredIntermediates(pem: string, nowMs: number): string {
  const entries = certificatesIn(pem)
  const validSubjects = new Set(entries.filter((entry) => expiryMs(entry) >= nowMs).map(({ subject }) => subject))
  const kept = entries.filter((entry) => expiryMs(entry) >= nowMs || !validSubjects.has(entry.issuer))
  return kept.length === entries.length ? pem : kept.map((entry) => entry.toString()).join('')
}
