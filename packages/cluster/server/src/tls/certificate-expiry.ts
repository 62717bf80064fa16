/** Warns the operator before certificates expire. */
import type { X509Certificate } from 'node:crypto'
import type { SecureContextOptions } from 'node:tls'
import { type Clock, type Logger, type Metrics, Scheduler } from '@ottla/base'
import { certificateOf } from '@ottla/io-node/key-stores'
import { certificatesIn, expiryMs } from './trust-anchors.ts'

const DAY_MS = 86_400_000
const WARNING_PERIOD_MS = 30 * DAY_MS
const CHECK_INTERVAL_MS = 60_000

/**
 * Exports each listener's certificate expiry as a metric. Logs a daily warning for the last 30 days, and an error after
 * expiry. `contextOf` returns the certificates in use. Returns a function that stops the monitoring.
 */
export function watchExpiry(
  listeners: readonly string[],
  contextOf: (listener: string) => SecureContextOptions,
  { clock, logger, metrics }: { readonly clock: Clock; readonly logger: Logger; readonly metrics: Metrics },
): () => void {
  const nextToExpireCache = new WeakMap<SecureContextOptions, X509Certificate | undefined>()
  const nextToExpire = (listener: string): X509Certificate | undefined => {
    const context = contextOf(listener)
    if (!nextToExpireCache.has(context)) nextToExpireCache.set(context, firstToExpire(context))
    return nextToExpireCache.get(context)
  }
  /** The certificate and remaining days last logged for each listener. */
  const logged = new Map<string, string>()
  const warn = (listener: string): void => {
    const certificate = nextToExpire(listener)
    if (certificate === undefined) return
    const remainingMs = expiryMs(certificate) - clock.now()
    const state = `${certificate.fingerprint256} ${Math.floor(remainingMs / DAY_MS)}`
    if (remainingMs > WARNING_PERIOD_MS || logged.get(listener) === state) return
    logged.set(listener, state)
    const fields = { listener, subject: certificate.subject, expires: certificate.validToDate.toISOString() }
    if (remainingMs < 0) {
      logger.log('error', 'a certificate in use has expired, so new connections fail: replace it', fields)
    } else {
      logger.log('warn', 'a certificate in use expires soon: replace it', fields)
    }
  }
  const check = (): void => {
    for (const listener of listeners) warn(listener)
  }
  for (const listener of listeners) {
    const id = { group: 'ottla', type: 'certificate', name: 'expiry_timestamp_seconds', tags: { listener } }
    metrics.gauge(id, () => (nextToExpire(listener)?.validToDate.getTime() ?? Number.NaN) / 1000)
  }
  check()
  const scheduler = new Scheduler({ clock, logger })
  if (listeners.length > 0) scheduler.every('certificate expiry check', CHECK_INTERVAL_MS, check)
  return () => scheduler.stop()
}

/** Considers only the listener's certificate chain, not the rest of the truststore. */
function firstToExpire(context: SecureContextOptions): X509Certificate | undefined {
  // If an issuer was renewed, the truststore may have both certificates. The later one wins.
  const issuers = [context.cert, context.ca].flatMap(certificatesIn).sort((a, b) => expiryMs(b) - expiryMs(a))
  const chain: X509Certificate[] = []
  for (let next = certificateOf(context); next !== undefined && !chain.includes(next);) {
    const issued: X509Certificate = next
    chain.push(issued)
    next = issuers.find((issuer) => issued.checkIssued(issuer))
  }
  return chain.sort((a, b) => expiryMs(a) - expiryMs(b))[0]
}
