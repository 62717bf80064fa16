import type { IncomingMessage } from 'node:http'
import { type App, createApi, respond } from '@ottla/http'
import { Callers, type CallersOptions } from './callers.ts'
import { gatewayError } from './errors.ts'
import type { MqttOptions, MqttServer } from './mqtt/server.ts'

export interface GatewayOptions extends CallersOptions {
  /** Websites whose pages may use the gateway, such as `https://shop.example`. */
  readonly allowedOrigins: readonly string[]
  /** Gateways with the same secret accept each other's tokens. null: tokens are valid only in this process. */
  readonly secret: string | null
  /** Returns the address of the sender. */
  readonly hostOf: (request: IncomingMessage) => string
}

export class Gateway {
  readonly app: App
  readonly callers: Callers
  readonly #clock: GatewayOptions['clock']
  readonly #mqtt: MqttServer[] = []

  constructor(options: GatewayOptions) {
    this.#clock = options.clock
    this.callers = new Callers(options)
    this.app = createApi({
      onError: (error) => {
        const { status, code, message } = gatewayError(error)
        return respond(status, 'application/json', JSON.stringify({ error_code: code, message }))
      },
    })
  }

  /** Opens a port for MQTT, and resolves to its URL. Rejects for a wrong option, or if the port is in use. */
  async listenMqtt(options: MqttOptions): Promise<string> {
    const { MqttServer: Server } = await import('./mqtt/server.ts')
    const server = await Server.start(this.callers, this.#clock, options)
    this.#mqtt.push(server)
    return server.url
  }

  async close(): Promise<void> {
    await Promise.all(this.#mqtt.map((server) => server.close()))
    await this.callers.close()
  }
}
