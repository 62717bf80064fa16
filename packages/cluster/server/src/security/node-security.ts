/** TLS networks and cryptography for a node. Listeners reload certificates when their files change. */
import type { Clock, Logger, Metrics, Network } from '@ottla/base'
import { NodeNetwork, nodeCryptography, type SecureContextOptions, type SecureListening } from '@ottla/io-node'
import type { BrokerConfig } from '@ottla/metadata'
import type { NodeSecurity } from '../node-options.ts'
import { watchExpiry } from '../tls/certificate-expiry.ts'
import { ListenerCertificates } from '../tls/listener-certificates.ts'
import { usesSasl } from './listener-security.ts'
import { createSignedTokenCheck } from './signed-tokens.ts'

/** Each listener logs at most one failed handshake per interval. */
const HANDSHAKE_LOG_INTERVAL_MS = 10_000

export interface RealSecurity extends NodeSecurity {
  /** Connects to this node's own listener without verifying the certificate, which this process itself serves. */
  readonly ownNetwork: (listener: string) => Network
  /** The result returns the listener's TLS options: the same object until its certificates change. */
  readonly certificates: (listener: string) => () => SecureContextOptions
  /** Reports certificates that expire, in the log and as a metric. Returns a function that stops it. */
  readonly watchCertificates: (metrics: Metrics) => () => void
}

export function nodeSecurity(config: BrokerConfig, clock: Clock, logger: Logger): RealSecurity {
  const loadedCertificates: ListenerCertificates[] = []
  const keyLoaders: (() => Promise<void>)[] = []
  const contextOf = memoize((listener) => {
    const certificates = new ListenerCertificates(config, listener, clock, logger)
    loadedCertificates.push(certificates)
    return certificates.context
  })
  return {
    checkConfigs: (dynamic) => {
      for (const certificates of loadedCertificates) certificates.check(dynamic)
    },
    reconfigure: (dynamic) => {
      for (const certificates of loadedCertificates) certificates.reconfigure(dynamic)
    },
    tlsNetwork: memoize((listener) => tlsNetwork(config, listener, contextOf(listener), clock, logger)),
    ownNetwork: (listener) => {
      const context = contextOf(listener)
      return new NodeNetwork({ tls: () => ({ ...context(), rejectUnauthorized: false }) })
    },
    certificates: contextOf,
    watchCertificates: (metrics) => {
      const secure = config.listeners.filter(({ securityProtocol }) => securityProtocol.endsWith('SSL'))
      const names = secure.map(({ name }) => name)
      return watchExpiry(names, (listener) => contextOf(listener)(), { clock, logger, metrics })
    },
    cryptography: nodeCryptography,
    signedTokens: (rules) => {
      const { check, loadKeys } = createSignedTokenCheck(rules, clock, logger)
      keyLoaders.push(loadKeys)
      return check
    },
    loadTokenKeys: async () => {
      await Promise.all(keyLoaders.map((loadKeys) => loadKeys()))
    },
    // Most nodes never load the client.
    clientCredentials: async (options) =>
      (await import('./client-credentials.ts')).createClientCredentialsLogin(options, logger),
  }
}

function memoize<T>(make: (listener: string) => T): (listener: string) => T {
  const cache = new Map<string, T>()
  return (listener) => {
    const value = cache.get(listener) ?? make(listener)
    cache.set(listener, value)
    return value
  }
}

function tlsNetwork(
  config: BrokerConfig,
  listener: string,
  context: () => SecureContextOptions,
  clock: Clock,
  logger: Logger,
): Network {
  const verifiesHostname = config.ofListener(listener, 'ssl.endpoint.identification.algorithm') !== ''
  let quietUntilMs = 0
  return new NodeNetwork({
    tls: () => ({ ...context(), ...(verifiesHostname ? {} : { checkServerIdentity: () => undefined }) }),
    secureListening: {
      context,
      clientCertificate: clientCertificate(config, listener),
      onRefused: (client, error) => {
        // Liveness probes from other nodes disconnect without a handshake.
        if ((error as NodeJS.ErrnoException).code === 'ECONNRESET' || clock.monotonic() < quietUntilMs) return
        quietUntilMs = clock.monotonic() + HANDSHAKE_LOG_INTERVAL_MS
        logger.log('warn', "a client's TLS handshake failed", { listener, client, error: error.message })
      },
    },
    onAcceptError: (error) => logger.log('warn', 'failed to accept a connection', { listener, error: error.message }),
  })
}

/** Clients with a password need no certificate, unless `ssl.client.auth` is set for this very listener (KIP-684). */
function clientCertificate(config: BrokerConfig, listener: string): SecureListening['clientCertificate'] {
  const isSetForListener = config.properties.has(`listener.name.${listener.toLowerCase()}.ssl.client.auth`)
  if (usesSasl(config, listener) && !isSetForListener) return 'none'
  return config.ofListener(listener, 'ssl.client.auth') as SecureListening['clientCertificate']
}
