import { expect, it } from 'vitest'
import { Ballot } from './ballot.ts'
import { directoryOf, voterAt } from './cluster.test-support.ts'
import { Leadership } from './leadership.ts'

const VOTERS = [1, 2, 3].map((id) => voterAt(id, 'dynamic'))

/** Node 1 has 20 records, and leads from offset 10 on. */
function leadership(): Leadership {
  const leader = new Leadership(VOTERS[0]!, 10, VOTERS, VOTERS, 0)
  leader.replica(leader.self).endOffset = 20
  return leader
}

it.for([
  ['a voter', VOTERS[1]!, true],
  ['an observer', voterAt(4, 'dynamic'), false],
  ['a voter with a replaced disk', { id: 2, directoryId: directoryOf(2, 1) }, false],
] as const)('decides whether %s completes a majority', ([, replica, counts]) => {
  const leader = leadership()
  leader.recordFetch(replica, 20, 20, 0)
  leader.recordContact(replica, 0, 100)
  expect([leader.advance(), leader.checkQuorumAtMs === 100]).toEqual([counts, counts])
})

it('commits only with a record of its own epoch, and never lowers the high watermark', () => {
  const leader = leadership()
  for (const [fetchOffset, highWatermark] of [
    [10, -1],
    [15, 15],
    [12, 15],
  ] as const) {
    leader.recordFetch(VOTERS[1]!, fetchOffset, 20, 0)
    leader.advance()
    expect(leader.highWatermark).toBe(highWatermark)
  }
})

it.each([
  [19, 0, false],
  [20, 0, true],
  [20, 3_600_000, false],
])('an observer at offset %i, last seen %i ms ago, may become a voter: %s', (offset, ageMs, expected) => {
  const [leader, observer] = [leadership(), voterAt(4, 'dynamic')]
  leader.recordFetch(observer, offset, 20, 0)
  expect(leader.isCaughtUp(observer, ageMs)).toBe(expected)
})

it.each([
  [[2], [], true],
  [[4, 5], [], false],
  [[2], [2], false],
  [[2, 3], [2, 3], true],
])('the votes of %j, of which %j have lost records, elect voter 1 of 3: %s', (granting, distrusted, isWon) => {
  const ballot = new Ballot([1, 2, 3], 1)
  for (const id of granting) ballot.record(id, true)
  for (const id of distrusted) ballot.distrust(id)
  expect(ballot.isWon).toBe(isWon)
})
