import { type Clock, KeyedMutex, LruCache, Mutex, sleep } from '@ottla/base'

const SLOW_TASK_MS = 100
const MAX_THROTTLED_USERS = 1000

/**
 * Runs one task at a time. Users take turns, and so do the topics of a user, so a user with a thousand connections
 * holds one slot. After a slow task that has delayed another user, its user waits for the same duration.
 */
export class FairQueue {
  readonly #clock: Clock
  readonly #topics = new KeyedMutex()
  readonly #users = new KeyedMutex()
  readonly #mutex = new Mutex()
  readonly #throttledUntilMs = new LruCache<string, number>({ maxSize: MAX_THROTTLED_USERS })
  #queuedUsers = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  run<T>(user: string, topic: string, task: () => Promise<T>): Promise<T> {
    return this.#topics.runExclusive(`${topic} ${user}`, () =>
      this.#users.runExclusive(user, () => this.#takeTurn(user, task)),
    )
  }

  async #takeTurn<T>(user: string, task: () => Promise<T>): Promise<T> {
    const delayMs = (this.#throttledUntilMs.get(user) ?? -Infinity) - this.#clock.monotonic()
    if (delayMs > 0) await sleep(this.#clock, delayMs)
    this.#queuedUsers++
    return await this.#mutex.runExclusive(async () => {
      const startMs = this.#clock.monotonic()
      try {
        return await task()
      } finally {
        const elapsedMs = this.#clock.monotonic() - startMs
        if (--this.#queuedUsers > 0 && elapsedMs > SLOW_TASK_MS) {
          this.#throttledUntilMs.set(user, startMs + 2 * elapsedMs)
        }
      }
    })
  }
}
