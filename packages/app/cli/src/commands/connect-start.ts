/** `ottla connect start`: a worker that runs connectors. */
import { Kafka } from '@ottla/client'
import { CONNECTORS_TOPIC, startConnect } from '@ottla/host'
import { CONNECT_PORT } from '@ottla/host/addresses'
import { ServiceLogin } from '@ottla/host/login'
import { StopWish } from '@ottla/host/process'
import { type ClusterOptions, propertiesOf } from '../client/cluster.ts'
import { DEFAULT_CLUSTER } from '../client/default-cluster.ts'
import { kafkaOptionsOf } from '../client/properties.ts'

export interface ConnectStartOptions extends ClusterOptions {
  readonly port?: number
  readonly users?: string
  readonly connector: readonly string[]
  /** False after --no-connectors. */
  readonly connectors: boolean
}

const HOST = '127.0.0.1'
/** The properties of a worker that describe its client. All others are for Connect itself. */
const CLIENT_PROPERTY = /^(bootstrap\.servers|security\.protocol|sasl\..*|ssl\..*|client\.id|request\.timeout\.ms)$/

export async function connectStart(options: ConnectStartOptions): Promise<void> {
  const all = await propertiesOf(options)
  const clientProperties = new Map([...all].filter(([name]) => CLIENT_PROPERTY.test(name)))
  const { brokers, ...client } = await kafkaOptionsOf(clientProperties)
  const addresses = brokers as readonly string[]
  const cluster = { ...client, brokers: addresses.length === 0 ? [DEFAULT_CLUSTER] : addresses }
  const wanted = options.port ?? portOf(all.get('listeners'))
  const topic = all.get('config.storage.topic') ?? CONNECTORS_TOPIC
  const service = await startConnect({
    host: HOST,
    port: wanted,
    connect: async () => new Kafka({ clientId: 'ottla-connect', logger: 'info', ...cluster }),
    login: await ServiceLogin.for({ ...cluster, logger: 'error' }, topic, options.users),
    connectors: options.connector,
    runsConnectors: options.connectors,
    props: Object.fromEntries(all),
  })
  try {
    await service.open()
    const { port } = service.address
    const note = wanted === 0 || port === wanted ? '' : `   (port ${wanted} is in use)`
    process.stdout.write(`connect: ${service.url}${note}\n`)
    const stop = new StopWish()
    await stop.wanted
    stop.close()
  } finally {
    await service.close()
  }
}

/** Kafka's `listeners=http://:8083` names the port. */
function portOf(listeners: string | undefined): number {
  const [, port] = /:(\d+)\s*(?:,|$)/.exec(listeners ?? '') ?? []
  return port === undefined ? CONNECT_PORT : Number(port)
}
