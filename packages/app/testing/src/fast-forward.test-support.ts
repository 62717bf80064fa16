import { setTimeout } from 'node:timers/promises'
import type { Timer } from '@ottla/base'
import type { ClientWorld } from '@ottla/client'
import { nodeWorld } from '@ottla/client/internal'
import { NodeClock } from '@ottla/io-node'

const STEP_MS = 100
/** After each step, sockets get a turn of the event loop. So a broker in this process keeps up under any load. */
const PAUSE_MS = 2

/**
 * Real time that a test can speed up, for code that uses real sockets and therefore cannot run on a `SimClock`. Unlike
 * `TestClock.advance`, it also fires timeouts and periodic timers.
 */
export class FastForwardClock extends NodeClock {
  #skippedMs = 0
  readonly #reschedulers = new Set<() => void>()

  override now(): number {
    return super.now() + this.#skippedMs
  }

  override monotonic(): number {
    return super.monotonic() + this.#skippedMs
  }

  override schedule(delayMs: number, fire: () => void): Timer {
    const deadlineMs = this.monotonic() + delayMs
    const arm = (): Timer =>
      super.schedule(deadlineMs - this.monotonic(), () => {
        this.#reschedulers.delete(reschedule)
        fire()
      })
    let timer = arm()
    const reschedule = (): void => {
      timer.cancel()
      timer = arm()
    }
    this.#reschedulers.add(reschedule)
    return {
      cancel: () => {
        this.#reschedulers.delete(reschedule)
        timer.cancel()
      },
    }
  }

  async runFor(durationMs: number): Promise<void> {
    const endMs = this.monotonic() + durationMs
    await this.#runWhile(() => this.monotonic() < endMs)
  }

  /** Fast-forwards until `work` has settled, and returns its result. */
  async drive<T>(work: Promise<T>): Promise<T> {
    let isPending = true
    void Promise.allSettled([work]).then(() => (isPending = false))
    await this.#runWhile(() => isPending)
    return await work
  }

  async #runWhile(condition: () => boolean): Promise<void> {
    while (condition()) {
      this.#skippedMs += STEP_MS
      for (const reschedule of this.#reschedulers) reschedule()
      await setTimeout(PAUSE_MS)
    }
  }
}

/** For the `world` option of a client. */
export function fastForwardWorld(): ClientWorld & { readonly clock: FastForwardClock } {
  return { ...nodeWorld({ logger: 'error' }), clock: new FastForwardClock() }
}
