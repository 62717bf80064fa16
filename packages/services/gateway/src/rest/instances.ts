/** The consumer instances of a gateway. Each belongs to the user who has created it. */

import type { Timer } from '@ottla/base'
import { Quota } from '@ottla/http/light'
import type { Caller } from '@ottla/service-kit'
import { GatewayError } from '../errors.ts'
import { Instance, type InstanceSettings } from './instance.ts'

const IDLE_TIMEOUT_MS = 5 * 60_000
const MAX_WAITING_CALLS = 16
const PREFETCH_CAPACITY_BYTES = 256 * 1024 * 1024

interface InstanceEntry {
  readonly instance: Instance
  readonly drop: () => void
  idle: Timer | null
  calls: number
}

export class Instances {
  readonly #entries = new Map<string, InstanceEntry>()
  readonly #quota = new Quota({ resource: 'consumers', capacity: 500, perPrincipal: 100, exhaustedStatus: 429 })
  readonly #prefetchQuota = new Quota({ resource: 'prefetched bytes', capacity: PREFETCH_CAPACITY_BYTES })

  /** Throws GatewayError. */
  create(caller: Caller, group: string, name: string, settings: InstanceSettings): void {
    const key = keyOf(caller, group, name)
    if (caller.endReason !== null) throw caller.endReason
    if (this.#entries.has(key)) throw new GatewayError(40_902, 'A consumer with this name already exists in the group')
    this.#quota.check(caller)
    const instance = new Instance(caller.hold(), group, settings, this.#prefetchQuota)
    const drop = (): void => {
      if (!caller.onEnd.delete(drop)) return
      this.#entries.delete(key)
      this.#quota.release(caller)
      entry.idle?.cancel()
      void instance
        .runExclusive(() => instance.stop(false))
        .catch(() => {})
        .then(() => caller.release())
    }
    const entry: InstanceEntry = {
      instance,
      drop,
      idle: caller.clock.schedule(IDLE_TIMEOUT_MS, drop),
      calls: 0,
    }
    caller.onEnd.add(drop)
    this.#entries.set(key, entry)
    this.#quota.charge(caller, 1)
  }

  /** Waits for the earlier calls of the instance. Rejects with GatewayError 40403. */
  async use<T>(caller: Caller, group: string, name: string, work: (instance: Instance) => Promise<T>): Promise<T> {
    const key = keyOf(caller, group, name)
    const entry = this.#entries.get(key)
    if (entry === undefined) throw notFound()
    if (entry.calls >= MAX_WAITING_CALLS) throw new GatewayError(429, 'This consumer is busy with another request')
    entry.calls++
    entry.idle?.cancel()
    try {
      return await entry.instance.runExclusive(() => {
        if (this.#entries.get(key) !== entry) throw notFound()
        return work(entry.instance)
      })
    } finally {
      const isIdle = --entry.calls === 0 && this.#entries.get(key) === entry
      if (isIdle) entry.idle = caller.clock.schedule(IDLE_TIMEOUT_MS, entry.drop)
    }
  }

  async delete(caller: Caller, group: string, name: string): Promise<void> {
    await this.use(caller, group, name, (instance) =>
      instance.stop().finally(() => this.#entries.get(keyOf(caller, group, name))?.drop()),
    )
  }
}

function keyOf({ id }: Caller, group: string, name: string): string {
  return JSON.stringify([id, group, name])
}

function notFound(): GatewayError {
  return new GatewayError(
    40_403,
    'Consumer instance not found. An instance exists only on the gateway in its `base_uri`, until that gateway stops or the instance is idle for 5 minutes',
  )
}
