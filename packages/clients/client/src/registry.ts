import { connectRegistry, type RegistryAddress, type RegistryConnection } from '@ottla/base'
import { plainFetch, type ConnectionOptions as TlsOptions, tlsFetch, withDefaultAuthorities } from '@ottla/io-node'
import { KafkaError } from './errors.ts'

/** How to reach a Schema Registry. */
export interface RegistryOptions extends RegistryAddress {
  /**
   * Options of Node's `tls.connect` for an `https` URL: for example `ca`, or `cert` and `key` for a client certificate.
   * By default, the client trusts the certificate authorities of Node, and the `ca` that it has for the brokers.
   */
  readonly tls?: TlsOptions
}

const NAMES: readonly (keyof RegistryOptions)[] = ['url', 'authentication', 'tls', 'headers', 'requestTimeoutMs', 'kms']

/** Throws a KafkaError INVALID_ARGUMENT if an option is wrong. */
export function registryConnection(
  given: string | URL | RegistryOptions,
  brokerTls: boolean | TlsOptions,
): RegistryConnection {
  const options = typeof given === 'string' || given instanceof URL ? { url: given } : given
  const unknown = Object.keys(options).find((name) => !NAMES.includes(name as keyof RegistryOptions))
  if (unknown !== undefined)
    throw invalid(`\`registry\` has no option \`${unknown}\`. The options are ${NAMES.join(', ')}`)
  const isHttps = /^https:/i.test(String(options.url))
  if (options.tls !== undefined && !isHttps) throw invalid('`registry.tls` needs a URL that begins with https://')
  const ca = isHttps && typeof brokerTls === 'object' ? brokerTls.ca : undefined
  const tls = ca === undefined ? options.tls : { ca: withDefaultAuthorities(ca), ...options.tls }
  try {
    return connectRegistry(options, tls === undefined ? plainFetch : tlsFetch(tls))
  } catch (error) {
    throw invalid((error as Error).message)
  }
}

function invalid(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
