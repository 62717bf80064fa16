/** What the services share that act with the credentials of each caller: the gateway and the SQL server. */

import { LoginThrottle } from '@ottla/base'
import { Kafka, type KafkaOptions, type RegistryOptions, type SaslOptions } from '@ottla/client'
import type { GatewayOptions } from '@ottla/gateway'
import type { CallersOptions, Credentials } from '@ottla/gateway/callers'
import { NodeClock } from '@ottla/io-node'
import { isLoopback, networksOf } from '@ottla/server'
import { clientHostOf } from '../login/client-host.ts'
import { hasCredentials } from '../login/listed-users.ts'
import { CliError } from '../process/cli-error.ts'
import type { LazyServiceOptions } from './lazy-service.ts'

const CHECK_MS = 30_000
/** The default of `connection.failed.authentication.delay.ms`. */
const FIRST_DELAY_MS = 100

export interface CallerSettings {
  /** With `sasl`, callers must log in, and their credentials take the place of these. */
  readonly cluster: KafkaOptions
  /** The URL of the schema registry. Without a login in it, the registry gets the credentials of the caller. */
  readonly registry?: string | undefined
  /** Networks, separated by commas. */
  readonly trustedProxies?: string | undefined
  /** Credentials and rights that are in use are checked again after this time, in ms. Default 30 s. */
  readonly checkMs?: number | undefined
}

/** Throws CliError if strangers could use the service. */
export function checkCallers(service: string, host: string, cluster: KafkaOptions): void {
  if (cluster.sasl !== undefined) return
  if (hasCredentials(cluster))
    throw wrong('every caller would have the rights of the client certificate: use a listener with SASL')
  if (!isLoopback(host))
    throw wrong(`without authentication, ${service} listens only on loopback, not on ${host}: use a listener with SASL`)
}

export function checkUrls(...urls: readonly (string | undefined)[]): void {
  for (const url of urls) {
    if (url === undefined || /^https?:$/.test(URL.parse(url)?.protocol ?? '')) continue
    throw wrong('a URL must begin with http:// or https://')
  }
}

export function proxyOptions({
  cluster,
  trustedProxies,
}: CallerSettings): Pick<LazyServiceOptions, 'isBehindProxy' | 'checkReader'> {
  const isBehindProxy = cluster.sasl !== undefined && trustedProxies !== undefined
  return isBehindProxy ? { isBehindProxy, checkReader: () => Promise.resolve(null) } : {}
}

export function callerOptions(
  settings: CallerSettings,
  clientId: string,
): CallersOptions & Pick<GatewayOptions, 'hostOf'> {
  const { cluster, registry, checkMs = CHECK_MS } = settings
  const proxies = networksOf('--trusted-proxies', settings.trustedProxies)
  const clock = cluster.world?.clock ?? new NodeClock()
  const connect = (credentials: Credentials | null): Kafka =>
    new Kafka({
      ...cluster,
      clientId,
      callTimeoutMs: 15_000,
      missingTopicTimeoutMs: 0,
      ...(credentials !== null && { sasl: saslOf(cluster.sasl!, credentials) }),
      registry: registry === undefined ? undefined : registryOf(registry, credentials),
    })
  return {
    connect,
    login: cluster.sasl === undefined ? null : new LoginThrottle(clock, FIRST_DELAY_MS),
    hostOf: (request) => clientHostOf(request, proxies),
    clock,
    checkMs,
  }
}

function saslOf(own: SaslOptions, credentials: Credentials): SaslOptions {
  if ('bearer' in credentials) return { mechanism: 'oauthbearer', token: () => ({ value: credentials.bearer }) }
  const mechanism = 'password' in own ? own.mechanism : 'plain'
  return { mechanism, username: credentials.name, password: credentials.password }
}

export function registryOf(url: string, credentials: Credentials | null): RegistryOptions {
  if (credentials === null || new URL(url).username !== '') return { url }
  if ('bearer' in credentials) return { url, authentication: { token: credentials.bearer } }
  return { url, authentication: { username: credentials.name, password: credentials.password } }
}

export function wrong(message: string): CliError {
  return new CliError(message, { exitCode: 2 })
}
