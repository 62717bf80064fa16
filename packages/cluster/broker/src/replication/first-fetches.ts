import type { FetchTarget } from '../fetch/read.ts'

interface FirstFetch {
  readonly fetchOffset: number
  /** The broker epochs since which the follower declares that it has lost no records. */
  readonly intactSince: readonly number[]
  /** The offset of its first fetch that did not diverge. A leader epoch without records diverges too, at no loss. */
  matchedOffset: number | null
}

/** What the followers' logs were at the start of a leader epoch, before any response could truncate them. */
export class FirstFetches {
  readonly #leaderEpoch: number
  readonly #leaderEndOffset: number
  readonly #byFollower = new Map<number, FirstFetch>()

  constructor(leaderEpoch: number, leaderEndOffset: number) {
    this.#leaderEpoch = leaderEpoch
    this.#leaderEndOffset = leaderEndOffset
  }

  /** Call this for every fetch of a follower. `isMatch` is false if it has failed, or its log diverges. */
  record(followerId: number, brokerEpoch: number, target: FetchTarget, isMatch: boolean): void {
    const { currentLeaderEpoch, fetchOffset, intactEpoch } = target
    if (currentLeaderEpoch !== this.#leaderEpoch) return
    let first = this.#byFollower.get(followerId)
    if (first === undefined) {
      const intactSince = intactEpoch == null ? [] : [intactEpoch, brokerEpoch]
      this.#byFollower.set(followerId, (first = { fetchOffset, intactSince, matchedOffset: null }))
    }
    if (isMatch) first.matchedOffset ??= fetchOffset
  }

  /** True if the follower had the same records as the leader, and has lost none since `brokerEpoch`. */
  showEqualLog(followerId: number, brokerEpoch: number): boolean {
    const first = this.#byFollower.get(followerId)
    if (first?.fetchOffset !== this.#leaderEndOffset || first.matchedOffset !== this.#leaderEndOffset) return false
    return first.intactSince.includes(brokerEpoch)
  }
}
