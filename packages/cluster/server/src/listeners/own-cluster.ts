import { type Address, type Network, NetworkError } from '@ottla/base'
import { NodeNetwork } from '@ottla/io-node'
import { isEveryAddress } from '../config/settings.ts'
import type { KafkaNode } from '../kafka-node.ts'
import type { RealSecurity } from '../security/node-security.ts'

/** A listener of a broker, as data for another process of its machine. */
export interface OwnListener {
  readonly name: string
  readonly hasTls: boolean
  readonly advertised: Address
  /** Where this machine reaches its port. */
  readonly direct: Address
}

export function ownListener(node: KafkaNode, name: string): OwnListener {
  const hasTls = node.config.securityProtocols.get(name)!.endsWith('SSL')
  const { host, port } = node.metadataImage.cluster.broker(node.nodeId)!.listeners.get(name)!
  const bound = node.addresses.get(name)!
  const direct = isEveryAddress(bound.host) ? { host: '127.0.0.1', port: bound.port } : bound
  return { name, hasTls, advertised: { host, port }, direct }
}

/**
 * The way of a client beside a broker to the cluster of this broker. It knows the brokers by the addresses that they
 * advertise. This machine may not reach its own one, for example behind a load balancer, so connections to this broker
 * go directly to its port.
 */
export function ownNetwork({ name, hasTls, advertised, direct }: OwnListener, security: RealSecurity): Network {
  const plain = new NodeNetwork()
  const [own, others] = hasTls ? [security.ownNetwork(name), security.tlsNetwork(name)] : [plain, plain]
  // Without `advertised.listeners`, a broker responds with the address that the client has used.
  const isOwn = (one: Address): boolean =>
    [advertised, direct].some((other) => one.host === other.host && one.port === other.port)
  return {
    listen: () => Promise.reject(new NetworkError('a client does not listen', 'EINVAL')),
    connect: (address) => (isOwn(address) ? own.connect(direct) : others.connect(address)),
  }
}
