import { KeyedMutex } from '@ottla/base'

/**
 * Runs one task at a time, with hierarchical fairness along a path such as user, topic. A task queues behind those with
 * the same path, then at each shorter prefix. A user with a thousand connections thus holds one slot.
 */
export class FairQueue {
  readonly #mutex = new KeyedMutex()

  /** Tasks whose paths differ in the first element run concurrently. */
  async run<T>(path: readonly string[], task: () => Promise<T>): Promise<T> {
    if (path.length === 0) return await task()
    return await this.#mutex.runExclusive(JSON.stringify(path), () => this.run(path.slice(0, -1), task))
  }
}
