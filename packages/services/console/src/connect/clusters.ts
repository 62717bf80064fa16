import { ApiError } from '../http/route.ts'
import type { ServiceAddress } from '../service-address.ts'
import { ConnectWorker } from './worker.ts'

const DEFAULT_CLUSTER = 'default'

/** A connector or a plugin, with the name that its worker knows. */
export interface Located {
  readonly worker: ConnectWorker
  readonly name: string
}

/**
 * The Connect clusters of one Kafka cluster. The API identifies a connector or plugin as `CLUSTER:NAME`, and omits the
 * default cluster where that is unambiguous.
 */
export class ConnectClusters {
  readonly #workers = new Map<string, ConnectWorker>()

  constructor(defaultAddress: ServiceAddress | null, named: Readonly<Record<string, ServiceAddress>> = {}) {
    if (defaultAddress !== null) this.#workers.set(DEFAULT_CLUSTER, new ConnectWorker(defaultAddress))
    for (const [cluster, address] of Object.entries(named)) this.#workers.set(cluster, new ConnectWorker(address))
  }

  get isEmpty(): boolean {
    return this.#workers.size === 0
  }

  /** Throws ApiError if the name is unqualified and there is no default cluster. */
  locate(qualifiedName: string): Located {
    const cluster = this.#prefixOf(qualifiedName)
    const worker = this.#workers.get(cluster ?? DEFAULT_CLUSTER)
    if (worker === undefined) {
      throw new ApiError(404, 'CONNECT_REFUSES', 'There is no default Connect cluster: specify CLUSTER:NAME')
    }
    return { worker, name: cluster === null ? qualifiedName : qualifiedName.slice(cluster.length + 1) }
  }

  /** Queries all clusters concurrently. `errors` describes those that failed. Rejects only if all of them did. */
  async collect<T>(
    query: (worker: ConnectWorker, qualify: (name: string) => string) => Promise<readonly T[]>,
  ): Promise<{ items: T[]; errors: string[] }> {
    const failures = new Map<string, Error>()
    const results = await Promise.all(
      Array.from(this.#workers, ([cluster, worker]) =>
        query(worker, (name) => this.#qualify(cluster, name)).catch((error: Error) => {
          failures.set(cluster, error)
          return []
        }),
      ),
    )
    const [first] = failures.values()
    if (first !== undefined && failures.size === this.#workers.size) throw first
    const errors = Array.from(
      failures,
      ([cluster, { message }]) => `Connect cluster "${cluster}" is not shown: ${message}`,
    )
    return { items: results.flat(), errors: errors.sort() }
  }

  #qualify(cluster: string, name: string): string {
    return cluster === DEFAULT_CLUSTER && this.#prefixOf(name) === null ? name : `${cluster}:${name}`
  }

  #prefixOf(name: string): string | null {
    return [...this.#workers.keys()].find((cluster) => name.startsWith(`${cluster}:`)) ?? null
  }
}
