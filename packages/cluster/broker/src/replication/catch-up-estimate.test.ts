import { expect, it } from 'vitest'
import { CatchUpEstimate } from './catch-up-estimate.ts'

it('dates a catch-up by the response whose high watermark the follower has reached', () => {
  const estimate = new CatchUpEstimate()
  estimate.record(1000, 5, 10)
  estimate.record(2000, 9, 20)
  expect(estimate.lastCaughtUpMs).toBe(-Infinity)
  estimate.record(3000, 20, 30)
  expect(estimate.lastCaughtUpMs).toBe(2000)
  estimate.record(4000, 40, 40)
  expect(estimate.lastCaughtUpMs).toBe(4000)
})
