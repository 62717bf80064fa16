import type { Clock, Logger } from '@ottla/base'

/** The minimum interval between log messages for one kind of job. */
const LOG_INTERVAL_MS = 60_000

/** A FIFO job queue with limited concurrency and at most one job per key. */
export class JobQueue {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #failureMessage: string
  readonly #concurrency: () => number
  readonly #jobsByKey = new Map<string, Promise<void>>()
  readonly #waiting: (() => void)[] = []
  #running = 0
  #nextLogAtMs = 0
  #isClosed = false

  /** `failureMessage` is the message for a job that rejects. */
  constructor(clock: Clock, logger: Logger, failureMessage: string, concurrency: () => number) {
    this.#clock = clock
    this.#logger = logger
    this.#failureMessage = failureMessage
    this.#concurrency = concurrency
  }

  /**
   * Does nothing if the key already has a job. A job that resolves to true is requeued at the back, so one key's
   * backlog does not starve the others.
   */
  add(key: string, job: () => Promise<boolean | void>): void {
    if (!this.#jobsByKey.has(key)) this.#jobsByKey.set(key, this.#run(key, job))
  }

  /** Resolves when the jobs that exist now have ended. */
  async whenIdle(): Promise<void> {
    await Promise.all(this.#jobsByKey.values())
  }

  close(): void {
    this.#isClosed = true
  }

  async #run(key: string, job: () => Promise<boolean | void>): Promise<void> {
    for (let hasMore = true; hasMore;) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve)
        this.#admit()
      })
      hasMore = !this.#isClosed && (await job().catch((error: Error) => this.#logFailure(key, error))) === true
      this.#running--
      this.#admit()
    }
    this.#jobsByKey.delete(key)
  }

  #admit(): void {
    for (; this.#waiting.length > 0 && this.#running < this.#concurrency(); this.#running++) this.#waiting.shift()!()
  }

  #logFailure(key: string, error: Error): void {
    if (this.#isClosed || this.#clock.monotonic() < this.#nextLogAtMs) return
    this.#nextLogAtMs = this.#clock.monotonic() + LOG_INTERVAL_MS
    this.#logger.log('error', this.#failureMessage, { of: key, problem: error.message })
  }
}
