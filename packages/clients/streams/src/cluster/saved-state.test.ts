import { sleep } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { SimClock } from '@ottla/io-sim'
import type { StateDir } from '@ottla/streams-state'
import { expect, it, vi } from 'vitest'
import type { Task } from '../runtime/task.ts'
import type { StoreBuilder } from '../state/store.ts'
import { Topology } from '../topology/topology.ts'
import { SavedState } from './saved-state.ts'

it('does not follow a slow save with another one at the next commit', async () => {
  const clock = new SimClock()
  const write = vi.fn<StateDir['write']>(() => sleep(clock, 2000).then(() => []))
  const slowDir = { write, maxChangedBytes: 1000, diskBytes: 0 } as unknown as StateDir
  const state = new SavedState({ engine: { world: { clock } } } as unknown as Kafka, 'app', new Topology(), slowDir)
  for (let commit = 0; commit < 200; commit++) {
    await clock.drive(state.save([], [], false))
    await clock.runFor(100)
  }
  expect(write).toHaveBeenCalledTimes(2)
})

it.for([
  ['every second if the state is small', 1000, 60],
  ['once the updates justify rewriting the state', 800_000, 6],
  ['every 30 s if the state is large', 1e9, 2],
] as const)('saves %s', async ([, diskBytes, savesPerMinute]) => {
  const clock = new SimClock()
  const table = { changedBytes: 0, updatedBytes: 0 }
  const task = { partition: 0, tables: new Map([['s', table]]) } as unknown as Task
  const write = vi.fn<StateDir['write']>(async () => [])
  const dir = { write, table: () => table, maxChangedBytes: 1000, diskBytes } as unknown as StateDir
  const state = new SavedState({ engine: { world: { clock } } } as unknown as Kafka, 'app', new Topology(), dir)
  state.open({ name: 's' } as StoreBuilder, 0)
  for (let commit = 0; commit < 600; commit++) {
    table.updatedBytes += 1000
    await state.save([task], [], false)
    await clock.runFor(100)
  }
  expect(write).toHaveBeenCalledTimes(savesPerMinute)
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
  const recover = vi.fn<StateDir['recover']>()
  const dir = {
    recover,
    table: () => ({ checkpoint: { topicId: 'a', offset: 5, savedAt: 0 }, clear }),
  } as unknown as StateDir
  const state = new SavedState(kafka, 'app', new Topology(), dir)
  const table = state.open({ name: 's' } as StoreBuilder, 0)
  expect(await state.restoreOffset(table, 'app-s-changelog', { partition: 0, from: 0, to: endOffset })).toBe(expected)
  expect(recover).toHaveBeenCalledWith(table)
  expect(clear).toHaveBeenCalledTimes(expected === 0 ? 1 : 0)
})
