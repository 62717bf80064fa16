/** A SQL server on its own HTTP port. */
import { formatAddress } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import type { SqlServer, SqlServerOptions } from '@ottla/sql-server'
import { defaultRegistryUrl, SQL_PORT_OPTIONS } from './addresses.ts'
import { type CallerSettings, checkCallers, checkUrls, impersonationOptions, proxyOptions } from './callers.ts'
import { defaultAdvertisedHost, LazyService, type LazyServiceOptions } from './lazy-service.ts'

export interface SqlSettings
  extends CallerSettings,
    Pick<SqlServerOptions, 'limits' | 'sessionTimeoutMs' | 'stateDir' | 'numStandbyReplicas' | 'isRegistryConfigured'> {
  /** Where other servers reach this one. Default: its host and its port. */
  readonly ownUrl?: string | undefined
}

export interface SqlServiceOptions
  extends SqlSettings,
    Pick<LazyServiceOptions, 'host' | 'port' | 'keepAlive' | 'tls'> {}

/** Rejects with CliError if the options are insecure. */
export async function startSql(options: SqlServiceOptions): Promise<LazyService<SqlServer>> {
  const { host, port, tls, keepAlive } = options
  checkCallers('the SQL server', host, options.cluster)
  checkUrls(options.registry, options.ownUrl)
  const httpOptions = { ...SQL_PORT_OPTIONS, ...proxyOptions(options), host, port, keepAlive, tls }
  return await LazyService.start(httpOptions, (address) => {
    const own = formatAddress({ host: defaultAdvertisedHost(host), port: address.port })
    return openSql({ ...options, ownUrl: options.ownUrl ?? `${tls === undefined ? 'http' : 'https'}://${own}` })
  })
}

export async function openSql(settings: SqlSettings & { readonly ownUrl: string }): Promise<SqlServer> {
  const { SqlServer: Opened } = await import('@ottla/sql-server')
  const { registryOptions } = await import('@ottla/service-kit')
  const { renderMetrics } = await import('../http/app.ts')
  const { cluster, limits, sessionTimeoutMs, ownUrl, registry = defaultRegistryUrl() } = settings
  const own: KafkaOptions = { ...cluster, clientId: 'ottla-sql', callTimeoutMs: 60_000, missingTopicTimeoutMs: 5000 }
  return await Opened.start({
    ...(await impersonationOptions({ ...settings, registry }, 'ottla-sql')),
    kafka: new Kafka({ ...own, registry: registryOptions(registry, ownLogin(cluster)) }),
    ownUrl: ownUrl.replace(/\/$/, ''),
    isRegistryConfigured: settings.isRegistryConfigured ?? settings.registry !== undefined,
    renderMetrics,
    limits,
    sessionTimeoutMs,
    stateDir: settings.stateDir,
    numStandbyReplicas: settings.numStandbyReplicas,
  })
}

function ownLogin({ sasl }: KafkaOptions): { readonly name: string; readonly password: string } | null {
  return sasl !== undefined && 'password' in sasl ? { name: sasl.username, password: sasl.password } : null
}
