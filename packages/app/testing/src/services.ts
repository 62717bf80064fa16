/** HTTP services and helper clients, loaded on first use. */
import { Kafka, type KafkaOptions } from '@ottla/client'
import type { LazyService } from '@ottla/host/services'
import { NodeClock, NodeNetwork, NodeRandom, nodeCryptography } from '@ottla/io-node'
import { INTERNAL_CLIENTS, INTERNAL_HOST } from './faults/request-interceptor.ts'
import { hostOf, PEERS_PORT } from './properties.ts'
import type { TestCluster } from './test-cluster.ts'

/** Under fake timers, Node's `fetch` hangs when it reuses a connection. */
const HTTP_OPTIONS = { host: '127.0.0.1', port: 0, keepAlive: false }

interface EnabledServices {
  readonly registry: boolean
  readonly connect: boolean
  readonly sql: boolean
  readonly mqtt: boolean | { readonly routes?: readonly string[] }
  readonly gateway: boolean | { readonly allowedOrigins?: readonly string[] }
}

export class Services {
  registry: LazyService | null = null
  gateway: LazyService | null = null
  mqtt: { readonly url: string } | null = null
  connect: LazyService | null = null
  sql: LazyService | null = null
  readonly #cluster: TestCluster
  readonly #clock: NodeClock

  constructor(cluster: TestCluster) {
    this.#cluster = cluster
    this.#clock = new NodeClock({ time: cluster.time })
  }

  /** Resolves when the services respond. Their topics exist then, so a test can kill a broker immediately. */
  async start(enabled: EnabledServices): Promise<void> {
    const {
      DEV_CONNECT_PROPS: props,
      startConnect,
      startGateway,
      startRegistry,
      startSql,
    } = await import('@ottla/host/services')
    if (enabled.registry) {
      this.registry = await startRegistry({
        ...HTTP_OPTIONS,
        connect: async () => this.client(INTERNAL_CLIENTS.registry),
      })
      await this.registry.open()
    }
    if (enabled.gateway !== false || enabled.mqtt !== false) {
      const { allowedOrigins } = typeof enabled.gateway === 'boolean' ? {} : enabled.gateway
      const cluster = this.#clientOptions(INTERNAL_CLIENTS.gateway)
      const gateway = await startGateway({ ...HTTP_OPTIONS, cluster, registry: this.registry?.url, allowedOrigins })
      this.gateway = gateway
      const opened = await gateway.open()
      const { routes } = typeof enabled.mqtt === 'boolean' ? {} : enabled.mqtt
      if (enabled.mqtt !== false) {
        this.mqtt = { url: await opened.listenMqtt({ host: HTTP_OPTIONS.host, port: 0, routes }) }
      }
    }
    if (enabled.sql) {
      this.sql = await startSql({
        ...HTTP_OPTIONS,
        cluster: this.#clientOptions(INTERNAL_CLIENTS.sql),
        registry: this.registry?.url,
      })
      await this.sql.open()
    }
    if (enabled.connect) {
      const connect = async (): Promise<Kafka> => this.client(INTERNAL_CLIENTS.connect)
      this.connect = await startConnect({ ...HTTP_OPTIONS, connect, connectors: [], props })
      await this.connect.open()
    }
  }

  /** A super user client that needs no credentials. The caller closes it. */
  client(clientId: string = INTERNAL_CLIENTS.helpers): Kafka {
    return new Kafka(this.#clientOptions(clientId))
  }

  #clientOptions(clientId: string): KafkaOptions {
    const { brokers, network, options } = this.#cluster
    const { hasPeers } = options.properties
    const clock = this.#clock
    return {
      brokers: brokers.map(({ id, address }) => (hasPeers ? `${hostOf(id)}:${PEERS_PORT}` : address)),
      clientId,
      ...(this.registry !== null && { registry: this.registry.url }),
      world: {
        clock,
        random: new NodeRandom(),
        network: hasPeers ? network.host(INTERNAL_HOST) : new NodeNetwork(),
        cryptography: nodeCryptography,
        logger: options.loggerOf(clock),
      },
    }
  }

  async close(): Promise<void> {
    const { brokers, running } = this.#cluster
    // Services commit offsets and leave their groups on close, which would block for a minute without brokers.
    if ((this.registry ?? this.gateway ?? this.connect ?? this.sql) !== null && running.length * 2 <= brokers.length) {
      await Promise.all(brokers.filter(({ isRunning }) => !isRunning).map((broker) => broker.start()))
    }
    await this.sql?.close()
    await this.gateway?.close()
    await this.connect?.close()
    await this.registry?.close()
    this.#clock.stop()
  }
}
