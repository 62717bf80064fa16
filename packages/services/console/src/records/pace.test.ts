import type { Clock } from '@ottla/base'
import { expect, it } from 'vitest'
import { Pace, type PacedReads, type ReadKind } from './pace.ts'

const NEVER = new AbortController().signal
const STOPPED_CLOCK = { monotonic: () => 0, schedule: () => ({ cancel: () => {} }) } as unknown as Clock
const read = async (): Promise<{ size: number }> => ({ size: 30_000 })

async function afterHeadStart(pace: Pace, kind: ReadKind, signal = NEVER): Promise<PacedReads> {
  const reads = pace.begin(kind, signal)
  await reads.read(async () => ({ size: 4 * 1024 * 1024 }))
  return reads
}

it('rests after a read only while producers write, and longer for a search than for a list', async () => {
  const rests: number[] = []
  let [now, writes] = [0, 0]
  const schedule = (ms: number, then: () => void): { cancel: () => void } => {
    rests.push(ms)
    queueMicrotask(then)
    return { cancel: () => {} }
  }
  const pace = new Pace({ monotonic: () => now, schedule } as unknown as Clock, () => writes)
  const [search, list] = [await afterHeadStart(pace, 'search'), await afterHeadStart(pace, 'list')]
  await search.read(read)
  writes++
  await search.read(read)
  await list.read(read)
  now += 1000
  await search.read(read)
  expect(rests).toEqual([60, 3])
})

it('lets a search wait for the rest of another search until that one is given up, and a list does not wait', async () => {
  let writes = 0
  const pace = new Pace(STOPPED_CLOCK, () => writes++)
  const first = new AbortController()
  await (await afterHeadStart(pace, 'search', first.signal)).read(read)
  let hasRead = false
  const second = (await afterHeadStart(pace, 'search')).read(read).then(() => (hasRead = true))
  await (await afterHeadStart(pace, 'list')).read(read)
  await new Promise(setImmediate)
  expect(hasRead).toBe(false)
  first.abort()
  await second
})

it('lets a new search read 4 MiB at once, also while another search rests', async () => {
  let writes = 0
  const pace = new Pace(STOPPED_CLOCK, () => writes++)
  await (await afterHeadStart(pace, 'search')).read(read)
  const search = pace.begin('search', NEVER)
  let bytes = 0
  void (async () => {
    for (let n = 0; n < 200; n++) bytes += (await search.read(read)).size
  })()
  await new Promise(setImmediate)
  expect(bytes).toBe(4_200_000)
})
