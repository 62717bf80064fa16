import { sleep } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { SimClock } from '@ottla/io-sim'
import type { StateDir } from '@ottla/streams-state'
import { expect, it, vi } from 'vitest'
import type { StoreBuilder } from '../state/store.ts'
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

it.for([
  ['resumes from a recent checkpoint', 23, 9, 5],
  ['resumes from an old checkpoint at the end of the changelog', 24, 5, 5],
  ['discards an old checkpoint, because later tombstones may have been compacted away', 24, 9, 0],
] as const)('%s', async ([, ageHours, endOffset, expected]) => {
  const kafka = {
    engine: { world: { clock: { now: () => ageHours * 3_600_000 } }, metadata: { topic: () => ({ id: 'a' }) } },
    admin: () => ({ offsets: { findTruncation: () => Promise.resolve(null) } }),
  } as unknown as Kafka
  const clear = vi.fn<() => void>()
  const dir = { table: () => ({ checkpoint: { topicId: 'a', offset: 5, savedAt: 0 }, clear }) } as unknown as StateDir
  const state = new SavedState(kafka, 'app', dir)
  const table = state.open({ name: 's' } as StoreBuilder, 0)
  expect(await state.restoreOffset(table, 'app-s-changelog', { partition: 0, from: 0, to: endOffset })).toBe(expected)
  expect(clear).toHaveBeenCalledTimes(expected === 0 ? 1 : 0)
})
