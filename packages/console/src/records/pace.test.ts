import type { Clock } from '@ottla/base'
import { expect, it } from 'vitest'
import { Pace } from './pace.ts'

it('rests after a read only while producers write, and longer for a search than for a list', async () => {
  const rests: number[] = []
  let [now, writes] = [0, 0]
  const schedule = (ms: number, then: () => void): void => {
    rests.push(ms)
    then()
  }
  const pace = new Pace({ monotonic: () => now, schedule } as unknown as Clock, () => writes)
  const read = async (): Promise<Buffer> => Buffer.alloc(30_000)
  await pace.read('search', read)
  writes++
  await pace.read('search', read)
  await pace.read('list', read)
  now += 1000
  await pace.read('search', read)
  expect(rests).toEqual([30, 3])
})
