/** A Kafka Connect worker with its HTTP port. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Address, formatAddress } from '@ottla/base'
import { CONNECT_CONFIG_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import type { Connector } from '@ottla/connect'
import type { ServiceLogin } from '../login/service-login.ts'
import { CliError } from '../process/cli-error.ts'
import { defaultAdvertisedHost, LazyService, type LazyServiceOptions, type Service } from './lazy-service.ts'

export interface ConnectServerOptions {
  readonly host: string
  readonly port: number
  /** The host name advertised to other workers. Default: see `defaultAdvertisedHost`. */
  readonly advertisedHost?: string | undefined
  /** Default: the port on which it listens. */
  readonly advertisedPort?: number | undefined
  /** Missing: HTTP without TLS. */
  readonly tls?: LazyServiceOptions['tls']
  readonly keepAlive?: LazyServiceOptions['keepAlive']
  readonly connect: () => Promise<Kafka>
  /** Files or packages with custom connectors. */
  readonly connectors: readonly string[]
  /** False: no connector runs here, but users can change and delete them. Default: true. */
  readonly runsConnectors?: boolean
  /** The settings of the worker. */
  readonly props: Readonly<Record<string, string>>
  /** null or missing: everybody who reaches the port may change connectors. */
  readonly login?: ServiceLogin | null
}

/** For `ottla dev` and tests: one partition suffices, and connector progress is visible immediately. */
export const DEV_CONNECT_PROPS: Readonly<Record<string, string>> = {
  'offset.storage.partitions': '1',
  'status.storage.partitions': '1',
  'offset.flush.interval.ms': '1000',
}

export async function startConnect(options: ConnectServerOptions): Promise<LazyService> {
  const { host, port, tls, keepAlive } = options
  return await LazyService.start({ host, port, tls, keepAlive, errorCode: 500, forwardsMetrics: true }, (address) =>
    openConnect(options, address),
  )
}

/** `host` and `port` are the bound address of the worker's HTTP server. */
export async function openConnect(
  options: Omit<ConnectServerOptions, 'host' | 'port'>,
  { host, port }: Address,
): Promise<Service> {
  const { connect, connectors, runsConnectors = true, props, login = null } = options
  const { Plugins, Worker } = await import('@ottla/connect')
  const { connectApp } = await import('@ottla/connect/http')
  const { renderMetrics } = await import('../http/app.ts')
  const { ReadinessProbe, serviceContext } = await import('@ottla/service-kit')
  const plugins = new Plugins((await Promise.all(connectors.map(loadConnectors))).flat())
  const kafka = await connect()
  const context = serviceContext(kafka)
  try {
    const { readOnlyReason } = await import('@ottla/platform')
    const reason = await readOnlyReason(kafka, props['config.storage.topic'] ?? CONNECT_CONFIG_TOPIC)
    if (reason !== null && runsConnectors) {
      throw new CliError(`the connectors cannot start before their offsets are back: ${reason}`)
    }
    const worker = await Worker.start({
      ...context,
      props,
      plugins,
      runsConnectors,
      address: formatAddress({
        host: options.advertisedHost ?? defaultAdvertisedHost(host),
        port: options.advertisedPort ?? port,
      }),
      hasTls: options.tls !== undefined,
      hasAuthentication: login !== null,
    })
    const close = async (): Promise<void> => {
      await login?.close()
      await worker.close()
      await kafka.close()
    }
    const app = connectApp(worker, renderMetrics)
    const probe = new ReadinessProbe(kafka, context.clock)
    return { app: login?.protectConnect(app) ?? app, notReady: () => worker.notReady() ?? probe.notReady(), close }
  } catch (error) {
    await kafka.close()
    throw error
  }
}

/** Loads the connectors that a module exports. `name` is a file or an installed package. */
async function loadConnectors(name: string): Promise<Connector[]> {
  const isFile = /^[./]/.test(name)
  const found = (await import(isFile ? pathToFileURL(resolve(name)).href : name).catch((error: unknown) => {
    throw new CliError(`failed to load connector ${name}: ${(error as Error).message}`, { exitCode: 2 })
  })) as Readonly<Record<string, unknown>>
  const isConnector = (value: unknown): value is Connector =>
    typeof value === 'object' && value !== null && 'class' in value && 'config' in value
  const connectors = Object.values(found).filter(isConnector)
  if (connectors.length > 0) return connectors
  throw new CliError(`${name} does not export a connector. Define one with \`sourceConnector\` or \`sinkConnector\``, {
    exitCode: 2,
  })
}
