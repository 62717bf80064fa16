/** A service with an HTTP port of its own. Its code is loaded with the first request, so that it does not delay the start of a broker. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Address, formatAddress, MetricRegistry } from '@ottla/base'
import { type HttpOptions, type HttpServer, startHttp } from '../http/server.ts'

export interface Service {
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>
  close(): Promise<void>
}

export interface LazyServiceOptions {
  readonly host: string
  /** If it is in use, the service takes another one. 0 takes any free port. */
  readonly port: number
  /** The `error_code` of the answer if the service cannot be opened. */
  readonly errorCode: number
  /** The certificate and its private key as PEM. Missing: HTTP without TLS. */
  readonly tls?: HttpOptions['tls']
}

export class LazyService<S extends Service = Service> {
  readonly #load: (address: Address) => Promise<S>
  readonly #errorCode: number
  readonly #scheme: string
  #http: HttpServer | null = null
  #service: Promise<S> | null = null

  private constructor({ errorCode, tls }: LazyServiceOptions, load: (address: Address) => Promise<S>) {
    this.#errorCode = errorCode
    this.#scheme = tls === undefined ? 'http' : 'https'
    this.#load = load
  }

  static async start<S extends Service>(
    options: LazyServiceOptions,
    load: (address: Address) => Promise<S>,
  ): Promise<LazyService<S>> {
    const server = new LazyService(options, load)
    const { host, port, tls } = options
    server.#http = await startHttp({
      host,
      port,
      ...(tls === undefined ? {} : { tls }),
      metrics: new MetricRegistry(),
      notReady: () => null,
      others: (request, response) => void server.#answer(request, response),
    })
    return server
  }

  get address(): Address {
    return this.#http!.address
  }

  get url(): string {
    const { host, port } = this.address
    return `${this.#scheme}://${formatAddress({ host, port })}`
  }

  /** Resolves when the service can answer. Later calls return the same one, unless the first has failed. */
  async open(): Promise<S> {
    this.#service ??= this.#load(this.address)
    try {
      return await this.#service
    } catch (error) {
      this.#service = null
      throw error
    }
  }

  async close(): Promise<void> {
    const opened = await this.#service?.catch(() => null)
    await opened?.close()
    await this.#http?.close()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      await (await this.open()).handle(request, response)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      if (!response.headersSent) response.writeHead(500, { 'content-type': 'application/json' })
      response.end(JSON.stringify({ error_code: this.#errorCode, message }))
    }
  }
}
