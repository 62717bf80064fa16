/**
 * A service with an HTTP port of its own. Its code is loaded with the first request, so that it does not delay the
 * start of a broker.
 */

import { type Address, formatAddress, MetricRegistry } from '@ottla/base'
import { respond } from '@ottla/http/light'
import { type HttpOptions, type HttpServer, type Served, startHttp } from '../http/server.ts'

export interface Service {
  readonly app: Served
  close(): Promise<void>
}

export interface LazyServiceOptions {
  readonly host: string
  /** If it is in use, the service takes another one. 0 takes any free port. */
  readonly port: number
  /** The `error_code` of the response if the service cannot be opened. */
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
      others: () => server.#app(),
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

  async #app(): Promise<Served> {
    try {
      return (await this.open()).app
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      return { fetch: () => respond(500, 'application/json', JSON.stringify({ error_code: this.#errorCode, message })) }
    }
  }
}
