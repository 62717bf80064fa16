import type { Clock, Logger } from '@ottla/base'

/** The minimum interval between log messages for one kind of job. */
const LOG_INTERVAL_MS = 60_000

/** A FIFO job queue with limited concurrency and at most one job per key. */
export class JobQueue {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #failure: string
  readonly #concurrency: () => number
  readonly #known = new Map<string, Promise<void>>()
  readonly #waiting: (() => void)[] = []
  #running = 0
  #quietUntilMs = 0
  #isClosed = false

  /** `failure` is the message for a job that rejects. */
  constructor(clock: Clock, logger: Logger, failure: string, concurrency: () => number) {
    this.#clock = clock
    this.#logger = logger
    this.#failure = failure
    this.#concurrency = concurrency
  }

  /**
   * Does nothing if the key already has a job. A job that resolves to true is requeued at the back, so one key's
   * backlog does not starve the others.
   */
  add(key: string, job: () => Promise<boolean | void>): void {
    if (!this.#known.has(key)) this.#known.set(key, this.#run(key, job))
  }

  /** Resolves when the jobs that exist now have ended. */
  async whenIdle(): Promise<void> {
    await Promise.all(this.#known.values())
  }

  close(): void {
    this.#isClosed = true
  }

  async #run(key: string, job: () => Promise<boolean | void>): Promise<void> {
    for (let hasMore = true; hasMore; ) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve)
        this.#admit()
      })
      hasMore = !this.#isClosed && (await job().catch((error: Error) => this.#failed(key, error))) === true
      this.#running--
      this.#admit()
    }
    this.#known.delete(key)
  }

  #admit(): void {
    for (; this.#waiting.length > 0 && this.#running < this.#concurrency(); this.#running++) this.#waiting.shift()!()
  }

  #failed(key: string, error: Error): void {
    if (this.#isClosed || this.#clock.monotonic() < this.#quietUntilMs) return
    this.#quietUntilMs = this.#clock.monotonic() + LOG_INTERVAL_MS
    this.#logger.log('error', this.#failure, { of: key, problem: error.message })
  }
}
