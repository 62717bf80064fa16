/** Asks source systems about their connectors. It needs no running task, because a stopped one retains the most WAL. */
import { isDeepStrictEqual } from 'node:util'
import { hidePasswords, MetricRegistry, settledWithin, silentLogger } from '@ottla/base'
import { replicationSlotOf } from '@ottla/client/connect-rest'
import { type Props, readConfig } from '../config/read.ts'
import type { Diagnosis } from '../connector.ts'
import type { Worker } from '../worker/worker.ts'

/** Limits the load that polling clients put on a source system. */
const MAX_AGE_MS = 10_000
/** Below Prometheus's default scrape timeout. */
const TIMEOUT_MS = 8000

const unavailable = (reason: string): Diagnosis => ({
  slot: null,
  warnings: [`cannot inspect the source database: ${reason}`],
})

export class Diagnostics {
  readonly #worker: Worker
  /** By the stored config, so that an entry disappears when its connector is changed or deleted. */
  readonly #cache = new WeakMap<Props, { readonly result: Promise<Diagnosis>; readonly expiresAtMs: number }>()

  constructor(worker: Worker) {
    this.#worker = worker
  }

  /** Never rejects: a failure becomes a warning. */
  async of(config: Props): Promise<Diagnosis> {
    const { clock } = this.#worker.host
    let entry = this.#cache.get(config)
    if (entry === undefined || entry.expiresAtMs <= clock.monotonic()) {
      entry = { result: this.#diagnose(config), expiresAtMs: clock.monotonic() + MAX_AGE_MS }
      this.#cache.set(config, entry)
    }
    await settledWithin(clock, TIMEOUT_MS, entry.result)
    return await Promise.race([entry.result, Promise.resolve(unavailable('it did not respond in time'))])
  }

  /** Every worker reports all slots, so that scraping any of them is enough. */
  async metrics(): Promise<MetricRegistry> {
    const metrics = new MetricRegistry()
    const collect = async ({ name: connector, config }: { name: string; config: Props }): Promise<void> => {
      const name = replicationSlotOf(config)?.name
      if (name === undefined) return
      const { slot } = await this.of(config)
      const id = { group: 'ottla.connect', type: 'slot', tags: { connector, slot: name } }
      metrics.gauge({ ...id, name: 'active' }, () => Number(slot?.isActive ?? false))
      if (slot !== null) metrics.gauge({ ...id, name: 'retained-bytes' }, () => slot.retainedBytes)
    }
    await Promise.all(this.#worker.configs.connectors.map(collect))
    return metrics
  }

  async #diagnose(written: Props): Promise<Diagnosis> {
    const { plugins, resolve, allowlist } = this.#worker
    const connector = plugins.find(written['connector.class'] ?? '')
    if (connector?.type !== 'source' || connector.diagnose === undefined) return { slot: null, warnings: [] }
    const props = await resolve(written).catch(() => null)
    if (props === null) return unavailable('a config provider failed')
    try {
      const context = { config: readConfig(connector.config, props), props, logger: silentLogger }
      return await allowlist.run(() => connector.diagnose!(context))
    } catch (error) {
      return unavailable(
        isDeepStrictEqual(props, written)
          ? hidePasswords((error as Error).message)
          : 'the reason could reveal a value from a config provider',
      )
    }
  }
}
