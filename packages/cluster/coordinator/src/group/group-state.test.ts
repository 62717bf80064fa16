import { describe, expect, it } from 'vitest'
import { GroupState } from './group-state.ts'
import { offsetRecord } from './records.ts'

const PRODUCER = 7
const PLAIN = -1

/** Replays offset commits for one partition, given as [producer, offset] in the order of the log. */
function committed(commits: readonly (readonly [number, bigint])[]): GroupState {
  const state = new GroupState()
  commits.forEach(([producerId, offset], at) => {
    state.timeline.advance(at)
    state.replay(at, offsetRecord('g', 't', 0, { offset }), producerId)
  })
  state.timeline.advance(commits.length)
  return state
}

const offsetOf = (state: GroupState) => state.offsets.get('g', 't', 0)?.value.offset

describe('offsets of a transaction', () => {
  it('are visible after its end', () => {
    const state = committed([
      [PLAIN, 10n],
      [PRODUCER, 20n],
    ])
    expect([offsetOf(state), state.hasPendingOffset('g', 't', 0)]).toEqual([10n, true])
    state.replayMarker(PRODUCER, true)
    expect([offsetOf(state), state.hasPendingOffset('g', 't', 0)]).toEqual([20n, false])
  })

  it('do not replace a plain commit that is later in the log, even if the marker comes after it', () => {
    const state = committed([
      [PRODUCER, 20n],
      [PLAIN, 30n],
    ])
    state.replayMarker(PRODUCER, true)
    expect(offsetOf(state)).toBe(30n)
  })

  it('are removed when it is aborted', () => {
    const state = committed([
      [PLAIN, 10n],
      [PRODUCER, 20n],
    ])
    state.replayMarker(PRODUCER, false)
    expect([offsetOf(state), state.hasPendingOffset('g', 't', 0)]).toEqual([10n, false])
  })
})
