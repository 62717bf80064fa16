/** The services that `ottla dev` runs beside its brokers: the schema registry and Kafka Connect. */
import type { Kafka } from '@ottla/client'
import { errorText } from '../process/cli-error.ts'
import { CONNECT_PORT, REGISTRY_PORT } from './addresses.ts'
import { startConnect } from './connect-server.ts'
import type { LazyService } from './lazy-service.ts'
import { startRegistry } from './registry-server.ts'

const HOST = '127.0.0.1'
/** As in all topics of `ottla dev`, one partition is enough. The console shows at once how far a connector is. */
const CONNECT_PROPS = {
  'offset.storage.partitions': '1',
  'status.storage.partitions': '1',
  'offset.flush.interval.ms': '1000',
}

export interface DevServiceOptions {
  readonly httpPort: number
  readonly registryPort?: number
  readonly connectPort?: number
  /** Files or packages with connectors of the user. */
  readonly connector: readonly string[]
}

export interface DevServices {
  readonly registry: LazyService
  readonly connect: LazyService
}

/** `brokers` is called when a service opens its client. */
export async function startDevServices(
  { httpPort, registryPort, connectPort, connector }: DevServiceOptions,
  brokers: () => readonly string[],
): Promise<DevServices> {
  const clientOf = (clientId: string) => async (): Promise<Kafka> => {
    const { Kafka: Client } = await import('@ottla/client')
    return new Client({ brokers: brokers(), clientId, logger: 'error' })
  }
  // With --http-port 0, the other services take any free port, too.
  const defaultPort = (port: number): number => (httpPort === 0 ? 0 : port)
  const registry = await startRegistry({
    host: HOST,
    port: registryPort ?? defaultPort(REGISTRY_PORT),
    connect: clientOf('ottla-registry'),
  })
  const connect = await startConnect({
    host: HOST,
    port: connectPort ?? defaultPort(CONNECT_PORT),
    connect: clientOf('ottla-connect'),
    connectors: connector,
    props: CONNECT_PROPS,
  })
  return { registry, connect }
}

/** If this topic exists, somebody has created connectors. */
export const CONNECTORS_TOPIC = 'connect-configs'

/** Connectors must run even if nobody asks for their state. */
export function runConnectors(connect: LazyService): void {
  connect.open().catch((error: unknown) => {
    process.stderr.write(`ottla: the connectors do not run: ${errorText(error)}\n`)
  })
}
