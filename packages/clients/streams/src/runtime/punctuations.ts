import { Heap } from '@ottla/base'

/** A handle for cancelling a scheduled punctuator. */
export interface Cancellable {
  /** The function is not called again. */
  cancel(): void
}

interface Schedule {
  readonly time: number
  readonly intervalMs: number
  readonly punctuate: (time: number) => void
  readonly state: { isCancelled: boolean }
}

/** The punctuators scheduled on either stream time or wall-clock time. */
export class Punctuations {
  readonly #queue = new Heap<Schedule>((a, b) => a.time < b.time)

  /** The time of the next call. null if there is none. */
  get next(): number | null {
    return this.#queue.peek()?.time ?? null
  }

  schedule(time: number, intervalMs: number, punctuate: (time: number) => void): Cancellable {
    const state = { isCancelled: false }
    this.#queue.push({ time, intervalMs, punctuate, state })
    return {
      cancel: () => {
        state.isCancelled = true
      },
    }
  }

  /** Runs the due punctuators. Missed intervals are skipped. */
  run(now: number): void {
    for (let due = this.#queue.peek(); due !== undefined && due.time <= now; due = this.#queue.peek()) {
      this.#queue.pop()
      const { time, intervalMs, punctuate, state } = due
      if (!state.isCancelled) punctuate(now)
      const passed = Math.floor((now - time) / intervalMs)
      if (!state.isCancelled) this.#queue.push({ ...due, time: time + (passed + 1) * intervalMs })
    }
  }
}
