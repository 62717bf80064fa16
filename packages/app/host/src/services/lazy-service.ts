/** A service on its own HTTP port. Its code loads on the first request, so it does not delay broker startup. */

import { hostname } from 'node:os'
import { type Address, formatAddress, MetricRegistry } from '@ottla/base'
import { HttpError, respond } from '@ottla/http/light'
import type { KnownUser } from '@ottla/server'
import { type FetchHandler, type HttpOptions, type HttpServer, type Readiness, startHttp } from '../http/server.ts'

export interface Service {
  readonly app: FetchHandler
  /** Default: always ready. */
  notReady?(): Readiness
  /** For the console: the last session of this user has ended. */
  releaseUser?(user: KnownUser): Promise<void>
  close(): Promise<void>
}

type PortOptions =
  | 'allowedOrigins'
  | 'maxConnections'
  | 'hasLongRequests'
  | 'hasHttp2'
  | 'isBehindProxy'
  | 'checkReader'
  | 'forwardsMetrics'
  | 'mayUseOtherPort'

export interface LazyServiceOptions extends Pick<HttpOptions, PortOptions> {
  readonly host: string
  /** 0 takes any free port. */
  readonly port: number
  /** The `error_code` of the response if the service cannot be opened. */
  readonly errorCode: number
  /** The certificate and its private key as PEM. Missing: HTTP without TLS. */
  readonly tls?: HttpOptions['tls']
  /** What `/metrics` shows. Default: nothing. */
  readonly metrics?: MetricRegistry
  readonly keepAlive?: HttpOptions['keepAlive']
}

/** The host name that a service listening on `host` advertises to its peers. */
export function defaultAdvertisedHost(host: string): string {
  return host === '0.0.0.0' || host === '::' ? hostname() : host
}

export class LazyService<S extends Service = Service> {
  readonly #load: (address: Address) => Promise<S>
  readonly #errorCode: number
  readonly #scheme: string
  #http: HttpServer | null = null
  #service: Promise<S> | null = null
  #opened: S | null = null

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
    const { tls, errorCode: _, ...port } = options
    server.#http = await startHttp({
      ...port,
      ...(tls === undefined ? {} : { tls }),
      metrics: options.metrics ?? new MetricRegistry(),
      notReady: () => server.#notReady(),
      fallback: () => ({ fetch: (...args) => server.#fetch(...args) }),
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

  /** Resolves when the service is ready. Later calls return the same instance, or retry after a failure. */
  async open(): Promise<S> {
    this.#service ??= this.#load(this.address)
    try {
      this.#opened = await this.#service
      return this.#opened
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

  /** A service that nobody has used yet is ready, because its first request starts it. */
  #notReady(): Readiness {
    if (this.#opened === null) return this.#service === null ? null : 'starting'
    return this.#opened.notReady?.() ?? null
  }

  async #fetch(...args: Parameters<FetchHandler['fetch']>): Promise<Response> {
    try {
      return await (await this.open()).app.fetch(...args)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      const [status, code] = error instanceof HttpError ? [error.status, error.status] : [500, this.#errorCode]
      return respond(status, 'application/json', JSON.stringify({ error_code: code, message }))
    }
  }
}
