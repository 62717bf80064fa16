import { sleep } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { SimClock } from '@ottla/io-sim'
import type { StateDir } from '@ottla/streams-state'
import { expect, it, vi } from 'vitest'
import { SavedState } from './saved-state.ts'

it('does not follow a slow save with another one at the next commit', async () => {
  const clock = new SimClock()
  const write = vi.fn<StateDir['write']>(() => sleep(clock, 2000).then(() => []))
  const slowDir = { write, maxChangedBytes: 1000 } as unknown as StateDir
  const state = new SavedState({ engine: { world: { clock } } } as unknown as Kafka, 'app', slowDir)
  for (let commit = 0; commit < 200; commit++) {
    await clock.drive(state.save([], [], false))
    await clock.runFor(100)
  }
  expect(write).toHaveBeenCalledTimes(2)
})
