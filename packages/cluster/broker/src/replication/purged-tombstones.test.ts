import { expect, it } from 'vitest'
import { decideOnPurge, type FollowerLog, type PurgeDecision } from './purged-tombstones.ts'

const LEADER = { purgeOffset: 50, cleanedOffset: 80, missedCompactions: 0 }
const LOG: FollowerLog = {
  endOffset: 20,
  purgeOffset: 0,
  isEmpty: false,
  hasOpenTransaction: false,
  isInterrupted: false,
}
const APPEND = { kind: 'append' } as const
const REBUILD = { kind: 'rebuild' } as const
const refetch = (purgeOffset: number): PurgeDecision => ({ kind: 'refetch', purgeOffset })

it.for<[string, Partial<FollowerLog>, PurgeDecision]>([
  ['has every removed tombstone continues', { endOffset: 50, isInterrupted: true, hasOpenTransaction: true }, APPEND],
  ['lacks the last removed tombstone is rebuilt', { endOffset: 49 }, REBUILD],
  ['is empty adopts the cleaned offset', { isEmpty: true }, refetch(80)],
  ['is empty and has adopted it continues', { isEmpty: true, purgeOffset: 70 }, APPEND],
  ['began after the removal continues', { purgeOffset: 50, hasOpenTransaction: true }, APPEND],
  ['began before the removal is rebuilt', { purgeOffset: 49 }, REBUILD],
  ['resumes distrusts the first response', { purgeOffset: 70, isInterrupted: true }, refetch(70)],
  ['resumes from a less compacted leader lowers its offset', { purgeOffset: 90, isInterrupted: true }, refetch(80)],
  [
    'resumes within a transaction is rebuilt',
    { purgeOffset: 70, isInterrupted: true, hasOpenTransaction: true },
    REBUILD,
  ],
])('a follower that %s', ([, log, decision]) => {
  expect(decideOnPurge({ ...LOG, ...log }, LEADER)).toEqual(decision)
})
