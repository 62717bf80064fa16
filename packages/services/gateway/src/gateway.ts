import type { Metrics } from '@ottla/base'
import type { App } from '@ottla/http'
import type { ImpersonationOptions } from '@ottla/service-kit'
import { gatewayApp } from './http/app.ts'
import { eventRoutes } from './http/event-routes.ts'
import { queueRoutes } from './http/queue-routes.ts'
import { recordRoutes } from './http/record-routes.ts'
import { FeedManager } from './live/live.ts'
import { Meters, metricId } from './meters.ts'
import type { MqttOptions, MqttServer } from './mqtt/server.ts'
import { Queues } from './queue/queues.ts'
import { consumerRoutes } from './rest/consumer-routes.ts'
import { Instances } from './rest/instances.ts'
import { withV2MediaType } from './rest/media-types.ts'
import { metadataRoutes } from './rest/metadata-routes.ts'
import { produceRoutes } from './rest/produce-v2.ts'
import { version3Routes } from './rest/produce-v3.ts'
import { Tokens } from './tokens.ts'

export interface GatewayOptions extends ImpersonationOptions {
  /** Websites whose pages may use the gateway, such as `https://shop.example`. */
  readonly allowedOrigins: readonly string[]
  /** Gateways with the same secret accept each other's tokens. null: tokens are valid only in this process. */
  readonly secret: string | null
  /** The advertised URL of this instance, without a trailing slash. null: the URL that the caller used. */
  readonly ownUrl: string | null
  readonly metrics: Metrics
}

export class Gateway {
  readonly app: Pick<App, 'fetch'>
  readonly #options: GatewayOptions
  readonly #meters: Meters
  readonly #live: FeedManager
  readonly #mqtt: MqttServer[] = []

  constructor(options: GatewayOptions) {
    this.#options = options
    const tokens = new Tokens(options.secret)
    const live = new FeedManager(options.clients.revalidationIntervalMs)
    this.#live = live
    this.#meters = new Meters(options.metrics)
    options.metrics.gauge(metricId('Listeners'), () => live.listeners)
    const routes = [
      ...recordRoutes,
      ...eventRoutes(live, tokens),
      ...queueRoutes(new Queues()),
      ...withV2MediaType([...metadataRoutes, ...produceRoutes, ...consumerRoutes(new Instances(), options.ownUrl)]),
      ...version3Routes,
    ]
    this.app = gatewayApp(routes, { ...options, tokens, meters: this.#meters })
  }

  get listenerCount(): number {
    return this.#live.listeners
  }

  /** Opens a port for MQTT, and resolves to its URL. Rejects for a wrong option, or if the port is in use. */
  async listenMqtt(options: MqttOptions): Promise<string> {
    const { MqttServer: Server } = await import('./mqtt/server.ts')
    const { authenticator, clock } = this.#options
    const server = await Server.start({ authenticator, clock, written: this.#meters.written }, options)
    this.#mqtt.push(server)
    return server.url
  }

  notReady(): Promise<string | null> {
    return this.#options.notReady()
  }

  /** Streams, consumers and queues end with their callers. */
  async close(): Promise<void> {
    await Promise.all(this.#mqtt.map((server) => server.close()))
    await this.#options.close()
  }
}
