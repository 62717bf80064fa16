import { ByAddress } from '@ottla/base'
import type { Client } from './request-memory.ts'

/** Bounds the work of one eviction. Successive evictions inspect different connections. */
const SAMPLE_SIZE = 64

interface Evictable extends Client {
  readonly idle: boolean
  readonly activeAt: number
}

/** The authenticated connections of a listener, indexed so that choosing one to evict takes constant time. */
export class AuthenticatedConnections<T extends Evictable> {
  /** The principal under which each connection is indexed. */
  readonly #principals = new Map<T, string>()
  readonly #byPrincipal = new ByAddress<T>()
  readonly #addressesByPrincipal = new Map<string, ByAddress<T>>()

  /** Adding a connection again moves it to the end, under its current principal. */
  add(connection: T): void {
    this.delete(connection)
    const principal = connection.principal!
    const addresses = this.#addressesByPrincipal.get(principal) ?? new ByAddress()
    addresses.add(connection.address, connection)
    this.#addressesByPrincipal.set(principal, addresses)
    this.#byPrincipal.add(principal, connection)
    this.#principals.set(connection, principal)
  }

  delete(connection: T): void {
    const principal = this.#principals.get(connection)
    if (principal === undefined) return
    const addresses = this.#addressesByPrincipal.get(principal)!
    addresses.delete(connection.address, connection)
    if (addresses.size === 0) this.#addressesByPrincipal.delete(principal)
    this.#byPrincipal.delete(principal, connection)
    this.#principals.delete(connection)
  }

  /** Chooses the connection that a new one from `ip` replaces, preferably from the largest client. */
  victimFor(ip: string): T | undefined {
    const [ofLargestPrincipal] = this.#byPrincipal.busiest()
    if (ofLargestPrincipal === undefined) return undefined
    const largest = this.#addressesByPrincipal.get(this.#principals.get(ofLargestPrincipal)!)!.busiest()
    const sample = this.#takeSample(largest)
    // A client with more than half of the connections can be evicted even while busy.
    const isGreedy = largest.size > Math.max(1, this.#principals.size / 2) && sample[0]!.address !== ip
    return (
      leastActive(sample.filter(({ idle }) => idle)) ??
      leastActive(isGreedy ? sample : this.#takeSample(this.#principals.keys()).filter(({ idle }) => idle))
    )
  }

  #takeSample(connections: Iterable<T>): T[] {
    const sample: T[] = []
    for (const connection of connections) {
      if (sample.push(connection) === SAMPLE_SIZE) break
    }
    // Rotation brings other connections into view. A sample with a victim moves only one, which is cheaper.
    const hasIdle = sample.some(({ idle }) => idle)
    const rotated = hasIdle ? [sample.reduce((a, b) => (b.activeAt > a.activeAt ? b : a))] : sample
    for (const connection of rotated) this.add(connection)
    return sample
  }
}

function leastActive<T extends Evictable>(connections: readonly T[]): T | undefined {
  return connections.length === 0 ? undefined : connections.reduce((a, b) => (b.activeAt < a.activeAt ? b : a))
}
