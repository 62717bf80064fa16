import { type Clock, WindowedRate } from '@ottla/base'
import { type ConfigSource, dynamicNumber } from './context.ts'

const KEYS = {
  copy: {
    limit: 'remote.log.manager.copy.max.bytes.per.second',
    windows: 'remote.log.manager.copy.quota.window.num',
    seconds: 'remote.log.manager.copy.quota.window.size.seconds',
  },
  fetch: {
    limit: 'remote.log.manager.fetch.max.bytes.per.second',
    windows: 'remote.log.manager.fetch.quota.window.num',
    seconds: 'remote.log.manager.fetch.quota.window.size.seconds',
  },
}

export interface QuotaBroker extends ConfigSource {
  readonly clock: Clock
}

/** A broker's bandwidth quota for uploads or downloads (KIP-956). */
export class StoreQuota {
  readonly #broker: QuotaBroker
  readonly #limit: string
  readonly #otherLimit: number
  readonly #rate: WindowedRate

  /** `otherLimit` is a static limit. The lower of it and the dynamic broker config applies. */
  constructor(broker: QuotaBroker, kind: keyof typeof KEYS, otherLimit: number = Infinity) {
    const { limit, windows, seconds } = KEYS[kind]
    this.#broker = broker
    this.#limit = limit
    this.#otherLimit = otherLimit
    this.#rate = new WindowedRate(broker.config.number(windows), 1000 * broker.config.number(seconds))
  }

  /** 0 if the next transfer may begin now. */
  get delayMs(): number {
    const perSecond = Math.min(this.#otherLimit, dynamicNumber(this.#broker, this.#limit))
    return this.#rate.delayMs(perSecond, this.#broker.clock.monotonic())
  }

  add(bytes: number): void {
    this.#rate.add(bytes, this.#broker.clock.monotonic())
  }
}
