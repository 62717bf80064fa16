/**
 * Quotas of users and client ids: `producer_byte_rate`, `consumer_byte_rate` and `request_percentage`. A client above
 * its quota gets an immediate response with a throttle time, during which its connection is muted.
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
import { ApiKey, type FetchRequest, fetchingReplicaId } from '@ottla/protocol'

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

  /** Records a completed request and returns the throttle time in ms. */
  recordRequest(client: QuotaClient, { apiKey, request, bytes, busyMs }: RequestCost): number {
    const byteThrottleMs = apiKey === ApiKey.Produce ? this.#produce.record(client, bytes) : 0
    if (isFromBroker(apiKey, request)) return byteThrottleMs
    // 100 % is the whole process. A request is throttled for at most one window, so that heartbeats stay on time.
    const requestThrottleMs = this.#request.record(client, busyMs / 10)
    return Math.max(byteThrottleMs, Math.min(requestThrottleMs, this.#request.windowMs))
  }

  /** Names the quota that has just throttled a request. */
  throttlingQuota(client: QuotaClient, apiKey: number): QuotaKey {
    if (apiKey === ApiKey.Produce && this.#produce.isExceeded(client)) return 'producer_byte_rate'
    if (this.#request.isExceeded(client)) return 'request_percentage'
    // The bytes of a throttled fetch are refunded, so its quota no longer appears exceeded.
    if (apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch) return 'consumer_byte_rate'
    return 'controller_mutation_rate'
  }

  /** The size limit of one fetch response. A larger response would always exceed the quota. */
  maxFetchBytes(client: QuotaClient): number {
    return this.#fetch.maxPerWindow(client)
  }

  /** Records bytes sent to a consumer and returns the throttle time in ms. */
  recordFetch(client: QuotaClient, bytes: number): number {
    return this.#fetch.record(client, bytes)
  }

  /** Like `recordFetch`, but does not record the bytes if the consumer is throttled, because they are withheld. */
  recordFetchUnlessThrottled(client: QuotaClient, bytes: number): number {
    const delayMs = this.recordFetch(client, bytes)
    if (delayMs > 0) this.recordFetch(client, -bytes)
    return delayMs
  }
}

const INTER_BROKER_APIS: ReadonlySet<number> = new Set([
  ApiKey.WriteTxnMarkers,
  ApiKey.InitializeShareGroupState,
  ApiKey.ReadShareGroupState,
  ApiKey.WriteShareGroupState,
  ApiKey.DeleteShareGroupState,
  ApiKey.ReadShareGroupStateSummary,
])

export function isFromBroker(apiKey: number, request: object): boolean {
  if (apiKey !== ApiKey.Fetch) return INTER_BROKER_APIS.has(apiKey)
  return fetchingReplicaId(request as FetchRequest) >= 0
}

/** Above this number of clients, idle ones are evicted. */
const EVICTION_THRESHOLD = 1000

class RateQuota {
  readonly windowMs: number
  readonly #key: QuotaKey
  readonly #options: Options
  readonly #windowCount: number
  readonly #rates = new Map<string, WindowedRate>()
  readonly #exceeded = new WeakSet<WindowedRate>()
  /** The resolved limits, valid while `#image` is current. */
  readonly #limits = new LruCache<string, ClientLimit | null>({ maxSize: EVICTION_THRESHOLD })
  #image = ClientQuotasImage.EMPTY

  constructor(key: QuotaKey, options: Options) {
    this.#key = key
    this.#options = options
    this.#windowCount = options.config.number('quota.window.num')
    this.windowMs = options.config.number('quota.window.size.seconds') * 1000
  }

  /** Returns the time in ms until the client is within its quota again. */
  record(client: QuotaClient, amount: number): number {
    const quota = this.#limitOf(client)
    if (quota === null || amount === 0) return 0
    const nowMs = this.#options.clock.monotonic()
    let rate = this.#rates.get(quota.sharedBy)
    if (rate === undefined) {
      if (this.#rates.size >= EVICTION_THRESHOLD) this.#evictIdle(nowMs)
      rate = new WindowedRate(this.#windowCount, this.windowMs)
      this.#rates.set(quota.sharedBy, rate)
    }
    rate.add(amount, nowMs)
    const delayMs = rate.delayMs(quota.limit, nowMs)
    if (delayMs > 0) this.#exceeded.add(rate)
    else this.#exceeded.delete(rate)
    return delayMs
  }

  /** True if the client's latest recorded amount was throttled. */
  isExceeded(client: QuotaClient): boolean {
    const quota = this.#limitOf(client)
    const rate = quota === null ? undefined : this.#rates.get(quota.sharedBy)
    return rate !== undefined && this.#exceeded.has(rate)
  }

  maxPerWindow(client: QuotaClient): number {
    const quota = this.#limitOf(client)
    return quota === null ? Infinity : (quota.limit * (this.#windowCount - 1) * this.windowMs) / 1000
  }

  #limitOf(client: QuotaClient): ClientLimit | null {
    const image = this.#options.image()
    if (image.entities.size === 0) return null
    if (image !== this.#image) this.#limits.clear()
    this.#image = image
    const id = `${client.principal}\n${client.clientId}`
    let quota = this.#limits.get(id)
    if (quota === undefined) {
      quota = limitOfClient(image.entities, this.#key, userOf(client.principal), client.clientId)
      this.#limits.set(id, quota)
    }
    return quota
  }

  #evictIdle(nowMs: number): void {
    for (const [key, rate] of this.#rates) {
      if (rate.isIdle(nowMs)) this.#rates.delete(key)
    }
  }
}
