/** Finds the address of a broker for a client, on the same listener that the client uses. */
import { parseIpAddress } from '@ottla/base'
import type { ConnectionContext } from '@ottla/dispatch'
import type { BrokerConfig, BrokerRegistration } from '@ottla/metadata'
import type { Broker } from '../broker.ts'

export interface NodeEndpoint {
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

/** null if the broker is not alive or does not have the listener. */
export function liveEndpointOf(broker: Broker, nodeId: number, connection: ConnectionContext): NodeEndpoint | null {
  const registration = broker.metadata.image.cluster.broker(nodeId)
  if (registration === undefined || registration.fenced) return null
  return addressOf(broker, registration, connection)
}

/** Like `liveEndpointOf`, but also for a fenced broker. */
export function addressOf(
  broker: Broker,
  registration: BrokerRegistration,
  connection: ConnectionContext,
): NodeEndpoint | null {
  const { rack } = registration
  // If the broker advertises no address, return the one that the client has used, because it works.
  if (registration.id === broker.id && !advertisesAddress(broker.config, connection.listenerName)) {
    return { host: connection.localHost, port: connection.localPort, rack }
  }
  const listener = registration.listeners.get(connection.listenerName)
  return listener === undefined ? null : { host: listener.host, port: listener.port, rack }
}

/** A host name in `listeners` counts, because a TLS certificate for that name does not cover its IP address. */
function advertisesAddress(config: BrokerConfig, listenerName: string): boolean {
  if (config.text('advertised.listeners') !== null) return true
  return config.listeners.some(
    ({ name, host }) => name === listenerName && host !== '' && parseIpAddress(host) === null,
  )
}
