/** The nodes of a new cluster, and the server.properties of each. */
import { isIP } from 'node:net'
import { isLoopback } from '@ottla/base'
import { CliError } from '@ottla/host/process'

export interface PlannedNode {
  readonly id: number
  /** The name or IP address that clients and other nodes use. */
  readonly host: string
  /** Additional host names and addresses. */
  readonly aliases: readonly string[]
  /** The port for clients. Controllers use the next one, and brokers the one after that. */
  readonly port: number
  readonly isController: boolean
}

const DEFAULT_PORT = 9092
const HTTP_PORT = 8080
/** Avoids the ports right after 8080, which the registry and Connect use. */
const HTTP_PORT_STEP = 100
const MAX_CONTROLLERS = 3
/** The common name in the certificates of all nodes. */
export const NODE_NAME = 'node'

/** Parses arguments such as `kafka-1.example.com:9092,10.0.0.1`. Throws CliError. */
export function planNodes(texts: readonly string[]): PlannedNode[] {
  // A quorum of two fails if either voter does, so a single controller is more available.
  const controllers = texts.length < MAX_CONTROLLERS ? 1 : MAX_CONTROLLERS
  const nodes = texts.map((text, index): PlannedNode => {
    const [first = '', ...aliases] = text.split(',')
    const match = /^(?:\[([\da-f:.]+)\]|([^:]+))(?::(\d{1,5}))?$/i.exec(first)
    const host = match?.[1] ?? match?.[2] ?? ''
    const port = Number(match?.[3] ?? DEFAULT_PORT)
    if (![host, ...aliases].every(isHost) || port < 1 || port > 65_533) {
      throw new CliError(`invalid host "${text}": expected HOST, HOST:PORT or HOST,OTHER_NAME`, { exitCode: 2 })
    }
    return { id: index + 1, host, aliases, port, isController: index < controllers }
  })
  checkDistinctPorts(nodes)
  return nodes
}

/** Throws CliError. */
export function checkDistinctPorts(nodes: readonly PlannedNode[]): void {
  const addresses = new Set(
    nodes.flatMap(({ host, port }) => [0, 1, 2].map((portOffset) => `${host}:${port + portOffset}`)),
  )
  if (addresses.size < 3 * nodes.length) {
    throw new CliError('two nodes have overlapping ports: each node uses its port and the next two', { exitCode: 2 })
  }
}

function isHost(text: string): boolean {
  return isIP(text) !== 0 || /^(?!-)[a-z\d-]{1,63}(\.[a-z\d-]{1,63})*$/i.test(text)
}

/** `host:port`. */
export function addressOf({ host, port }: PlannedNode, portOffset = 0): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port + portOffset}`
}

export function isSameMachine(a: PlannedNode, b: PlannedNode): boolean {
  return a.host === b.host || (isLoopback(a.host) && isLoopback(b.host))
}

/** Nodes on one machine need different HTTP ports. */
function httpPortOf(node: PlannedNode, nodes: readonly PlannedNode[]): number {
  const taken = nodes
    .filter((candidate) => isSameMachine(candidate, node))
    .flatMap(({ port }) => [port, port + 1, port + 2])
  const before = nodes.findLast((candidate) => candidate.id < node.id && isSameMachine(candidate, node))
  let port = before === undefined ? HTTP_PORT : httpPortOf(before, nodes) + HTTP_PORT_STEP
  while (taken.includes(port)) port += HTTP_PORT_STEP
  return port
}

/** A node's server.properties, with paths relative to the file's directory. */
export function serverProperties(node: PlannedNode, nodes: readonly PlannedNode[], admin: string): string {
  const replicationFactor = Math.min(3, nodes.length)
  const inSync = replicationFactor === 3 ? 2 : 1
  // A single node needs to expose only its client listener.
  const isSingleNode = nodes.length === 1
  const innerAddress = (node: PlannedNode, portOffset: number): string =>
    addressOf(isSingleNode ? { ...node, host: 'localhost' } : node, portOffset)
  const controllers = nodes.filter(({ isController }) => isController)
  // A node with only loopback names binds only to loopback.
  const isLocal = [node.host, ...node.aliases].every(isLoopback)
  const listener = (portOffset: number): string =>
    isLocal ? addressOf(node, portOffset) : `:${node.port + portOffset}`
  const innerListener = (portOffset: number): string =>
    isSingleNode ? innerAddress(node, portOffset) : listener(portOffset)
  return `process.roles=${node.isController ? 'broker,controller' : 'broker'}
node.id=${node.id}
log.dirs=data
controller.quorum.bootstrap.servers=${controllers.map((controller) => innerAddress(controller, 1)).join()}

# Clients use CLIENTS and log in with a password. Nodes use NODES and CONTROLLER, and authenticate with certificates.
listeners=CLIENTS://${listener(0)},NODES://${innerListener(2)}${node.isController ? `,CONTROLLER://${innerListener(1)}` : ''}
advertised.listeners=CLIENTS://${addressOf(node)},NODES://${innerAddress(node, 2)}${node.isController ? `,CONTROLLER://${innerAddress(node, 1)}` : ''}
listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL
inter.broker.listener.name=NODES
controller.listener.names=CONTROLLER
ssl.client.auth=required
ssl.keystore.type=PEM
ssl.keystore.location=node.pem
ssl.truststore.type=PEM
ssl.truststore.location=ca.pem
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;

# Other users may do only what an ACL allows.
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:${admin};User:CN=${NODE_NAME}
# If you enable OAUTHBEARER, its tokens cannot impersonate super users or users with a password.
ottla.oauthbearer.deny.local.users=true

# The console, /metrics, /healthz and /readyz, for this machine only.
ottla.http.address=127.0.0.1:${httpPortOf(node, nodes)}

default.replication.factor=${replicationFactor}
min.insync.replicas=${inSync}
offsets.topic.replication.factor=${replicationFactor}
transaction.state.log.replication.factor=${replicationFactor}
transaction.state.log.min.isr=${inSync}
share.coordinator.state.topic.replication.factor=${replicationFactor}
share.coordinator.state.topic.min.isr=${inSync}
`
}
