/**
 * Quotas of users and client ids: `producer_byte_rate`, `consumer_byte_rate` and `request_percentage`. A client above
 * its quota gets its response at once, with the time that it has to wait. The connection reads no request before that.
 */
import { type Clock, LruCache, WindowedRate } from '@ottla/base'
import type { RequestCost } from '@ottla/dispatch'
import {
  type BrokerConfig,
  type ClientLimit,
  ClientQuotasImage,
  limitOfClient,
  type QuotaKey,
  userOf,
} from '@ottla/metadata'
import { ApiKey, type FetchRequest } from '@ottla/protocol'

export interface QuotaClient {
  readonly principal: string
  readonly clientId: string
}

interface Options {
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly image: () => ClientQuotasImage
}

export class ClientQuotas {
  readonly #produce: RateQuota
  readonly #fetch: RateQuota
  readonly #request: RateQuota

  constructor(options: Options) {
    this.#produce = new RateQuota('producer_byte_rate', options)
    this.#fetch = new RateQuota('consumer_byte_rate', options)
    this.#request = new RateQuota('request_percentage', options)
  }

  /** Counts an answered request, and returns the time in ms that the client has to wait. */
  answered(client: QuotaClient, { apiKey, request, bytes, busyMs }: RequestCost): number {
    const forBytes = apiKey === ApiKey.Produce ? this.#produce.count(client, bytes) : 0
    if (isFromBroker(apiKey, request)) return forBytes
    // All the time of the process is 100 %. One request never costs more than one window, so that heartbeats still come
    // in time.
    const forTime = this.#request.count(client, busyMs / 10)
    return Math.max(forBytes, Math.min(forTime, this.#request.windowMs))
  }

  /** The most bytes that one fetch may return. A larger response would be above the quota for ever. */
  maxFetchBytes(client: QuotaClient): number {
    return this.#fetch.most(client)
  }

  /** Counts records for a consumer, and returns the time in ms that it has to wait. */
  sent(client: QuotaClient, bytes: number): number {
    return this.#fetch.count(client, bytes)
  }

  /** Like `sent`, but if the consumer has to wait, it gets the records later, and they do not count now. */
  maySend(client: QuotaClient, bytes: number): number {
    const delayMs = this.sent(client, bytes)
    if (delayMs > 0) this.sent(client, -bytes)
    return delayMs
  }
}

const APIS_OF_BROKERS: ReadonlySet<number> = new Set([
  ApiKey.WriteTxnMarkers,
  ApiKey.InitializeShareGroupState,
  ApiKey.ReadShareGroupState,
  ApiKey.WriteShareGroupState,
  ApiKey.DeleteShareGroupState,
  ApiKey.ReadShareGroupStateSummary,
])

function isFromBroker(apiKey: number, request: object): boolean {
  if (apiKey !== ApiKey.Fetch) return APIS_OF_BROKERS.has(apiKey)
  const { replicaId, replicaState } = request as FetchRequest
  return Math.max(replicaId, replicaState.replicaId) >= 0
}

/** Idle clients are forgotten when there are more than these. */
const MANY_CLIENTS = 1000

class RateQuota {
  readonly windowMs: number
  readonly #key: QuotaKey
  readonly #options: Options
  readonly #windows: number
  readonly #rates = new Map<string, WindowedRate>()
  /** The limits of the clients, as long as the quotas in `#image` are the newest. */
  readonly #limits = new LruCache<string, ClientLimit | null>({ maxSize: MANY_CLIENTS })
  #image = ClientQuotasImage.EMPTY

  constructor(key: QuotaKey, options: Options) {
    this.#key = key
    this.#options = options
    this.#windows = options.config.number('quota.window.num')
    this.windowMs = options.config.number('quota.window.size.seconds') * 1000
  }

  /** Returns the time in ms until the client is within its quota again. */
  count(client: QuotaClient, amount: number): number {
    const found = this.#limitOf(client)
    if (found === null || amount === 0) return 0
    const nowMs = this.#options.clock.monotonic()
    let rate = this.#rates.get(found.sharedBy)
    if (rate === undefined) {
      if (this.#rates.size >= MANY_CLIENTS) this.#forgetIdle(nowMs)
      rate = new WindowedRate(this.#windows, this.windowMs)
      this.#rates.set(found.sharedBy, rate)
    }
    rate.add(amount, nowMs)
    return rate.delayMs(found.limit, nowMs)
  }

  most(client: QuotaClient): number {
    const found = this.#limitOf(client)
    return found === null ? Infinity : (found.limit * (this.#windows - 1) * this.windowMs) / 1000
  }

  #limitOf(client: QuotaClient): ClientLimit | null {
    const image = this.#options.image()
    if (image.entities.size === 0) return null
    if (image !== this.#image) this.#limits.clear()
    this.#image = image
    const id = `${client.principal}\n${client.clientId}`
    let found = this.#limits.get(id)
    if (found === undefined) {
      found = limitOfClient(image.entities, this.#key, userOf(client.principal), client.clientId)
      this.#limits.set(id, found)
    }
    return found
  }

  #forgetIdle(nowMs: number): void {
    for (const [key, rate] of this.#rates) if (rate.isIdle(nowMs)) this.#rates.delete(key)
  }
}
