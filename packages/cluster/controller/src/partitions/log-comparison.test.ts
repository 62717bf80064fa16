import { DIRECTORY_INCOMPLETE, DIRECTORY_LOST, LEADER_NONE, type PartitionRegistration } from '@ottla/metadata'
import { describe, expect, it } from 'vitest'
import { COMPARISON_TIMEOUT_MS, compareLogs, type ReportedLog } from './log-comparison.ts'

function leaderless(changes: Partial<PartitionRegistration>): PartitionRegistration {
  const assignment = { replicas: [1, 2, 3], directories: ['a', 'b', 'c'], addingReplicas: [], removingReplicas: [] }
  const epochs = { leaderEpoch: 9, partitionEpoch: 9, leaderRecoveryState: 0 }
  return { ...assignment, ...epochs, leader: LEADER_NONE, isr: [], elr: [], lastKnownElr: [1], ...changes }
}

function log(brokerId: number, endOffset: number, lastEpoch = 5): ReportedLog {
  return { brokerId, endOffset, lastEpoch, waitedMs: 0 }
}

const overdue = (...logs: ReportedLog[]) => logs.map((report) => ({ ...report, waitedMs: COMPARISON_TIMEOUT_MS }))

describe('with eligible replicas', () => {
  it.for<[string, number[], ReportedLog[], number | undefined]>([
    ['a lone replica waits indefinitely for another eligible one', [1, 2], overdue(log(1, 10)), undefined],
    ['the longer of two wins at once', [1, 2], [log(1, 10), log(2, 11)], 2],
    ['two of them wait for a third', [1, 2, 3], [log(1, 10), log(2, 11)], undefined],
    ['two of them proceed without a third that is overdue', [1, 2, 3], overdue(log(1, 10), log(2, 11)), 2],
    ['a tie goes to the preferred replica', [1, 2], [log(1, 10), log(2, 10)], 1],
    ['two of them need no stale replica', [1, 2], [log(1, 10), log(2, 10), log(3, 12)], 1],
    ['a diverged log loses', [1, 2], [log(1, 10), log(2, 20, 4)], 1],
    ['the latest epoch wins among longer logs', [1], [log(1, 10), log(2, 30), log(3, 20, 6)], 3],
    ['a log that retention has emptied beats a stale one', [1], [log(1, 50, -1), log(2, 10), log(3, 10)], 1],
    ['the only one waits for the stale replicas', [1], [log(1, 10), log(2, 10)], undefined],
    ['the only one leads alone after the timeout', [1], overdue(log(1, 10)), 1],
    ['two of three replicas proceed after the timeout', [1, 2], overdue(log(1, 10), log(3, 11)), 3],
    ['each arrival restarts the timeout', [1, 2], [...overdue(log(1, 10)), log(3, 11)], undefined],
    ['stale replicas never proceed without one', [1], overdue(log(2, 10), log(3, 11)), undefined],
  ])('%s', ([, elr, reports, leader]) => {
    expect(compareLogs(leaderless({ elr }), reports, false)).toEqual(
      leader === undefined ? null : { leader, isClean: true },
    )
  })

  it('a stale replica does not replace a damaged eligible one, although the last leader has lost its log', () => {
    const partition = leaderless({ elr: [2], directories: [DIRECTORY_INCOMPLETE, DIRECTORY_LOST, 'c'] })
    expect(compareLogs(partition, overdue(log(2, 12), log(3, 10)), false)).toBeNull()
  })

  it('a forced election takes the best reported log', () => {
    expect(compareLogs(leaderless({ elr: [1, 2] }), [log(1, 10)], true)).toEqual({ leader: 1, isClean: true })
    expect(compareLogs(leaderless({ elr: [1] }), [log(2, 1), log(3, 2)], true)).toEqual({ leader: 3, isClean: false })
  })
})

describe('without eligible replicas', () => {
  const others = [log(2, 10), log(3, 11)]
  it.for<[string, string, ReportedLog[], number | undefined]>([
    ['a longer log beats the last leader', 'a', [log(1, 9), ...others], 3],
    ['the election waits for the last leader', 'a', overdue(...others), undefined],
    ['the longest log replaces a lost one', DIRECTORY_INCOMPLETE, others, 3],
    ['a lost log is replaced only when all others are known', DIRECTORY_INCOMPLETE, overdue(log(2, 10)), undefined],
    ['a damaged log is replaced by one with its committed records', DIRECTORY_LOST, [log(1, 11), ...others], 3],
    ['a damaged log is not replaced by a shorter one', DIRECTORY_LOST, [log(1, 12), ...others], undefined],
    ['a damaged log of unknown length is not replaced', DIRECTORY_LOST, others, undefined],
  ])('%s', ([, directory, reports, leader]) => {
    const result = compareLogs(leaderless({ directories: [directory, 'b', 'c'] }), reports, false)
    expect(result).toEqual(leader === undefined ? null : { leader, isClean: false })
  })
})
