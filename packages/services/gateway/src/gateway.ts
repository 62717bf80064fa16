import type { IncomingMessage } from 'node:http'
import { type App, createApi, respond } from '@ottla/http'
import { Callers, type CallersOptions } from './callers.ts'
import { gatewayError } from './errors.ts'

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

  constructor(options: GatewayOptions) {
    this.callers = new Callers(options)
    this.app = createApi({
      onError: (error) => {
        const { status, code, message } = gatewayError(error)
        return respond(status, 'application/json', JSON.stringify({ error_code: code, message }))
      },
    })
  }

  async close(): Promise<void> {
    await this.callers.close()
  }
}
