import { expect, it } from 'vitest'
import { type GroupActivity, statusOf, totalLag } from './group-status.ts'
import type { GroupState } from './snapshot.ts'

const EMPTY = { state: 'Empty', members: [] }

it('does not know the lag of a group that has neither offsets nor an assignment', () => {
  expect(totalLag({ ...EMPTY, lag: [] } as unknown as GroupState)).toBe(null)
})

it.each<[object, number | null, Partial<GroupActivity>, string]>([
  [{}, 20_000, {}, 'behind'],
  [{ type: 'streams' }, 30_000, {}, 'keeps up'],
  [{ assignor: 'stream' }, 30_000, {}, 'keeps up'],
  [{ type: 'streams' }, 50_000, {}, 'behind'],
  [{ groupId: 'connect-files' }, 60_000, {}, 'keeps up'],
  [{ state: 'PreparingRebalance' }, 5000, {}, 'rebalancing'],
  [{ state: 'PreparingRebalance' }, 20_000, {}, 'behind'],
  [{}, null, {}, 'unknown'],
  [{}, null, { isCommitting: true }, 'keeps up'],
  [{}, null, { isLagGrowing: true }, 'behind'],
  [EMPTY, 5000, {}, 'no members'],
  [EMPTY, 5000, { hadMembers: true }, 'stopped'],
  [EMPTY, 1_800_000, {}, 'stopped'],
  [EMPTY, null, { isLagGrowing: true }, 'stopped'],
  [EMPTY, 120_000, { isCommitting: true }, 'no members'],
  [EMPTY, 1_800_000, { isCommitting: true }, 'behind'],
])('a group with %j, a lag of %s ms and the activity %j: %s', (kind, lagMs, activity, status) => {
  const lag = [
    { start: 0, committed: 0, end: 1, lag: 1, lagMs },
    { start: 0, committed: 1, end: 1, lag: 0, lagMs: 0 },
  ]
  const group = { groupId: 'g', type: 'classic', state: 'Stable', members: [{}], lag, ...kind }
  const none = { hadMembers: false, isCommitting: false, isLagGrowing: false }
  expect(statusOf(group as unknown as GroupState, { ...none, ...activity })).toBe(status)
})
