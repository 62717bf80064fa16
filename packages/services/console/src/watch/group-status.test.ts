import { expect, it } from 'vitest'
import { statusOf } from './group-status.ts'
import type { GroupState } from './snapshot.ts'

it.each([
  [{}, 20_000, 'behind'],
  [{ type: 'streams' }, 30_000, 'keeps up'],
  [{ assignor: 'stream' }, 30_000, 'keeps up'],
  [{ type: 'streams' }, 50_000, 'behind'],
  [{ groupId: 'connect-files' }, 60_000, 'keeps up'],
])('a group with %j that is %i ms behind: %s', (kind, lagMs, status) => {
  const group = { groupId: 'g', type: 'classic', state: 'Stable', members: [{}], lag: [{ lag: 1, lagMs }], ...kind }
  expect(statusOf(group as unknown as GroupState, true)).toBe(status)
})
