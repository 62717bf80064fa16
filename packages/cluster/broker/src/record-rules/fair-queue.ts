import { KeyedMutex } from '@ottla/base'

/**
 * Runs one task at a time, and is fair at each level of a path such as user, topic. A task first waits for the others
 * with its whole path, then for those with the same beginning. So a user with a thousand connections takes one turn.
 */
export class FairQueue {
  readonly #mutex = new KeyedMutex()

  /** Tasks whose paths have different first parts do not wait for each other. */
  async run<T>(path: readonly string[], task: () => Promise<T>): Promise<T> {
    if (path.length === 0) return await task()
    return await this.#mutex.runExclusive(JSON.stringify(path), () => this.run(path.slice(0, -1), task))
  }
}
