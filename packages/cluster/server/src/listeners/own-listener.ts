import { type Address, type Network, NetworkError } from '@ottla/base'
import { NodeNetwork } from '@ottla/io-node'
import { isWildcardAddress } from '../config/settings.ts'
import type { KafkaNode } from '../kafka-node.ts'
import type { RealSecurity } from '../security/node-security.ts'

/** A serializable description of a broker's listener, for another process on the same machine. */
export interface OwnListener {
  readonly name: string
  readonly hasTls: boolean
  readonly advertised: Address
  /** The locally reachable address. */
  readonly direct: Address
}

export function ownListener(node: KafkaNode, name: string): OwnListener {
  const hasTls = node.config.securityProtocols.get(name)!.endsWith('SSL')
  const { host, port } = node.metadataImage.cluster.broker(node.nodeId)!.listeners.get(name)!
  const bound = node.addresses.get(name)!
  const direct = isWildcardAddress(bound.host) ? { host: '127.0.0.1', port: bound.port } : bound
  return { name, hasTls, advertised: { host, port }, direct }
}

/**
 * The network for a client that runs next to a broker. That broker's advertised address may be unreachable locally, for
 * example behind a load balancer, so connections to it go directly to its port.
 */
export function ownNetwork({ name, hasTls, advertised, direct }: OwnListener, security: RealSecurity): Network {
  const plain = new NodeNetwork()
  const [own, others] = hasTls ? [security.ownNetwork(name), security.tlsNetwork(name)] : [plain, plain]
  // Without `advertised.listeners`, a broker responds with the address that the client has used.
  const isOwn = (address: Address): boolean =>
    [advertised, direct].some((other) => address.host === other.host && address.port === other.port)
  return {
    listen: () => Promise.reject(new NetworkError('a client network cannot accept connections', 'EINVAL')),
    connect: (address) => (isOwn(address) ? own.connect(direct) : others.connect(address)),
  }
}
