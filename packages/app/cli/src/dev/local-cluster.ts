/** The directories and settings of the nodes that `ottla dev --brokers N` runs on this machine. */

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Address, NetworkError, randomUuid } from '@ottla/base'
import { CONNECT_PORT, GATEWAY_PORT, REGISTRY_PORT, SQL_PORT } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import { encodeProperties } from '@ottla/io-node/text-files'
import { readMetaProperties } from '@ottla/log'
import { formatStorage } from '@ottla/raft'
import {
  createBootstrapRecords,
  DEV_GROUPS,
  DEV_TIERING,
  devProperties,
  NodeClock,
  NodeDisk,
  NodeNetwork,
  NodeRandom,
} from '@ottla/server'

export interface LocalNode {
  readonly id: number
  readonly dir: string
  /** Its server.properties. */
  readonly config: string
}

export interface LocalClusterOptions {
  readonly brokers: number
  /** The first of consecutive broker ports, or 0 for ephemeral ports. */
  readonly kafkaPort: number
  readonly httpPort: number
  /** Additional broker configs. */
  readonly config: Readonly<Record<string, string>>
  readonly dir: string
  /** The command to suggest if these ports are in use. */
  readonly otherCommand: string
}

const HOST = '127.0.0.1'
const MAX_REPLICATION_FACTOR = 3
const MAX_CONTROLLERS = 5

/** Writes the settings, and formats the directories that are new. Throws CliError if a port is in use. */
export async function prepareLocalCluster(options: LocalClusterOptions): Promise<LocalNode[]> {
  const { brokers, kafkaPort, httpPort, otherCommand, dir } = options
  const ids = Array.from({ length: brokers }, (_, index) => index + 1)
  const kafkaPorts = await findFreePorts(kafkaPort, brokers, otherCommand)
  const controllerPorts = await findFreePorts(controllerPortFor(kafkaPort), brokers, otherCommand)
  // With port 0 in its settings, a broker would have another address after each restart.
  const httpPorts = httpPort === 0 ? await findFreePorts(0, brokers, otherCommand) : httpPortsFrom(httpPort, brokers)
  // Use an odd number, because one more controller would not tolerate more failures.
  const controllers = Math.min(MAX_CONTROLLERS, brokers - ((brokers + 1) % 2))
  // A static quorum, so that the ports can change between runs.
  const voters = ids.slice(0, controllers).map((id) => `${id}@${HOST}:${controllerPorts[id - 1]!}`)
  const nodes = ids.map((id) => ({
    id,
    dir: join(dir, String(id)),
    config: join(dir, String(id), 'server.properties'),
  }))
  const disk = new NodeDisk()
  const known = await readMetaProperties(disk, join(nodes[0]!.dir, 'kafka'))
  const clusterId = known?.clusterId ?? randomUuid(new NodeRandom())
  for (const node of nodes) {
    const logDir = join(node.dir, 'kafka')
    await mkdir(logDir, { recursive: true, mode: 0o700 })
    const properties = propertiesOf(node.id, logDir, { kafkaPorts, controllerPorts, httpPorts }, voters, options)
    await writeFile(node.config, encodeProperties([...properties].map(([key, value]) => `${key}=${value}\n`).join('')))
    await formatStorage({
      disk,
      clock: new NodeClock(),
      random: new NodeRandom(),
      logDirs: [logDir],
      metadataLogDir: logDir,
      nodeId: node.id,
      clusterId,
      controllerEndpoints: null,
      bootstrapRecords: createBootstrapRecords()!,
      ignoreFormatted: true,
    })
  }
  return nodes
}

/** The ports of all brokers, in the order of their ids. */
interface Ports {
  readonly kafkaPorts: readonly number[]
  readonly controllerPorts: readonly number[]
  readonly httpPorts: readonly number[]
}

function propertiesOf(
  id: number,
  logDir: string,
  { kafkaPorts, controllerPorts, httpPorts }: Ports,
  voters: readonly string[],
  { brokers, config, dir }: LocalClusterOptions,
): Map<string, string> {
  const isController = id <= voters.length
  const kafka = `PLAINTEXT://${HOST}:${kafkaPorts[id - 1]!}`
  const properties = devProperties({
    logDir,
    kafkaPort: kafkaPorts[id - 1]!,
    replicationFactor: Math.min(MAX_REPLICATION_FACTOR, brokers),
    config: {
      'process.roles': isController ? 'broker,controller' : 'broker',
      'node.id': String(id),
      listeners: isController ? `${kafka},CONTROLLER://${HOST}:${controllerPorts[id - 1]!}` : kafka,
      'controller.quorum.voters': voters.join(','),
      ...DEV_GROUPS,
      ...DEV_TIERING,
      'ottla.remote.storage': join(dir, 'remote'),
      ...config,
      'ottla.http.address': `${HOST}:${httpPorts[id - 1]!}`,
    },
  })
  properties.delete('controller.quorum.bootstrap.servers')
  return properties
}

/** Skips the default ports of the services. */
function httpPortsFrom(first: number, count: number): number[] {
  const ports = [first]
  for (let port = first + 1; ports.length < count; port++) {
    if (![REGISTRY_PORT, GATEWAY_PORT, CONNECT_PORT, SQL_PORT].includes(port)) ports.push(port)
  }
  return ports
}

function controllerPortFor(kafkaPort: number): number {
  if (kafkaPort === 0) return 0
  return kafkaPort < 50_000 ? kafkaPort + 10_000 : kafkaPort - 10_000
}

/** Returns ports that are currently free. */
async function findFreePorts(first: number, count: number, otherCommand: string): Promise<number[]> {
  const network = new NodeNetwork()
  const candidates = Array.from(
    { length: count },
    (_, index): Address => ({ host: HOST, port: first === 0 ? 0 : first + index }),
  )
  const listeners = await Promise.allSettled(candidates.map(async (address) => await network.listen(address, () => {})))
  const ports: number[] = []
  for (const [index, result] of listeners.entries()) {
    if (result.status === 'fulfilled') {
      ports.push(result.value.address.port)
      await result.value.close()
    } else if (!(result.reason instanceof NetworkError)) {
      throw result.reason
    } else if (ports.length === index) {
      const { port } = candidates[index]!
      throw new CliError(
        `port ${port} on ${HOST} is in use by another process. Stop that process, or use: ${otherCommand}`,
      )
    }
  }
  return ports
}
