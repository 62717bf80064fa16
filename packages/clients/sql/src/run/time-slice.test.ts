import { setImmediate } from 'node:timers/promises'
import { fastForwardWorld } from '@ottla/testing/test-support'
import { expect, it, vi } from 'vitest'
import { TimeSlice } from './time-slice.ts'

it('does not charge a query for the time in which others ran', async () => {
  const { clock } = fastForwardWorld()
  let nowMs = 0
  vi.spyOn(clock, 'monotonic').mockImplementation(() => nowMs)
  const slice = new TimeSlice(clock)
  for (let turn = 0; turn < 3; turn++) {
    nowMs += 1000
    expect(slice.isOver).toBe(false)
    nowMs += 6
    expect(slice.isOver).toBe(true)
    await setImmediate()
  }
})
