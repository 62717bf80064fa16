/**
 * Reads the partitions of a fetch repeatedly until there is enough data, the time is over, or the client has
 * disconnected.
 */

import type { Partition } from '../replication/partition.ts'
import type { FetchRead } from './read.ts'
import type { Parked, Waiter } from './waiters.ts'

export interface FetchWork<R> {
  /**
   * Reads the partitions once. Returns a promise if it has to read files. Call `release` on a result that you do not
   * use.
   */
  look(): FetchRead | Promise<FetchRead>
  isEnough(look: FetchRead): boolean
  /** Builds the response from the result. */
  answer(look: FetchRead): R
  /** Wakes the waiter when one of the partitions changes, and when the time is over. */
  park(partitions: readonly Partition[], waiter: Waiter): Parked
}

export class FetchWait<R> implements Waiter {
  readonly #work: FetchWork<R>
  #state: 'waiting' | 'reading files' | 'finished' = 'waiting'
  /** True if a partition changed, or the time ended, while this request was reading files. */
  #wokenMeanwhile = false
  #isOver = false
  #parked: Parked | null = null
  #resolve: (response: R | null) => void = () => {}
  #reject: (error: unknown) => void = () => {}

  constructor(work: FetchWork<R>) {
    this.#work = work
  }

  /** The response, or a promise of it. Resolves to null if `cancel` was called. */
  run(): R | Promise<R | null> {
    const look = this.#work.look()
    if (!(look instanceof Promise)) return this.#work.isEnough(look) ? this.#work.answer(look) : this.#wait(look)
    return look.then((late) => {
      if (this.#isFinished()) {
        late.release()
        return null
      }
      if (this.#work.isEnough(late)) return this.#work.answer(late)
      const answer = this.#wait(late)
      // A partition may have changed while this request was reading files. It was not parked yet, so it was not woken.
      this.attempt(false)
      return answer
    })
  }

  attempt(isOver: boolean): boolean {
    this.#isOver ||= isOver
    if (this.#state === 'finished') return true
    if (this.#state === 'reading files') {
      this.#wokenMeanwhile = true
      return false
    }
    let look: FetchRead | Promise<FetchRead>
    try {
      look = this.#work.look()
    } catch (error) {
      this.#fail(error)
      return true
    }
    if (!(look instanceof Promise)) return this.#settle(look)
    this.#state = 'reading files'
    look.then(
      (late) => this.#filesRead(late),
      (error: unknown) => this.#fail(error),
    )
    return false
  }

  /** Call this when the client has disconnected. */
  cancel(): void {
    this.#finish(null)
  }

  /** This is a method because the compiler does not see that `cancel` may run in between. */
  #isFinished(): boolean {
    return this.#state === 'finished'
  }

  #wait(look: FetchRead): Promise<R | null> {
    const partitions = look.outcomes.flatMap(({ partition }) => partition ?? [])
    look.release()
    return new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
      this.#parked = this.#work.park(partitions, this)
    })
  }

  #filesRead(look: FetchRead): void {
    if (this.#state === 'finished') return look.release()
    this.#state = 'waiting'
    const lookAgain = this.#wokenMeanwhile
    this.#wokenMeanwhile = false
    if (!this.#settle(look) && lookAgain) this.attempt(false)
  }

  /** Returns true if the request is answered. */
  #settle(look: FetchRead): boolean {
    if (!this.#isOver && !this.#work.isEnough(look)) {
      look.release()
      return false
    }
    this.#finish(this.#work.answer(look))
    return true
  }

  #fail(error: unknown): void {
    if (this.#state === 'finished') return
    this.#reject(error)
    this.#finish(null)
  }

  #finish(response: R | null): void {
    if (this.#state === 'finished') return
    this.#state = 'finished'
    this.#parked?.cancel()
    this.#resolve(response)
  }
}
