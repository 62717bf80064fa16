/** Limits the connection creation rate per node, listener and address. */
import { type Clock, WindowedRate } from '@ottla/base'
import { type BrokerConfig, type ClientQuotasImage, type ConfigResolver, clientQuotaKey } from '@ottla/metadata'
import type { Admission } from '@ottla/net'

const RATE = 'max.connection.creation.rate'
/** Above this number of addresses, idle ones are evicted. */
const EVICTION_THRESHOLD = 1000

export class ConnectionRates {
  readonly #clock: Clock
  readonly #windows: number
  readonly #windowMs: number
  readonly #node: WindowedRate
  readonly #listeners = new Map<string, WindowedRate>()
  readonly #addresses = new Map<string, WindowedRate>()

  constructor(config: BrokerConfig, clock: Clock) {
    this.#clock = clock
    this.#windows = config.number('quota.window.num')
    this.#windowMs = config.number('quota.window.size.seconds') * 1000
    this.#node = this.#newRate()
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
    isForBrokers: boolean,
  ): Admission {
    const nowMs = this.#clock.monotonic()
    const ipLimit = limitOf(ip, quotas)
    if (ipLimit !== null) {
      const rate = this.#rateOf(ip, nowMs)
      const waitMs = this.#count(rate, ipLimit, nowMs)
      if (waitMs > 0) {
        rate.add(-1, nowMs)
        return { waitMs, isRefused: true }
      }
    }
    let own = this.#listeners.get(listener)
    if (own === undefined) this.#listeners.set(listener, (own = this.#newRate()))
    const ownWaitMs = this.#count(own, rateOf(configs, `listener.name.${listener.toLowerCase()}.${RATE}`), nowMs)
    const nodeWaitMs = this.#count(this.#node, rateOf(configs, RATE), nowMs)
    return { waitMs: isForBrokers ? ownWaitMs : Math.max(ownWaitMs, nodeWaitMs), isRefused: false }
  }

  #count(rate: WindowedRate, limit: number, nowMs: number): number {
    rate.add(1, nowMs)
    return Math.min(rate.delayMs(limit, nowMs), this.#windowMs)
  }

  #rateOf(ip: string, nowMs: number): WindowedRate {
    let rate = this.#addresses.get(ip)
    if (rate !== undefined) return rate
    if (this.#addresses.size >= EVICTION_THRESHOLD) {
      for (const [other, one] of this.#addresses) if (one.isIdle(nowMs)) this.#addresses.delete(other)
    }
    rate = this.#newRate()
    this.#addresses.set(ip, rate)
    return rate
  }

  #newRate(): WindowedRate {
    return new WindowedRate(this.#windows, this.#windowMs)
  }
}

function rateOf(configs: Pick<ConfigResolver, 'brokerValue'>, name: string): number {
  return Number(configs.brokerValue(name))
}

/** The quota of the address, or else the default of all addresses. null if there is none. */
function limitOf(ip: string, { entities }: ClientQuotasImage): number | null {
  if (entities.size === 0) return null
  const names = ip === '::1' || ip.startsWith('127.') ? [ip, 'localhost', null] : [ip, null]
  for (const name of names) {
    const limit = entities.get(clientQuotaKey(new Map([['ip', name]])))?.quotas.get('connection_creation_rate')
    if (limit !== undefined) return limit
  }
  return null
}
