/** Parses the `ottla.*` keys of server.properties, chooses bind addresses, and rejects unsupported settings. */

import { type IpNetwork, isLoopback, parseIpNetwork } from '@ottla/base'
import { EVICT_DISCONNECTED_KEY } from '@ottla/broker'
import { MAX_BROKER_PARTITIONS_KEY, parseTopicPolicies, TOPIC_POLICY_PREFIX } from '@ottla/controller'
import { type Durability, MAX_PRODUCER_IDS_KEY } from '@ottla/log'
import {
  BALANCER_SETTING_KEYS,
  type BrokerConfig,
  ConfigError,
  type ListenerConfig,
  MetadataImage,
  parseBalancerSettings,
  parseConnectionOverrides,
} from '@ottla/metadata'
import {
  CONTROL_GROUPS_KEY,
  CONTROL_TOPICS_KEY,
  createAuthorizer,
  exactNamesOf,
  PROTECT_CONTROL_KEY,
} from '../security/authorizer.ts'
import { requiresAuthentication } from '../security/listener-security.ts'
import { DENIED_TOKEN_PRINCIPALS_KEY, DENY_LOCAL_USERS_KEY } from '../security/token-settings.ts'
import { readFlag } from './flag.ts'
import { METRICS_PORT_KEYS } from './http-ports.ts'
import { MACHINE_KEYS, machineOf } from './machine.ts'
import { REMOTE_CACHE_KEY, REMOTE_STORAGE_KEY, remoteStorageOf } from './remote-storage.ts'

export interface NodeSettings {
  /** `ottla.durability`: which failures an acknowledged record survives. */
  readonly durability: Durability
  /** `ottla.http.allow.plaintext.passwords`: HTTP may carry passwords between machines. */
  readonly allowPlaintextPasswords: boolean
  /** `ottla.ignore.stored.security.configs`: start despite dynamic security configs that cannot be applied. */
  readonly ignoresStoredSecurityConfigs: boolean
  /** `ottla.audit.first.access`: audit each user's first read and first write of each topic. */
  readonly auditsFirstAccess: boolean
  /** `ottla.audit.interval.ms`: the interval for aggregated read and write events. 0 disables them. */
  readonly auditIntervalMs: number
  /** `ottla.disk.timeout.ms`: the disk is considered hung if a single call takes longer. */
  readonly diskTimeoutMs: number
  /** `ottla.disk.slow.ms`: a disk is slow if its flushes persistently take this long. 0 disables the detection. */
  readonly slowDiskMs: number
  /** `ottla.safe.shutdown.timeout.ms`: how long a shutdown may wait in order to keep `min.insync.replicas`. */
  readonly safeShutdownTimeoutMs: number
  /** `ottla.max.broker.partitions`: the number of replicas above which a broker gets no new partitions. */
  readonly maxBrokerPartitions: number
  /** `ottla.max.producer.ids`: the limit of producer ids, counted once per partition. null: it depends on the heap. */
  readonly maxProducerIds: number | null
  /** `ottla.metrics.per.partition`: export the series that exist for every partition. */
  readonly hasPartitionSeries: boolean
  /** `ottla.scrub.bytes.per.second`: how fast the logs are read in the background to find damage. 0 means never. */
  readonly scrubBytesPerSecond: number
  /** `ottla.console.search.bytes.per.second`: the combined read rate of console searches, or `Infinity`. */
  readonly searchBytesPerSecond: number
  /** `ottla.console.read.only`: the console rejects every change. */
  readonly isConsoleReadOnly: boolean
  /** `ottla.console.service.topics`: the topics that the console's roles reserve for admins. */
  readonly consoleServiceTopics: readonly string[]
  /** `ottla.http.trusted.proxies`: the proxies whose `X-Forwarded-For` header is trusted. */
  readonly trustedProxies: readonly IpNetwork[]
}

export const IGNORE_STORED_SECURITY = 'ottla.ignore.stored.security.configs'
const SEARCH_LIMIT_KEY = 'ottla.console.search.bytes.per.second'
const CONSOLE_READ_ONLY_KEY = 'ottla.console.read.only'
const CONSOLE_SERVICE_TOPICS_KEY = 'ottla.console.service.topics'
/** `nodeOidcSettingsOf` validates the keys with this prefix. */
export const OIDC_PREFIX = 'ottla.console.oidc.'
const TRUSTED_PROXIES_KEY = 'ottla.http.trusted.proxies'
const DISK_TIMEOUT_KEY = 'ottla.disk.timeout.ms'
const SLOW_DISK_KEY = 'ottla.disk.slow.ms'
const SAFE_SHUTDOWN_KEY = 'ottla.safe.shutdown.timeout.ms'
export const MIRROR_TRUSTED_FILES_KEY = 'ottla.mirror.trusted.files'
const AUDIT_INTERVAL_KEY = 'ottla.audit.interval.ms'
const PARTITION_SERIES_KEY = 'ottla.metrics.per.partition'
const SCRUB_LIMIT_KEY = 'ottla.scrub.bytes.per.second'
export const DEFAULT_MAX_BROKER_PARTITIONS = 30_000
const DURABILITIES: readonly Durability[] = ['fsync', 'interval', 'os']
export const OTTLA_KEYS: ReadonlySet<string> = new Set([
  'ottla.durability',
  'ottla.allow.remote.plaintext',
  'ottla.http.address',
  'ottla.http.allow.plaintext.passwords',
  ...METRICS_PORT_KEYS,
  PARTITION_SERIES_KEY,
  'ottla.audit.first.access',
  'ottla.audit.topic',
  AUDIT_INTERVAL_KEY,
  PROTECT_CONTROL_KEY,
  CONTROL_TOPICS_KEY,
  CONTROL_GROUPS_KEY,
  MIRROR_TRUSTED_FILES_KEY,
  IGNORE_STORED_SECURITY,
  TRUSTED_PROXIES_KEY,
  DENIED_TOKEN_PRINCIPALS_KEY,
  DENY_LOCAL_USERS_KEY,
  DISK_TIMEOUT_KEY,
  SLOW_DISK_KEY,
  EVICT_DISCONNECTED_KEY,
  SAFE_SHUTDOWN_KEY,
  MAX_BROKER_PARTITIONS_KEY,
  MAX_PRODUCER_IDS_KEY,
  SCRUB_LIMIT_KEY,
  SEARCH_LIMIT_KEY,
  CONSOLE_READ_ONLY_KEY,
  CONSOLE_SERVICE_TOPICS_KEY,
  REMOTE_STORAGE_KEY,
  REMOTE_CACHE_KEY,
  ...MACHINE_KEYS,
  ...BALANCER_SETTING_KEYS,
])

/**
 * Throws ConfigError, also for an unknown `ottla.*` key: it is probably a typing error, and ignoring it could lose
 * data.
 */
export function nodeSettingsOf(config: BrokerConfig): NodeSettings {
  for (const key of config.properties.keys()) {
    if (key.startsWith(OIDC_PREFIX) || key.startsWith(TOPIC_POLICY_PREFIX)) continue
    if (key.startsWith('ottla.') && !OTTLA_KEYS.has(key)) {
      throw new ConfigError(`${key} is not a known Ottla config: use one of ${[...OTTLA_KEYS].join(', ')}`)
    }
  }
  const durability = config.properties.get('ottla.durability') ?? 'fsync'
  if (!DURABILITIES.includes(durability as Durability)) {
    throw ConfigError.invalid('ottla.durability', durability, `choose one of ${DURABILITIES.join(', ')}`)
  }
  // The broker reads these settings itself.
  parseBalancerSettings(config.properties)
  readFlag(config, EVICT_DISCONNECTED_KEY)
  machineOf(config)
  const searchBytesPerSecond = parseSearchLimit(SEARCH_LIMIT_KEY, config.properties.get(SEARCH_LIMIT_KEY))
  return {
    durability: durability as Durability,
    allowPlaintextPasswords: readFlag(config, 'ottla.http.allow.plaintext.passwords'),
    ignoresStoredSecurityConfigs: readFlag(config, IGNORE_STORED_SECURITY),
    auditsFirstAccess: readFlag(config, 'ottla.audit.first.access'),
    auditIntervalMs: auditIntervalOf(config),
    searchBytesPerSecond,
    isConsoleReadOnly: readFlag(config, CONSOLE_READ_ONLY_KEY),
    consoleServiceTopics: exactNamesOf(config.properties, CONSOLE_SERVICE_TOPICS_KEY),
    trustedProxies: parseNetworks(TRUSTED_PROXIES_KEY, config.properties.get(TRUSTED_PROXIES_KEY)),
    diskTimeoutMs: diskTimeoutOf(config),
    slowDiskMs: slowDiskThresholdOf(config),
    safeShutdownTimeoutMs: safeShutdownTimeoutOf(config),
    maxBrokerPartitions: maxBrokerPartitionsOf(config),
    maxProducerIds: maxProducerIdsOf(config),
    hasPartitionSeries: readFlag(config, PARTITION_SERIES_KEY, true),
    scrubBytesPerSecond: scrubLimitOf(config),
  }
}

/** Parses a comma-separated list of addresses and networks. Throws a ConfigError for `name`. */
export function parseNetworks(name: string, value = ''): IpNetwork[] {
  if (value.trim() === '') return []
  return value.split(',').map((text) => {
    const network = parseIpNetwork(text.trim())
    if (network !== null) return network
    throw ConfigError.invalid(name, value, 'expected addresses or networks, such as 127.0.0.1,10.0.0.0/8')
  })
}

function maxBrokerPartitionsOf({ properties }: BrokerConfig): number {
  const value = properties.get(MAX_BROKER_PARTITIONS_KEY)?.trim() ?? String(DEFAULT_MAX_BROKER_PARTITIONS)
  if (/^[1-9]\d{0,9}$/.test(value)) return Number(value)
  throw ConfigError.invalid(MAX_BROKER_PARTITIONS_KEY, value, 'expected a positive number of partitions')
}

function maxProducerIdsOf({ properties }: BrokerConfig): number | null {
  const value = properties.get(MAX_PRODUCER_IDS_KEY)?.trim()
  if (value === undefined) return null
  if (/^[1-9]\d{0,9}$/.test(value)) return Number(value)
  throw ConfigError.invalid(MAX_PRODUCER_IDS_KEY, value, 'expected a positive number of producer ids')
}

function scrubLimitOf({ properties }: BrokerConfig): number {
  const value = properties.get(SCRUB_LIMIT_KEY)?.trim() ?? '2000000'
  if (/^(?:0|[1-9]\d{4,14})$/.test(value)) return Number(value)
  throw ConfigError.invalid(SCRUB_LIMIT_KEY, value, 'expected at least 10000 bytes, or 0 to disable scrubbing')
}

function auditIntervalOf({ properties }: BrokerConfig): number {
  const value = properties.get(AUDIT_INTERVAL_KEY)?.trim() ?? (properties.get('ottla.audit.topic') ? '60000' : '0')
  if (/^(?:0|[1-9]\d{2,7})$/.test(value)) return Number(value)
  throw ConfigError.invalid(AUDIT_INTERVAL_KEY, value, 'expected a number of milliseconds from 100 to 99999999, or 0')
}

function safeShutdownTimeoutOf({ properties }: BrokerConfig): number {
  const value = properties.get(SAFE_SHUTDOWN_KEY)?.trim() ?? '0'
  if (/^\d{1,12}$/.test(value)) return Number(value)
  throw ConfigError.invalid(SAFE_SHUTDOWN_KEY, value, 'expected a number of milliseconds, or 0 to stop without waiting')
}

function slowDiskThresholdOf({ properties }: BrokerConfig): number {
  const value = properties.get(SLOW_DISK_KEY)?.trim() ?? '500'
  if (/^(0|[1-9]\d{1,8})$/.test(value)) return Number(value)
  throw ConfigError.invalid(SLOW_DISK_KEY, value, 'expected at least 10 milliseconds, or 0 to disable the detection')
}

function diskTimeoutOf({ properties }: BrokerConfig): number {
  const value = properties.get(DISK_TIMEOUT_KEY)?.trim() ?? '20000'
  if (/^[1-9]\d{3,8}$/.test(value)) return Number(value)
  throw ConfigError.invalid(DISK_TIMEOUT_KEY, value, 'expected a number of milliseconds from 1000 to 999999999')
}

/** Parses the console's limit for searches, in bytes per second. Throws a ConfigError about `name`. */
export function parseSearchLimit(name: string, value = '50000000'): number {
  const trimmed = value.trim()
  if (trimmed === 'unlimited') return Infinity
  if (/^[1-9]\d{0,14}$/.test(trimmed)) return Number(trimmed)
  throw ConfigError.invalid(name, value, 'expected a positive number of bytes, such as 50000000, or unlimited')
}

/** Throws ConfigError if the configuration is not supported. */
export function checkSupported(config: BrokerConfig): void {
  for (const check of supportChecks(config)) check()
}

/** The steps of `checkSupported`, for a caller that reports every failure. */
export function supportChecks(config: BrokerConfig): (() => unknown)[] {
  return [
    () => nodeSettingsOf(config),
    () => parseTopicPolicies(config.properties),
    () => config.isBroker && remoteStorageOf(config),
    () => createAuthorizer(config, () => MetadataImage.EMPTY),
    () => parseConnectionOverrides(config.text('max.connections.per.ip.overrides') ?? ''),
    ...config.listeners.map((listener) => () => checkListener(listener, config)),
  ]
}

function checkListener(listener: ListenerConfig, config: BrokerConfig): void {
  const { name, host, port } = listener
  if (allowsRemoteClients(listener, config)) return
  if (!isLoopback(host)) {
    throw new ConfigError(
      `listener ${name} on ${host} is open to other machines without authentication: set ottla.allow.remote.plaintext=true if this is intended, or bind it to 127.0.0.1, or see docs/operate/security.md`,
      { missingKeys: ['ottla.allow.remote.plaintext', 'ssl.client.auth'] },
    )
  }
  // The node would bind to loopback, and clients on other machines would try in vain to reach the advertised address.
  const advertised = config.advertisedListeners.find((other) => other.name === name)
  if (host === '' && advertised !== undefined && !isLoopback(advertised.host)) {
    throw new ConfigError(
      `listener ${name}://:${port} accepts connections from this machine only, but advertised.listeners sends clients to ${advertised.host}: set ottla.allow.remote.plaintext=true to accept other machines without authentication, or advertise ${name}://localhost:${advertised.port}`,
      { missingKeys: ['ottla.allow.remote.plaintext', 'ssl.client.auth'] },
    )
  }
}

/**
 * The host to bind a listener to. A listener without a host binds to all addresses, as in Apache Kafka, if other
 * machines may use it, and to loopback otherwise. '' means all addresses.
 */
export function bindHostOf(listener: ListenerConfig, config: BrokerConfig): string {
  return listener.host !== '' || allowsRemoteClients(listener, config) ? listener.host : '127.0.0.1'
}

/** True if remote clients may use the listener: it requires authentication, or plaintext is explicitly allowed. */
export function allowsRemoteClients(listener: ListenerConfig, config: BrokerConfig): boolean {
  return readFlag(config, 'ottla.allow.remote.plaintext') || requiresAuthentication(config, listener)
}

/** True for a wildcard address, which clients cannot connect to. */
export function isWildcardAddress(host: string): boolean {
  return host === '' || host === '0.0.0.0' || host === '::'
}
