/** The services of `ottla dev`, inside their child processes. */
import { type Address, formatAddress } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { DEV_CONNECT_PROPS, openConnect } from '../services/connect-service.ts'
import { openGateway } from '../services/gateway-service.ts'
import type { Service } from '../services/lazy-service.ts'
import { openRegistry } from '../services/registry-service.ts'
import { openSql } from '../services/sql-service.ts'
import { withAudit } from '../services/with-audit.ts'
import type { openChannel } from './channel.ts'

type Parent = ReturnType<typeof openChannel>

export interface DevChildSettings {
  /** The port that the parent has for this service. */
  readonly address: Address
  readonly brokers: readonly string[]
  /** Files or packages with connectors of the user. */
  readonly connectors: readonly string[]
  readonly runsConnectors: boolean
  /** The URL of the schema registry. */
  readonly registry: string
  readonly allowedOrigins: readonly string[]
}

export async function openDevRegistry({ address, brokers }: DevChildSettings, parent: Parent): Promise<Service> {
  return reporting(await openRegistry({ connect: clientOf(brokers, 'ottla-registry') }, address), parent)
}

export async function openDevGateway({ brokers, registry, allowedOrigins }: DevChildSettings): Promise<Service> {
  return await openGateway({ cluster: { brokers, logger: 'error' }, registry, allowedOrigins })
}

export async function openDevConnect(
  { address, brokers, connectors, runsConnectors }: DevChildSettings,
  parent: Parent,
): Promise<Service> {
  const connect = async (): Promise<Kafka> => {
    const kafka = await clientOf(brokers, 'ottla-connect')()
    // The user must see the warnings about connectors, but not those of the client when the broker stops.
    kafka.engine.world.logger.levels?.set('kafka.connect', 'WARN')
    return kafka
  }
  return reporting(
    await openConnect({ connectors, runsConnectors, connect, props: DEV_CONNECT_PROPS }, address),
    parent,
  )
}

export async function openDevSql({ address, brokers, registry }: DevChildSettings, parent: Parent): Promise<Service> {
  const ownUrl = `http://${formatAddress(address)}`
  return reporting(await openSql({ cluster: { brokers, logger: 'error' }, registry, ownUrl }), parent)
}

/** The changes at the service go to the audit log of a broker. */
function reporting(service: Service, parent: Parent): Service {
  return {
    app: withAudit(service.app, (facts) => void parent('record', facts).catch(() => {})),
    notReady: () => service.notReady?.() ?? null,
    close: () => service.close(),
  }
}

function clientOf(brokers: readonly string[], clientId: string): () => Promise<Kafka> {
  return async () => new Kafka({ brokers, clientId, logger: 'error' })
}
