/** The settings of a node's HTTP ports. */
import { type Address, isLoopback } from '@ottla/base'
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { readFlag } from './flag.ts'

const ADDRESS_KEY = 'ottla.metrics.address'
const LISTENER_KEY = 'ottla.metrics.certificate.listener'
const TOKEN_FILE_KEY = 'ottla.metrics.token.file'
export const METRICS_PORT_KEYS: readonly string[] = [ADDRESS_KEY, LISTENER_KEY, TOKEN_FILE_KEY]

export interface MetricsPortSettings {
  readonly address: Address
  /** The TLS listener whose certificate the port presents. */
  readonly listener: string
  readonly tokenFile: string
}

/** Parses the `host:port` in `key`. The host may be empty. Returns null if the key is not set. Throws ConfigError. */
function parseBindAddress(config: BrokerConfig, key: string): Address | null {
  const text = config.properties.get(key)?.trim()
  if (text === undefined || text === '') return null
  const match = /^(\[[0-9a-fA-F:]+\]|[^:]*):(\d{1,5})$/.exec(text)
  const port = Number(match?.[2])
  if (match === null || port > 65_535) throw ConfigError.invalid(key, text, 'expected host:port')
  return { host: match[1]!.replace(/^\[|\]$/g, ''), port }
}

/** Returns null if the node has no metrics port. Throws ConfigError if the port would lack TLS or a token. */
export function metricsPortOf(config: BrokerConfig): MetricsPortSettings | null {
  const text = (key: string): string => config.properties.get(key)?.trim() ?? ''
  const missing = METRICS_PORT_KEYS.filter((key) => text(key) === '')
  if (missing.length === METRICS_PORT_KEYS.length) return null
  if (missing.length > 0) throw new ConfigError(`the metrics port also requires ${missing.join(' and ')}`)
  const listener = config.listeners.find(({ name }) => name === text(LISTENER_KEY).toUpperCase())
  if (listener?.securityProtocol.endsWith('SSL') !== true) {
    throw ConfigError.invalid(
      LISTENER_KEY,
      text(LISTENER_KEY),
      'expected the name of an SSL or SASL_SSL listener on this node',
    )
  }
  const { host, port } = parseBindAddress(config, ADDRESS_KEY)!
  return { address: { host: host || '127.0.0.1', port }, listener: listener.name, tokenFile: text(TOKEN_FILE_KEY) }
}

/** Parses `ottla.http.address=host:port`. Returns null if it is not set. Throws ConfigError. */
export function httpAddressOf(config: BrokerConfig): Address | null {
  const address = parseBindAddress(config, 'ottla.http.address')
  if (address === null) return null
  const { host, port } = address
  if (!isLoopback(host) && !readFlag(config, 'ottla.allow.remote.plaintext')) {
    throw new ConfigError(
      `ottla.http.address on ${host} is open to other machines: set ottla.allow.remote.plaintext=true to allow that`,
      { missingKeys: ['ottla.allow.remote.plaintext'] },
    )
  }
  return { host: host === '' ? '127.0.0.1' : host, port }
}
