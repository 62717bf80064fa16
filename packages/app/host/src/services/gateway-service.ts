/** A gateway on its own HTTP port. */
import { MetricRegistry } from '@ottla/base'
import type { Gateway } from '@ottla/gateway'
import {
  type CallerSettings,
  checkCallers,
  checkUrls,
  impersonationOptions,
  proxyOptions,
  usageError,
} from './callers.ts'
import { gatewayPortOptions } from './gateway-port.ts'
import { LazyService, type LazyServiceOptions } from './lazy-service.ts'

const MIN_SECRET_LENGTH = 32

export interface GatewaySettings extends CallerSettings {
  readonly allowedOrigins?: readonly string[] | undefined
  /** Encrypts tokens. Default: a random secret. */
  readonly secret?: string | undefined
  /** The advertised URL of this instance. Default: the URL that the caller used. */
  readonly ownUrl?: string | undefined
}

export interface GatewayServerOptions extends GatewaySettings, Pick<LazyServiceOptions, 'host' | 'port' | 'keepAlive'> {
  readonly tls?: LazyServiceOptions['tls']
}

/** Rejects with CliError if the options are insecure. */
export async function startGateway(options: GatewayServerOptions): Promise<LazyService<Gateway>> {
  const { host, port, tls, keepAlive, cluster, secret } = options
  checkCallers('the gateway', host, cluster)
  if (secret !== undefined && secret.length < MIN_SECRET_LENGTH) {
    throw usageError(
      `the token secret must be at least ${MIN_SECRET_LENGTH} characters long. Generate one with \`openssl rand -hex 32\``,
    )
  }
  checkUrls(options.registry, options.ownUrl)
  const httpOptions = { ...gatewayPortOptions(options.allowedOrigins), host, port, keepAlive, ...(tls && { tls }) }
  const metrics = new MetricRegistry()
  return await LazyService.start({ ...httpOptions, ...proxyOptions(options), metrics }, () =>
    openGateway(options, metrics),
  )
}

export async function openGateway(
  settings: GatewaySettings,
  metrics: MetricRegistry = new MetricRegistry(),
): Promise<Gateway> {
  const { allowedOrigins = [], secret = null } = settings
  const { Gateway: Opened } = await import('@ottla/gateway')
  const ownUrl = settings.ownUrl?.replace(/\/$/, '') ?? null
  return new Opened({
    ...(await impersonationOptions(settings, 'ottla-gateway')),
    allowedOrigins,
    secret,
    ownUrl,
    metrics,
  })
}
