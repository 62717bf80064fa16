import type { Clock } from '@ottla/base'

/**
 * The limits of all reads together while producers write, in bytes per ms. A search can go on for long, and must hardly change the 99th percentile of
 * the writes. A plain list ends soon, and a live view must keep up with its topic.
 */
const BYTES_PER_MS = { search: 500, list: 10_000 }
/** Most searches look for a recent record. So each request reads this much at once, and the limit begins after that. */
const HEAD_START_BYTES = 4 * 1024 * 1024
/** Producers count as active for this time after their last write. */
const ACTIVE_MS = 1000

export type ReadKind = keyof typeof BYTES_PER_MS

/** The reads of one request. */
export interface PacedReads {
  readonly kind: ReadKind
  /** The `size` of the result is in bytes. */
  read<T extends Sized>(work: () => Promise<T>): Promise<T>
  hasProducers(): boolean
}

interface Sized {
  readonly size: number
}

/**
 * Leaves time for the broker in the same process. After their head start, all searches read one after the other, and so do all lists. While producers write
 * to the broker, a rest follows each of these reads.
 */
export class Pace {
  readonly #clock: Clock
  readonly #writes: () => number
  readonly #free: Record<ReadKind, Promise<void>> = { search: Promise.resolve(), list: Promise.resolve() }
  #lastWrites: number
  #writtenAt = Number.NEGATIVE_INFINITY

  /** `writes` returns a number that grows with each write to the broker. */
  constructor(clock: Clock, writes: () => number) {
    this.#clock = clock
    this.#writes = writes
    this.#lastWrites = writes()
  }

  /** `signal` ends a rest, so that other searches do not wait for one that the user has given up. */
  begin(kind: ReadKind, signal: AbortSignal): PacedReads {
    let headStart = HEAD_START_BYTES
    return {
      kind,
      hasProducers: () => this.#hasProducers(),
      read: async (work) => {
        if (headStart <= 0) return await this.#readInTurn(kind, signal, work)
        const result = await work()
        headStart -= result.size
        return result
      },
    }
  }

  async #readInTurn<T extends Sized>(kind: ReadKind, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const before = this.#free[kind]
    const { promise, resolve: rested } = Promise.withResolvers<void>()
    this.#free[kind] = promise
    await before
    let size = 0
    try {
      const result = await work()
      size = result.size
      return result
    } finally {
      this.#rest(this.#hasProducers() ? size / BYTES_PER_MS[kind] : 0, signal, rested)
    }
  }

  #hasProducers(): boolean {
    const [writes, now] = [this.#writes(), this.#clock.monotonic()]
    if (writes !== this.#lastWrites) [this.#lastWrites, this.#writtenAt] = [writes, now]
    return now - this.#writtenAt < ACTIVE_MS
  }

  #rest(ms: number, signal: AbortSignal, rested: () => void): void {
    if (ms < 1 || signal.aborted) {
      rested()
      return
    }
    const end = (): void => {
      timer.cancel()
      signal.removeEventListener('abort', end)
      rested()
    }
    const timer = this.#clock.schedule(ms, end)
    signal.addEventListener('abort', end)
  }
}
