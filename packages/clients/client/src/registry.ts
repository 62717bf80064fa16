import { type OptionRules, option, type RegistryAddress, type RegistryConnection, splitUrls } from '@ottla/base'
import { connectRegistry } from '@ottla/http-client'
import { type ConnectionOptions as TlsOptions, withDefaultAuthorities } from '@ottla/io-node'
import { checkOptions } from './check-options.ts'
import { KafkaError } from './errors.ts'
import { TLS_OPTIONS } from './security-options.ts'
import { withGuardedTlsCallbacks } from './tls-callbacks.ts'

/** How to reach a Schema Registry. */
export interface RegistryOptions extends RegistryAddress {
  /**
   * Options of Node's `tls.connect` for an `https` URL: for example `ca`, or `cert` and `key` for a client certificate.
   * By default, the client trusts the certificate authorities of Node, and the `ca` that it has for the brokers.
   */
  readonly tls?: TlsOptions
}

const REGISTRY_OPTIONS: OptionRules<RegistryOptions> = {
  url: option.knownAs(option.required(option.url), 'host', 'baseURL*', 'schema.registry.url'),
  authentication: option.knownAs(option.object, 'auth', 'basic.auth*', 'bearer.auth*', 'username', 'password', 'token'),
  tls: option.knownAs(option.object, 'ssl*', 'agent', 'ca'),
  headers: option.object,
  requestTimeoutMs: option.knownAs(option.number, 'timeout'),
  kms: option.object,
  dlqTopics: option.arrayOf(option.string),
}
const AUTHENTICATION_OPTIONS = {
  username: option.string,
  password: option.string,
  token: option.anyOf(option.string, option.function),
}

/** Throws a KafkaError INVALID_ARGUMENT if an option is wrong. */
export function registryConnection(
  given: string | URL | RegistryOptions,
  brokerTls: boolean | TlsOptions,
): RegistryConnection {
  const options = typeof given === 'string' || given instanceof URL ? { url: given } : given
  checkOptions('`registry`', options, REGISTRY_OPTIONS)
  checkOptions('`registry.tls`', options.tls ?? {}, TLS_OPTIONS)
  checkOptions('`registry.authentication`', options.authentication ?? {}, AUTHENTICATION_OPTIONS)
  const isHttps = splitUrls(String(options.url)).every((url) => /^https:/i.test(url))
  if (options.tls !== undefined && !isHttps) {
    throw invalidArgument('`registry.tls` requires a URL that begins with https://')
  }
  const ca = isHttps && typeof brokerTls === 'object' ? brokerTls.ca : undefined
  const tls = ca === undefined ? options.tls : { ca: withDefaultAuthorities(ca), ...options.tls }
  try {
    return connectRegistry(options, tls && withGuardedTlsCallbacks(tls))
  } catch (error) {
    throw invalidArgument((error as Error).message)
  }
}

function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
