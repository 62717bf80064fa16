/** The services of `ottla dev`, inside their child processes. */
import type { Address } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { openConnect } from '../services/connect-service.ts'
import type { Service } from '../services/lazy-service.ts'
import { openRegistry } from '../services/registry-service.ts'

export interface DevChildSettings {
  /** The port that the parent has for this service. */
  readonly address: Address
  readonly brokers: readonly string[]
  /** Files or packages with connectors of the user. */
  readonly connectors: readonly string[]
  readonly runsConnectors: boolean
}

/** As in all topics of `ottla dev`, one partition is enough. The console shows at once how far a connector is. */
const CONNECT_PROPS = {
  'offset.storage.partitions': '1',
  'status.storage.partitions': '1',
  'offset.flush.interval.ms': '1000',
}

export async function openDevRegistry({ address, brokers }: DevChildSettings): Promise<Service> {
  return await openRegistry({ connect: clientOf(brokers, 'ottla-registry') }, address)
}

export async function openDevConnect({ address, brokers, ...rest }: DevChildSettings): Promise<Service> {
  return await openConnect({ ...rest, connect: clientOf(brokers, 'ottla-connect'), props: CONNECT_PROPS }, address)
}

function clientOf(brokers: readonly string[], clientId: string): () => Promise<Kafka> {
  return async () => new Kafka({ brokers, clientId, logger: 'error' })
}
