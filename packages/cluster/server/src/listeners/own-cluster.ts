import { type Address, type Network, NetworkError } from '@ottla/base'
import { NodeNetwork } from '@ottla/io-node'
import { isEveryAddress } from '../config/settings.ts'
import type { KafkaNode } from '../kafka-node.ts'
import type { RealSecurity } from '../security/node-security.ts'

/**
 * The way of a client inside a broker to the cluster of this broker. It knows the brokers by the addresses that they
 * advertise. This machine may not reach its own one, for example behind a load balancer, so connections to this broker
 * go directly to its port.
 */
export function ownCluster(
  node: KafkaNode,
  listener: string,
  security: RealSecurity,
): { readonly address: Address; readonly network: Network } {
  const hasTls = node.config.securityProtocols.get(listener)!.endsWith('SSL')
  const plain = new NodeNetwork()
  const [own, others] = hasTls ? [security.ownNetwork(listener), security.tlsNetwork(listener)] : [plain, plain]
  const { host, port } = node.metadataImage.cluster.broker(node.nodeId)!.listeners.get(listener)!
  const bound = node.addresses.get(listener)!
  const direct = isEveryAddress(bound.host) ? { host: '127.0.0.1', port: bound.port } : bound
  // Without `advertised.listeners`, a broker responds with the address that the client has used.
  const isOwn = (one: Address): boolean =>
    [{ host, port }, direct].some((other) => one.host === other.host && one.port === other.port)
  const network: Network = {
    listen: () => Promise.reject(new NetworkError('a client does not listen', 'EINVAL')),
    connect: (address) => (isOwn(address) ? own.connect(direct) : others.connect(address)),
  }
  return { address: { host, port }, network }
}
