import { type Clock, sleep, TokenBucket } from '@ottla/base'

/** In ms of computation. */
const SHARE = { perSecond: 500, burst: 50 }
const STEPS_PER_MS = 50_000

/** Limits all statements and queries of one principal together to about half of the event loop. */
export class CpuQuota {
  readonly #clock: Clock
  readonly #bucket = new TokenBucket(SHARE)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isExceeded(): boolean {
    return this.#bucket.available(this.#clock.monotonic()) < 0
  }

  chargeSteps(steps: number): void {
    this.#bucket.take(steps / STEPS_PER_MS, this.#clock.monotonic())
  }

  /** Waits until the principal is within its quota, and charges the synchronous part of `work`. */
  async run<T>(work: () => T | Promise<T>): Promise<T> {
    const clock = this.#clock
    while (this.isExceeded) await sleep(clock, 1 + this.#bucket.throttleTimeMs(clock.monotonic()))
    return await this.#timed(work)
  }

  #timed<T>(work: () => T): T {
    const startMs = this.#clock.monotonic()
    try {
      return work()
    } finally {
      const nowMs = this.#clock.monotonic()
      this.#bucket.take(nowMs - startMs, nowMs)
    }
  }
}

export async function withQuota<T>(quota: CpuQuota | undefined, work: () => T | Promise<T>): Promise<T> {
  return await (quota === undefined ? work() : quota.run(work))
}
