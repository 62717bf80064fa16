/** A schema registry on its own HTTP port. */
import type { Address } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { withDefaultAuthorities } from '@ottla/io-node'
import type { ServiceLogin } from '../login/service-login.ts'
import { defaultAdvertisedHost, LazyService, type LazyServiceOptions, type Service } from './lazy-service.ts'

/** "Error in the backend data store", as in Confluent's registry. */
const STORE_ERROR_CODE = 50_001

export interface RegistryServerOptions {
  readonly host: string
  readonly port: number
  /** The host name advertised to other registries. Default: see `defaultAdvertisedHost`. */
  readonly advertisedHost?: string | undefined
  readonly keepAlive?: LazyServiceOptions['keepAlive']
  readonly connect: () => Promise<Kafka>
  /** null or missing: everybody who reaches the port may change schemas. */
  readonly login?: ServiceLogin | null
  /** Missing: HTTP without TLS. */
  readonly tls?: RegistryTls
  readonly topic?: string
  /** The group of the registries that share the topic. */
  readonly groupId?: string
}

export interface RegistryTls {
  /** The certificate and its private key, as PEM. */
  readonly cert: string
  readonly key: string
  /** A CA to trust for the certificates of other registries, in addition to Node's default CAs. */
  readonly ca?: string | undefined
}

export async function startRegistry(options: RegistryServerOptions): Promise<LazyService> {
  const { host, port, tls, keepAlive } = options
  const httpOptions = { host, port, keepAlive, errorCode: STORE_ERROR_CODE, ...(tls === undefined ? {} : { tls }) }
  return await LazyService.start(httpOptions, (address) => openRegistry(options, address))
}

/** `address` is the bound address of the registry's HTTP server. */
export async function openRegistry(
  options: Omit<RegistryServerOptions, 'host' | 'port'>,
  address: Address,
): Promise<Service> {
  const { tls, connect, topic, groupId, login = null } = options
  const { SchemaRegistry: Opened, TICKET } = await import('@ottla/registry')
  const { ReadinessProbe, serviceContext } = await import('@ottla/service-kit')
  const ca = tls?.ca === undefined ? undefined : withDefaultAuthorities(tls.ca).join('\n')
  const kafka = await connect()
  const context = serviceContext(kafka)
  try {
    const registry = await Opened.open(context, {
      address: { ...address, host: options.advertisedHost ?? defaultAdvertisedHost(address.host) },
      ...(tls === undefined ? {} : { tls: { ca } }),
      checksPeers: login !== null,
      ...(topic === undefined ? {} : { topic }),
      ...(groupId === undefined ? {} : { groupId }),
    })
    const close = async (): Promise<void> => {
      await login?.close()
      await registry.close()
    }
    const app = login?.protectRegistry(registry.app, TICKET) ?? registry.app
    return { app, notReady: new ReadinessProbe(kafka, context.clock).notReady, close }
  } catch (error) {
    await kafka.close()
    throw error
  }
}
