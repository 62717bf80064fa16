/** A gateway on its own HTTP port. */
import { Kafka, type KafkaOptions, type RegistryOptions, type SaslOptions } from '@ottla/client'
import { LoginThrottle } from '@ottla/dispatch'
import type { Gateway, GatewayOptions } from '@ottla/gateway'
import { NodeClock } from '@ottla/io-node'
import { isLoopback, networksOf } from '@ottla/server'
import { clientHostOf } from '../login/client-host.ts'
import { hasCredentials } from '../login/listed-users.ts'
import { CliError } from '../process/cli-error.ts'
import { gatewayPort } from './gateway-port.ts'
import { LazyService, type LazyServiceOptions } from './lazy-service.ts'

const CHECK_MS = 30_000
/** The default of `connection.failed.authentication.delay.ms`. */
const FIRST_DELAY_MS = 100
const MIN_SECRET_LENGTH = 32

type Credentials = Parameters<GatewayOptions['connect']>[0]

export interface GatewaySettings {
  /** With `sasl`, callers must log in, and their credentials take the place of these. */
  readonly cluster: KafkaOptions
  /** The URL of the schema registry. Without a login in it, the registry gets the credentials of the caller. */
  readonly registry?: string | undefined
  readonly allowedOrigins?: readonly string[] | undefined
  /** For tokens. Default: a random one. */
  readonly secret?: string | undefined
  /** The URL that reaches this gateway and no other. Default: the one that a caller uses. */
  readonly ownUrl?: string | undefined
  /** Networks, separated by commas. */
  readonly trustedProxies?: string | undefined
  /** Credentials and rights that are in use are checked again after this time, in ms. Default 30 s. */
  readonly checkMs?: number | undefined
}

export interface GatewayServerOptions extends GatewaySettings, Pick<LazyServiceOptions, 'host' | 'port' | 'keepAlive'> {
  readonly tls?: LazyServiceOptions['tls']
}

/** Rejects with CliError if the options would let strangers in. */
export async function startGateway(options: GatewayServerOptions): Promise<LazyService<Gateway>> {
  const { host, port, tls, keepAlive, cluster, secret } = options
  const hasLogin = cluster.sasl !== undefined
  if (!hasLogin && hasCredentials(cluster)) {
    throw wrong('every caller would have the rights of the client certificate: use a listener with SASL')
  }
  if (!hasLogin && !isLoopback(host)) {
    throw wrong(
      `without authentication, the gateway listens only on loopback, not on ${host}: use a listener with SASL`,
    )
  }
  if (secret !== undefined && secret.length < MIN_SECRET_LENGTH) {
    throw wrong(`the secret for tokens needs ${MIN_SECRET_LENGTH} characters or more: try \`openssl rand -hex 32\``)
  }
  for (const url of [options.registry, options.ownUrl]) {
    if (url === undefined || /^https?:$/.test(URL.parse(url)?.protocol ?? '')) continue
    throw wrong('a URL must begin with http:// or https://')
  }
  const isBehindProxy = hasLogin && options.trustedProxies !== undefined
  const served = { ...gatewayPort(options.allowedOrigins), host, port, keepAlive, ...(tls && { tls }) }
  const proxied = isBehindProxy ? { isBehindProxy, checkReader: () => Promise.resolve(null) } : {}
  return await LazyService.start({ ...served, ...proxied }, () => openGateway(options))
}

export async function openGateway(settings: GatewaySettings): Promise<Gateway> {
  const { cluster, registry, allowedOrigins = [], secret = null, checkMs = CHECK_MS } = settings
  const { Gateway: Opened } = await import('@ottla/gateway')
  const proxies = networksOf('--trusted-proxies', settings.trustedProxies)
  const clock = cluster.world?.clock ?? new NodeClock()
  const connect = (credentials: Credentials): Kafka =>
    new Kafka({
      ...cluster,
      clientId: 'ottla-gateway',
      callTimeoutMs: 15_000,
      missingTopicTimeoutMs: 0,
      ...(credentials !== null && { sasl: saslOf(cluster.sasl!, credentials) }),
      registry: registry === undefined ? undefined : registryOf(registry, credentials),
    })
  return new Opened({
    connect,
    login: cluster.sasl === undefined ? null : new LoginThrottle(clock, FIRST_DELAY_MS),
    hostOf: (request) => clientHostOf(request, proxies),
    clock,
    checkMs,
    allowedOrigins,
    secret,
    ownUrl: settings.ownUrl?.replace(/\/$/, '') ?? null,
  })
}

function saslOf(own: SaslOptions, credentials: NonNullable<Credentials>): SaslOptions {
  if ('bearer' in credentials) return { mechanism: 'oauthbearer', token: () => ({ value: credentials.bearer }) }
  const mechanism = 'password' in own ? own.mechanism : 'plain'
  return { mechanism, username: credentials.name, password: credentials.password }
}

function registryOf(url: string, credentials: Credentials): RegistryOptions {
  if (credentials === null || new URL(url).username !== '') return { url }
  if ('bearer' in credentials) return { url, authentication: { token: credentials.bearer } }
  return { url, authentication: { username: credentials.name, password: credentials.password } }
}

function wrong(message: string): CliError {
  return new CliError(message, { exitCode: 2 })
}
