/** Validates new certificates before they replace working ones. */
import type { X509Certificate } from 'node:crypto'
import type { SecureContextOptions } from 'node:tls'
import { certificateOf } from '@ottla/io-node/key-stores'
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { certificatesIn } from './trust-anchors.ts'

/** Throws ConfigError if clients or nodes that accept the old certificate would reject the new one (KIP-978). */
export function checkReplacement(
  config: BrokerConfig,
  listener: string,
  before: SecureContextOptions,
  after: SecureContextOptions,
  nowMs: number,
): void {
  const old = certificateOf(before)
  const next = certificateOf(after)
  const refuse = (why: string): ConfigError => new ConfigError(`listener ${listener}: the new certificate ${why}`)
  if (old === undefined) return
  if (next === undefined) throw refuse('is missing')
  if (next.validFromDate.getTime() > nowMs) throw refuse(`is not valid before ${next.validFromDate.toISOString()}`)
  const allows = (key: string): boolean => config.ofListener(listener, key) === true
  if (subjectOf(old).toLowerCase() !== subjectOf(next).toLowerCase() && !allows('ssl.allow.dn.changes')) {
    throw refuse(`is for ${subjectOf(next)}, not ${subjectOf(old)}: set ssl.allow.dn.changes=true if this is intended`)
  }
  const missingNames = subjectAltNames(old).filter((name) => !subjectAltNames(next).includes(name))
  if (missingNames.length > 0 && !allows('ssl.allow.san.changes')) {
    throw refuse(`lacks the names ${missingNames.join(', ')}: set ssl.allow.san.changes=true if this is intended`)
  }
  const isForNodes = listener === config.interBrokerListenerName || config.controllerListenerNames.includes(listener)
  if (isForNodes && isTrusted(old, before) && !isTrusted(next, after)) {
    throw new ConfigError(
      `listener ${listener}: the truststore would not trust the certificate, so nodes would reject each other: add the new authority to the truststore first, and remove the old one last`,
    )
  }
}

function subjectOf({ subject }: X509Certificate): string {
  // Node has no subject for a certificate that has only alternative names.
  return ((subject as string | undefined) ?? '').replaceAll('\n', ',')
}

function subjectAltNames({ subjectAltName }: X509Certificate): string[] {
  return subjectAltName?.split(', ') ?? []
}

/** Without a truststore, the system CAs apply. They are not checked here. */
function isTrusted(leaf: X509Certificate, { ca, cert }: SecureContextOptions): boolean {
  if (ca === undefined) return true
  const roots = certificatesIn(ca)
  const intermediates = new Set(certificatesIn(cert))
  const chain = [leaf]
  for (const certificate of chain) {
    const hasSigned = (issuer: X509Certificate): boolean =>
      certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)
    if (roots.some((root) => root.raw.equals(certificate.raw) || hasSigned(root))) return true
    for (const other of intermediates) {
      if (hasSigned(other) && intermediates.delete(other)) chain.push(other)
    }
  }
  return false
}
