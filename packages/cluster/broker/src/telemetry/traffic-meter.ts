import { WindowedRate } from '@ottla/base'

const WINDOW_COUNT = 6
const WINDOW_MS = 10_000

/** A running total, and its rate over about the last minute. Times are in ms on the monotonic clock. */
export class TrafficMeter {
  #total = 0
  /** Created on first use, because most replicas of a large broker serve no clients. */
  #rate: WindowedRate | null = null

  get total(): number {
    return this.#total
  }

  mark(amount: number, nowMs: number): void {
    if (amount === 0) return
    this.#total += amount
    this.#rate ??= new WindowedRate(WINDOW_COUNT, WINDOW_MS)
    this.#rate.add(amount, nowMs)
  }

  perSecond(nowMs: number): number {
    return this.#rate?.perSecond(nowMs) ?? 0
  }
}
