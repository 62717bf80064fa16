import { expect, it } from 'vitest'
import { assignLanes, orderByBranch } from './lanes.ts'

it('keeps each branch together, and uses a lane again after its branch has ended', () => {
  const parents = { split: [], a: ['split'], b: ['split'], c: ['split'], 'a-sink': ['a'], merge: ['b', 'c'] }
  const steps = orderByBranch(Object.entries(parents).map(([name, before]) => ({ name, parents: before })))
  expect(steps.map(({ name }) => name)).toEqual(['split', 'a', 'a-sink', 'b', 'c', 'merge'])
  expect(assignLanes(steps)).toEqual([0, 1, 1, 1, 0, 0])
})
