import { expect, it } from 'vitest'
import { History } from '../watch/history.ts'
import type { ClusterSnapshot, GroupState } from '../watch/snapshot.ts'
import type { Watcher } from '../watch/watcher.ts'
import { groupRow } from './rows.ts'

it.each([
  [0, 5000, 'steady', 'keeps up'],
  [10, 5000, 'grows', 'not late yet'],
  [10, 20_000, 'grows', 'behind'],
])('lag that changes by %i per poll and is %i ms old has trend %s and status %s', (step, lagMs, trend, status) => {
  const history = new History()
  for (let snapshot = 0; snapshot <= 20; snapshot++) {
    history.begin(snapshot * 2000)
    history.set('unread g', 5 + snapshot * step)
  }
  const lag = [{ start: 0, committed: 0, end: 5, lag: 5, lagMs }]
  const group = { groupId: 'g', type: 'classic', state: 'Stable', members: [{}], lag }
  const watcher = { history, active: new Set() } as Watcher
  const row = groupRow(group as unknown as GroupState, { time: 40_000 } as ClusterSnapshot, watcher)
  expect(row).toMatchObject({ trend, status })
})
