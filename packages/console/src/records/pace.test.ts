import type { Clock } from '@ottla/base'
import { expect, it } from 'vitest'
import { Pace } from './pace.ts'

const NEVER = new AbortController().signal
const read = async (): Promise<{ size: number }> => ({ size: 30_000 })

it('rests after a read only while producers write, and longer for a search than for a list', async () => {
  const rests: number[] = []
  let [now, writes] = [0, 0]
  const schedule = (ms: number, then: () => void): { cancel: () => void } => {
    rests.push(ms)
    queueMicrotask(then)
    return { cancel: () => {} }
  }
  const pace = new Pace({ monotonic: () => now, schedule } as unknown as Clock, () => writes)
  await pace.read('search', NEVER, read)
  writes++
  await pace.read('search', NEVER, read)
  await pace.read('list', NEVER, read)
  now += 1000
  await pace.read('search', NEVER, read)
  expect(rests).toEqual([15, 3])
})

it('lets a search wait for the rest of another search until that one is given up, and a list does not wait', async () => {
  const stoppedClock = { monotonic: () => 0, schedule: () => ({ cancel: () => {} }) } as unknown as Clock
  let writes = 0
  const pace = new Pace(stoppedClock, () => writes++)
  const first = new AbortController()
  await pace.read('search', first.signal, read)
  let hasRead = false
  const second = pace.read('search', NEVER, read).then(() => (hasRead = true))
  await pace.read('list', NEVER, read)
  await new Promise(setImmediate)
  expect(hasRead).toBe(false)
  first.abort()
  await second
})
