/** Runs named, cancellable jobs, at most one per name. */
import { type Clock, settledWithin } from '@ottla/base'

interface Job {
  readonly version: string
  readonly abort: AbortController
  readonly done: Promise<void>
}

export class JobRunner {
  readonly #clock: Clock
  readonly #graceMs: number
  readonly #jobs = new Map<string, Job>()

  /** A job that does not stop within `graceMs` is abandoned. */
  constructor(clock: Clock, graceMs: number) {
    this.#clock = clock
    this.#graceMs = graceMs
  }

  get names(): string[] {
    return [...this.#jobs.keys()]
  }

  /** undefined if there is no such job. A job that has ended or failed keeps its version. */
  version(name: string): string | undefined {
    return this.#jobs.get(name)?.version
  }

  /** `work` must not reject. */
  start(name: string, version: string, work: (signal: AbortSignal) => Promise<void>): void {
    const abort = new AbortController()
    this.#jobs.set(name, { version, abort, done: work(abort.signal) })
  }

  async stop(names: readonly string[]): Promise<void> {
    const runs = names.flatMap((name) => this.#jobs.get(name) ?? [])
    for (const { abort } of runs) abort.abort()
    await settledWithin(this.#clock, this.#graceMs, Promise.all(runs.map(({ done }) => done)))
    for (const name of names) this.#jobs.delete(name)
  }
}
