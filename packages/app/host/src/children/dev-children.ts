/** The services of `ottla dev`, inside their child processes. */

import { join } from 'node:path'
import { type Address, formatAddress } from '@ottla/base'
import { Kafka } from '@ottla/client'
import type { AuditSink } from '@ottla/http'
import { protectedApp } from '../login/protected-app.ts'
import { DEV_CONNECT_PROPS, openConnect } from '../services/connect-service.ts'
import { openGateway } from '../services/gateway-service.ts'
import type { Service } from '../services/lazy-service.ts'
import { openRegistry } from '../services/registry-service.ts'
import { openSql } from '../services/sql-service.ts'
import type { Remote } from './channel.ts'
import type { AuditFunctions } from './messages.ts'

type Parent = Remote<AuditFunctions>

export interface DevChildSettings {
  /** The address on which the parent listens for this service. */
  readonly address: Address
  readonly brokers: readonly string[]
  /** Files or packages with custom connectors. */
  readonly connectors: readonly string[]
  readonly runsConnectors: boolean
  /** The URL of the schema registry. */
  readonly registry: string
  readonly dataDir: string | null
  readonly allowedOrigins: readonly string[]
}

export async function openDevRegistry({ address, brokers }: DevChildSettings, parent: Parent): Promise<Service> {
  return withAudit(await openRegistry({ connect: clientFactory(brokers, 'ottla-registry') }, address), parent)
}

export async function openDevGateway({ brokers, registry, allowedOrigins }: DevChildSettings): Promise<Service> {
  return await openGateway({ cluster: { brokers, logger: 'error' }, registry, allowedOrigins })
}

export async function openDevConnect(
  { address, brokers, connectors, runsConnectors }: DevChildSettings,
  parent: Parent,
): Promise<Service> {
  const connect = async (): Promise<Kafka> => {
    const kafka = await clientFactory(brokers, 'ottla-connect')()
    // Show connector warnings, but not the client's warnings during broker shutdown.
    kafka.engine.world.logger.levels?.set('kafka.connect', 'WARN')
    return kafka
  }
  return withAudit(
    await openConnect({ connectors, runsConnectors, connect, props: DEV_CONNECT_PROPS }, address),
    parent,
  )
}

export async function openDevSql(
  { address, brokers, registry, dataDir }: DevChildSettings,
  parent: Parent,
): Promise<Service> {
  const ownUrl = `http://${formatAddress(address)}`
  // lmdb is optional. Without it, the error of a query that outgrows the memory explains the alternative.
  const stateDir =
    dataDir === null ? undefined : { path: join(dataDir, 'sql'), isExclusive: true, onUnavailable: () => {} }
  // Until `_schemas` exists, queries need not start the registry.
  const settings = { registry, isRegistryConfigured: false, ownUrl, stateDir }
  return withAudit(await openSql({ cluster: { brokers, logger: 'error' }, ...settings }), parent)
}

/** Sends changes to a broker's audit log. These services have no users, and only this machine reaches them. */
function withAudit(service: Service, parent: Parent): Service {
  const sender = { principal: 'User:ANONYMOUS', host: '127.0.0.1' }
  const record: AuditSink = (event) => void parent.record({ ...event, ...sender }).catch(() => {})
  const app = protectedApp('*', () => ({ principal: '' }), record)
  return {
    app: app.all('*', ({ req, env }) => service.app.fetch(req.raw, env)),
    notReady: () => service.notReady?.() ?? null,
    close: () => service.close(),
  }
}

function clientFactory(brokers: readonly string[], clientId: string): () => Promise<Kafka> {
  return async () => new Kafka({ brokers, clientId, logger: 'error' })
}
