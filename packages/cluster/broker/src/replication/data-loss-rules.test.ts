import {
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  DIRECTORY_UNVERIFIED,
  LEADER_NONE,
  LEADER_RECOVERING,
  type PartitionRegistration,
} from '@ottla/metadata'
import { expect, it } from 'vitest'
import {
  bypassesAbsentReplicas,
  hasLostDisk,
  isBeyondRepair,
  judgeSuspectedLoss,
  succeedsLostLeader,
} from './data-loss-rules.ts'
import { registration } from './partition.test-support.ts'

type Changes = Partial<PartitionRegistration>
const partition = (changes: Changes) =>
  registration({ replicas: [1, 2], directories: ['a', 'b'], leader: LEADER_NONE, isr: [], ...changes })
const UNCLEAN = { leader: 1, isr: [1], leaderRecoveryState: LEADER_RECOVERING }

it.for<[string, string, Changes, boolean]>([
  ['lost', 'for a sole replica', { replicas: [1] }, true],
  ['pending', 'without a leader', { isr: [1] }, false],
  ['pending', 'outside the ISR', { leader: 2, isr: [2] }, true],
  ['restored', 'in the ISR of another leader', { leader: 2, isr: [1, 2] }, false],
  ['restored', 'after a clean election', { leader: 1, isr: [1] }, true],
  ['lost', 'after an unclean election', UNCLEAN, true],
  ['lost', 'after any election without eligible leader replicas', { leader: 1, isr: [1] }, false],
])('missing records are %s %s', ([verdict, , changes, isElrEnabled]) => {
  expect(judgeSuspectedLoss(partition(changes), 1, isElrEnabled)).toBe(verdict)
})

it.for<[string, Changes, boolean]>([
  ['a lone leader', { leader: 1, isr: [1] }, true],
  ['a leader with a follower', { leader: 1, isr: [1, 2] }, false],
  ['a follower', { leader: 2, isr: [2] }, false],
  ['the last leader', { lastKnownElr: [1] }, true],
  ['a replica without a known last leader', { lastKnownElr: [LEADER_NONE] }, true],
  ['a replica that awaits the last leader', { lastKnownElr: [2] }, false],
  ['a replica that awaits an eligible one', { elr: [2], lastKnownElr: [1] }, false],
  ['a replica whose only alternative is damaged', { elr: [2], directories: ['a', DIRECTORY_LOST] }, true],
])('decides whether the damage of %s is beyond repair', ([, changes, expected]) => {
  expect(isBeyondRepair(partition(changes), 1)).toBe(expected)
})

it('only an unknown real directory means that a disk was lost', () => {
  const directories = ['a', 'gone', DIRECTORY_LOST, DIRECTORY_INCOMPLETE, DIRECTORY_UNVERIFIED]
  expect(directories.filter((id) => hasLostDisk(partition({ directories: [id, 'b'] }), 1, ['a']))).toEqual(['gone'])
})

it('only the unclean successor of a leader without a log reports a loss, and only once', () => {
  const before = partition({ lastKnownElr: [2] })
  const after = partition({ ...UNCLEAN, directories: ['a', DIRECTORY_INCOMPLETE] })
  expect(succeedsLostLeader(before, after, 1)).toBe(true)
  expect(succeedsLostLeader(before, after, 3)).toBe(false)
  expect(succeedsLostLeader({ ...before, leader: 1 }, after, 1)).toBe(false)
  expect(succeedsLostLeader(before, { ...after, leaderRecoveryState: 0 }, 1)).toBe(false)
  expect(succeedsLostLeader(before, partition(UNCLEAN), 1)).toBe(false)
})

it.for<[string, Changes, Changes, boolean]>([
  ['an absent eligible replica', { elr: [2] }, UNCLEAN, true],
  ['an absent last leader', { lastKnownElr: [2] }, UNCLEAN, true],
  ['a leader that has just failed', { leader: 2, isr: [2] }, UNCLEAN, true],
  ['an absent eligible replica and a running last leader', { elr: [2], lastKnownElr: [3] }, UNCLEAN, true],
  ['a last leader whose log was compared', { lastKnownElr: [3] }, UNCLEAN, false],
  ['itself as the last leader', { lastKnownElr: [1] }, UNCLEAN, false],
  ['no earlier leader', { lastKnownElr: [LEADER_NONE] }, UNCLEAN, false],
  ['all records of an eligible replica', { elr: [2] }, { leader: 1 }, false],
])('judges the election of a stale replica with %s', ([, before, after, expected]) => {
  expect(bypassesAbsentReplicas(partition(before), partition(after), 1, (id) => id === 3)).toBe(expected)
})
