/** Gathers broker-local state from the consoles of all brokers. */

import type { Clock } from '@ottla/base'
import type { Admin, ClusterDescription } from '@ottla/client'
import { HttpClient, type HttpClientError } from '@ottla/http-client'
import * as v from 'valibot'
import type { BrokerLocalState } from '../api-types.ts'
import type { LocalBroker } from './own-broker.ts'

const TIMEOUT_MS = 1000
/** The first request to a broker starts the process of its console. */
const STARTUP_TIMEOUT_MS = 5000
/** A change may wait for the cluster. */
const WRITE_TIMEOUT_MS = 60_000
const ADDRESS_TIMEOUT_MS = 2000
/** Addresses change only when a broker restarts. */
const ADDRESS_TTL_MS = 30_000
/** The minimum interval between address lookups for an unreachable broker. */
const MIN_LOOKUP_INTERVAL_MS = 1000
/** A busy broker may miss a poll. Its last response is reused this long, so that its clients do not vanish. */
const STALE_RESPONSE_TTL_MS = 10_000
const ADDRESS_CONFIG = 'ottla.http.address'
const LOOPBACK = /^(?:127\.\d+\.\d+\.\d+|localhost|\[::1\]|)$/

/** Identifies the sender of a response. */
type BrokerIdentity = Pick<BrokerLocalState, 'broker' | 'clusterId'>

export interface AllResponses<T> {
  readonly known: readonly T[]
  /** Ids of the brokers that do not respond. */
  readonly silent: readonly number[]
}

type Brokers = ClusterDescription['brokers']

export class AllBrokers {
  readonly #admin: Admin
  readonly #clock: Clock
  readonly self: LocalBroker
  /** Addresses of consoles, by the id of the broker. */
  #addresses: ReadonlyMap<number, string> = new Map()
  #lastLookupMs = -Infinity
  #lookup: Promise<void> = Promise.resolve()
  /** When each broker was first queried after being unreachable. */
  readonly #firstRequestMs = new Map<number, number>()
  /** The last responses, by the id of the broker and the path. */
  readonly #lastResponses = new Map<string, { readonly localState: BrokerIdentity; readonly atMs: number }>()

  constructor(admin: Admin, clock: Clock, own: LocalBroker) {
    this.#admin = admin
    this.#clock = clock
    this.self = own
  }

  async own(clusterId: string): Promise<BrokerLocalState> {
    return { broker: this.self.id, clusterId, ...(await this.self.localState()) }
  }

  async gatherState(cluster: ClusterDescription, signal: AbortSignal): Promise<AllResponses<BrokerLocalState>> {
    return await this.gather(cluster, '/api/broker', await this.own(cluster.clusterId), signal)
  }

  /** Requests `path` from the other brokers' consoles. `own` is this broker's response. */
  async gather<T extends BrokerIdentity>(
    cluster: ClusterDescription,
    path: string,
    own: T,
    signal: AbortSignal,
  ): Promise<AllResponses<T>> {
    const { brokers } = cluster
    await this.#refreshAddresses(brokers, ADDRESS_TTL_MS)
    for (const { id, isFenced } of brokers) {
      if (isFenced) this.#firstRequestMs.delete(id)
    }
    const others = brokers.filter(({ id, isFenced }) => id !== this.self.id && !isFenced)
    const responses = await Promise.all(
      others.map(async ({ id }) => await this.#queryBroker(id, path, cluster, signal)),
    )
    return {
      known: [own, ...(responses.filter((response) => response !== null) as T[])],
      silent: others.filter((_, index) => responses[index] === null).map(({ id }) => id),
    }
  }

  /**
   * Sends DELETE to the consoles of the other brokers. Some may not respond, so the caller must check the result in the
   * cluster.
   */
  async deleteAtOthers({ brokers }: ClusterDescription, path: string, signal: AbortSignal): Promise<void> {
    await this.#findAddresses(brokers.filter(({ isFenced }) => !isFenced))
    const authorization = (await this.self.authorization?.()) ?? null
    const http = new HttpClient({ timeoutMs: WRITE_TIMEOUT_MS, isPeer: true })
    const headers = { 'content-type': 'application/json', authorization }
    const send = (address: string): Promise<unknown> =>
      http.send({ url: `http://${address}`, path, method: 'DELETE', headers, body: '{}', signal })
    await Promise.allSettled(Array.from(this.#addresses.values(), send))
  }

  async #queryBroker(
    id: number,
    path: string,
    cluster: ClusterDescription,
    signal: AbortSignal,
  ): Promise<BrokerIdentity | null> {
    const address = this.#addresses.get(id)
    let localState = await this.#request(id, path, cluster.clusterId, signal)
    if (localState === 'missing') {
      this.#firstRequestMs.delete(id)
      // After a restart, the broker may have another port.
      await this.#refreshAddresses(cluster.brokers, MIN_LOOKUP_INTERVAL_MS)
      if (this.#addresses.get(id) !== address) localState = await this.#request(id, path, cluster.clusterId, signal)
    }
    const key = `${id} ${path}`
    const atMs = this.#clock.monotonic()
    if (typeof localState !== 'string') this.#lastResponses.set(key, { localState, atMs })
    const last = this.#lastResponses.get(key)
    return last !== undefined && atMs - last.atMs < STALE_RESPONSE_TTL_MS ? last.localState : null
  }

  /** `missing`: the console of this broker is not at the known address. */
  async #request(
    id: number,
    path: string,
    clusterId: string,
    signal: AbortSignal,
  ): Promise<BrokerIdentity | 'missing' | 'slow'> {
    const address = this.#addresses.get(id)
    if (address === undefined) return 'missing'
    const authorization = (await this.self.authorization?.()) ?? null
    const now = this.#clock.monotonic()
    const firstMs = this.#firstRequestMs.get(id) ?? now
    this.#firstRequestMs.set(id, firstMs)
    const http = new HttpClient({ timeoutMs: Math.max(TIMEOUT_MS, firstMs + STARTUP_TIMEOUT_MS - now), isPeer: true })
    try {
      const response = await http.send({ url: `http://${address}`, path, headers: { authorization }, signal })
      // Another application may have the port now.
      return response.json(v.object({ broker: v.literal(id), clusterId: v.literal(clusterId) }))
    } catch (error) {
      return signal.aborted || (error as HttpClientError).code === 'TIMED_OUT' ? 'slow' : 'missing'
    }
  }

  /** Concurrent requests wait for the same lookup. */
  #refreshAddresses(brokers: Brokers, maxAgeMs: number): Promise<void> {
    if (this.#clock.monotonic() - this.#lastLookupMs > maxAgeMs) this.#lookup = this.#findAddresses(brokers)
    return this.#lookup
  }

  async #findAddresses(brokers: Brokers): Promise<void> {
    this.#lastLookupMs = this.#clock.monotonic()
    const own = brokers.find(({ id }) => id === this.self.id)
    const others = brokers.filter(({ id, isFenced }) => id !== this.self.id && !isFenced)
    const options = { keys: [ADDRESS_CONFIG], totalTimeoutMs: ADDRESS_TIMEOUT_MS }
    const responses = await Promise.all(
      others.map(({ id }) =>
        this.#admin.configs.describe({ type: 'broker', name: String(id) }, options).catch(() => null),
      ),
    )
    // Keep the old addresses of unreachable brokers, which may recover.
    const found = new Map(this.#addresses)
    for (const [index, { id, host }] of others.entries()) {
      const described = responses[index]
      if (described == null) continue
      found.delete(id)
      const entry = described[0]?.entries[0]
      // Trust only static configs. Otherwise a user who may alter configs could capture other users' passwords.
      if (entry?.source !== 'static-broker') continue
      const [, name, port] = /^(.*):(\d+)$/.exec(entry.value ?? '') ?? []
      if (name === undefined) continue
      const isLoopbackOnly = LOOPBACK.test(name)
      // Only a broker on this machine is reachable on loopback. No other process may receive the password.
      if (isLoopbackOnly && host !== own?.host) continue
      const target = name === '0.0.0.0' || name === '[::]' ? host : name || '127.0.0.1'
      const { authorization, allowPlaintextPasswords = false } = this.self
      if (authorization === null || allowPlaintextPasswords || LOOPBACK.test(target)) {
        found.set(id, `${target}:${port!}`)
      }
    }
    this.#addresses = found
  }
}
