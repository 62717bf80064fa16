/**
 * The services that `ottla dev` runs beside its brokers: the schema registry, the gateway, Kafka Connect and SQL. This
 * process owns their ports, and forwards requests to one child process per service.
 */

import type { Clock, Logger } from '@ottla/base'
import type { AuditLog } from '@ottla/dispatch'
import type { DevChildSettings } from '../children/dev-children.ts'
import type { AuditFunctions } from '../children/messages.ts'
import { errorText } from '../process/cli-error.ts'
import { CONNECT_PORT, GATEWAY_PORT, REGISTRY_PORT, SQL_PORT, SQL_PORT_OPTIONS } from './addresses.ts'
import { gatewayPortOptions as portOfGateway } from './gateway-port.ts'
import { LazyService } from './lazy-service.ts'

const HOST = '127.0.0.1'
/** The `error_code` of a service that does not respond. */
const ERROR_CODES = { registry: 50_001, gateway: 500, connect: 500, sql: SQL_PORT_OPTIONS.errorCode }

export interface DevServiceOptions {
  readonly httpPort: number
  readonly registryPort?: number
  readonly gatewayPort?: number
  readonly connectPort?: number
  readonly sqlPort?: number
  /** Websites whose pages may use the gateway. */
  readonly allowOrigin?: readonly string[]
  /** Files or packages with custom connectors. */
  readonly connector: readonly string[]
  /** False: the stored connectors do not run, but users can change and delete them. */
  readonly connectors: boolean
}

export interface DevServices {
  readonly registry: LazyService
  readonly gateway: LazyService
  readonly connect: LazyService
  readonly sql: LazyService
  /** Records changes made through the registry, Connect and the SQL server. */
  audit: AuditLog | null
}

/** `brokers` is called when a service starts. */
export async function startDevServices(
  {
    httpPort,
    registryPort,
    gatewayPort: gatewayPortOptions,
    connectPort,
    sqlPort,
    connector,
    connectors,
    allowOrigin = [],
    dataDir,
  }: DevServiceOptions & { readonly dataDir: string | null },
  brokers: () => readonly string[],
  world: { readonly clock: Clock; readonly logger: Logger },
): Promise<DevServices> {
  const functions: AuditFunctions = { record: (event) => services.audit?.record(event) }
  const gatewayOptions = portOfGateway(allowOrigin)
  const start = (name: keyof typeof ERROR_CODES, port: number, extraOptions = {}): Promise<LazyService> =>
    LazyService.start(
      { ...extraOptions, host: HOST, port, mayUseOtherPort: true, errorCode: ERROR_CODES[name] },
      async (address) => {
        const { ChildService } = await import('../children/child-service.ts')
        const settings = (): DevChildSettings => ({
          address,
          brokers: brokers(),
          connectors: connector,
          runsConnectors: connectors,
          registry: registry.url,
          dataDir,
          allowedOrigins: allowOrigin,
        })
        const child = new ChildService({ name, settings, functions, ...world })
        await child.open()
        return {
          app: { fetch: (_, env) => child.serve(env as Parameters<typeof child.serve>[0]) },
          notReady: () => child.notReady(),
          close: () => child.close(),
        }
      },
    )
  // With --http-port 0, the other services take any free port, too.
  const defaultPort = (port: number): number => (httpPort === 0 ? 0 : port)
  const registry: LazyService = await start('registry', registryPort ?? defaultPort(REGISTRY_PORT))
  const connect = await start('connect', connectPort ?? defaultPort(CONNECT_PORT), { forwardsMetrics: true })
  const gateway = await start('gateway', gatewayPortOptions ?? defaultPort(GATEWAY_PORT), gatewayOptions)
  const sql = await start('sql', sqlPort ?? defaultPort(SQL_PORT), SQL_PORT_OPTIONS)
  const services: DevServices = { registry, gateway, connect, sql, audit: null }
  return services
}

/** Starts Connect eagerly, because connectors must run without waiting for a request. */
export function runConnectors(connect: LazyService): void {
  connect.open().catch((error: unknown) => {
    process.stderr.write(`ottla: the connectors do not run: ${errorText(error)}\n`)
  })
}

/** Starts the SQL server eagerly, for its persistent queries. */
export function runQueries(sql: LazyService): void {
  sql.open().catch((error: unknown) => {
    process.stderr.write(`ottla: the persistent SQL queries do not run: ${errorText(error)}\n`)
  })
}
