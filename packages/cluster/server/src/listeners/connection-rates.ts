/** Limits the connection creation rate per role of a node, listener and address. */
import { type Clock, canonicalIpAddress, WindowedRate } from '@ottla/base'
import { type BrokerConfig, type ClientQuotasImage, type ConfigResolver, clientQuotaKey } from '@ottla/metadata'
import type { Admission } from '@ottla/net'

const CREATION_RATE_KEY = 'max.connection.creation.rate'
/** Above this number of addresses, idle ones are evicted. */
const EVICTION_THRESHOLD = 1000

export class ConnectionRates {
  readonly #clock: Clock
  readonly #windowCount: number
  readonly #windowMs: number
  readonly #nodeRate: WindowedRate
  readonly #listenerRates = new Map<string, WindowedRate>()
  readonly #ipRates = new Map<string, WindowedRate>()

  constructor(config: BrokerConfig, clock: Clock) {
    this.#clock = clock
    this.#windowCount = config.number('quota.window.num')
    this.#windowMs = config.number('quota.window.size.seconds') * 1000
    this.#nodeRate = this.#newRate()
  }

  /**
   * Records a new connection. Above its address's `connection_creation_rate`, it is closed after a delay. Above the
   * listener or node limit, it is delayed. A dedicated inter-broker listener is exempt from the node limit.
   */
  admit(
    ip: string,
    listener: string,
    configs: Pick<ConfigResolver, 'brokerValue'>,
    quotas: ClientQuotasImage,
    isInterBrokerOnly: boolean,
  ): Admission {
    const nowMs = this.#clock.monotonic()
    const ipLimit = ipQuota(ip, quotas)
    if (ipLimit !== null) {
      const rate = this.#ipRate(ip, nowMs)
      const waitMs = this.#recordAndGetDelayMs(rate, ipLimit, nowMs)
      if (waitMs > 0) {
        rate.add(-1, nowMs)
        return { waitMs, isRefused: true }
      }
    }
    let listenerRate = this.#listenerRates.get(listener)
    if (listenerRate === undefined) this.#listenerRates.set(listener, (listenerRate = this.#newRate()))
    const listenerWaitMs = this.#recordAndGetDelayMs(
      listenerRate,
      configuredLimit(configs, `listener.name.${listener.toLowerCase()}.${CREATION_RATE_KEY}`),
      nowMs,
    )
    const nodeWaitMs = this.#recordAndGetDelayMs(this.#nodeRate, configuredLimit(configs, CREATION_RATE_KEY), nowMs)
    return { waitMs: isInterBrokerOnly ? listenerWaitMs : Math.max(listenerWaitMs, nodeWaitMs), isRefused: false }
  }

  #recordAndGetDelayMs(rate: WindowedRate, limit: number, nowMs: number): number {
    rate.add(1, nowMs)
    return Math.min(rate.delayMs(limit, nowMs), this.#windowMs)
  }

  #ipRate(ip: string, nowMs: number): WindowedRate {
    let rate = this.#ipRates.get(ip)
    if (rate !== undefined) return rate
    if (this.#ipRates.size >= EVICTION_THRESHOLD) {
      for (const [other, rate] of this.#ipRates) {
        if (rate.isIdle(nowMs)) this.#ipRates.delete(other)
      }
    }
    rate = this.#newRate()
    this.#ipRates.set(ip, rate)
    return rate
  }

  #newRate(): WindowedRate {
    return new WindowedRate(this.#windowCount, this.#windowMs)
  }
}

function configuredLimit(configs: Pick<ConfigResolver, 'brokerValue'>, name: string): number {
  return Number(configs.brokerValue(name))
}

/** The quota of the address, or else the default of all addresses. null if there is none. */
function ipQuota(ip: string, { entities }: ClientQuotasImage): number | null {
  if (entities.size === 0) return null
  const aliases = ip === '::1' || ip.startsWith('127.') ? ['localhost'] : []
  for (const name of [ip, canonicalIpAddress(ip) ?? ip, ...aliases, null]) {
    const limit = entities.get(clientQuotaKey(new Map([['ip', name]])))?.quotas.get('connection_creation_rate')
    if (limit !== undefined) return limit
  }
  return null
}
