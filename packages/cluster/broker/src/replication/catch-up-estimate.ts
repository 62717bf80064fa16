/**
 * A follower's estimate of when its leader last considered it caught up. Fetch responses do not carry the leader's log
 * end offset, so the high watermark stands in for it.
 */
export class CatchUpEstimate {
  #lastCaughtUpMs = -Infinity
  #previousResponseMs = -Infinity
  #previousHighWatermark = Infinity

  get lastCaughtUpMs(): number {
    return this.#lastCaughtUpMs
  }

  /** `endOffset` is the follower's log end after it has appended the response. */
  record(nowMs: number, endOffset: number, leaderHighWatermark: number): void {
    if (endOffset >= leaderHighWatermark) this.#lastCaughtUpMs = nowMs
    // The high watermark can pass the records of a response while the leader reads them.
    else if (endOffset >= this.#previousHighWatermark) this.#lastCaughtUpMs = this.#previousResponseMs
    this.#previousResponseMs = nowMs
    this.#previousHighWatermark = leaderHighWatermark
  }
}
