import { sleep } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { SearchLimit } from './search-limit.ts'

const NEVER = new AbortController().signal
const MEGABYTE = { bytes: new Uint8Array(1_000_000) }

/** Resolves to the simulated time at which the last fetch began, in ms. */
async function search(clock: SimClock, limit: SearchLimit, megabytes: number, signal = NEVER): Promise<number> {
  for (let n = 0; n < megabytes; n++) await limit.read(async () => MEGABYTE, signal)
  return clock.monotonic()
}

it('one user gets the whole limit, and two users get half of it each', async () => {
  for (const users of [1, 2]) {
    const clock = new SimClock()
    const [begin, limit] = [clock.monotonic(), new SearchLimit(clock, 50_000_000)]
    const ends = await clock.drive(Promise.all(Array.from({ length: users }, () => search(clock, limit, 500))))
    expect(ends.map((end) => Math.round((end - begin) / 1000))).toEqual(users === 1 ? [10] : [20, 20])
  }
})

it('an idle minute allows no long burst', async () => {
  const clock = new SimClock()
  const limit = new SearchLimit(clock, 1_000_000)
  await clock.drive(search(clock, limit, 1))
  await clock.drive(sleep(clock, 60_000))
  const begin = clock.monotonic()
  expect((await clock.drive(search(clock, limit, 11))) - begin).toBe(9900)
})

it('a search that is aborted stops waiting, and the next one still waits for its bytes', async () => {
  const clock = new SimClock()
  const [begin, limit, abort] = [clock.monotonic(), new SearchLimit(clock, 10_000), new AbortController()]
  clock.schedule(5, () => abort.abort(new Error('the page is closed')))
  await expect(clock.drive(search(clock, limit, 2, abort.signal))).rejects.toThrow('the page is closed')
  expect(clock.monotonic() - begin).toBe(5)
  expect((await clock.drive(search(clock, limit, 1))) - begin).toBe(99_900)
})

it('never waits without a limit', async () => {
  const clock = new SimClock()
  const begin = clock.monotonic()
  expect(await search(clock, new SearchLimit(clock, Infinity), 1000)).toBe(begin)
})
