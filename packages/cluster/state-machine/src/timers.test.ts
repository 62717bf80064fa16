import { SimClock, SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { Timers } from './timers.ts'

const nothing = () => ({ records: [], reply: undefined })

describe('Timers', () => {
  it('fire like a simple map of deadlines, with any order of setting, moving and cancelling', async () => {
    for (let seed = 0; seed < 50; seed++) {
      const clock = new SimClock()
      const random = new SimRandom(seed)
      const fired: [number, string][] = []
      const expected: [number, string][] = []
      const model = new Map<string, number>()
      const timers = new Timers<never>(clock, (key) => fired.push([clock.monotonic(), key]))
      for (let step = 0; step < 300; step++) {
        const key = `key ${random.below(8)}`
        const delay = random.below(50)
        if (random.below(4) === 0) {
          timers.cancel(key)
          model.delete(key)
        } else {
          timers.schedule(key, delay, nothing)
          model.set(key, clock.monotonic() + delay)
        }
        const until = clock.monotonic() + random.below(10)
        for (const [due, at] of [...model].sort(([, a], [, b]) => a - b)) {
          if (at > until) continue
          expected.push([at, due])
          model.delete(due)
        }
        await clock.runUntil(until)
        expect(timers.size).toBe(model.size)
      }
      const order = ([a, x]: [number, string], [b, y]: [number, string]) => a - b || (x < y ? -1 : 1)
      expect(fired.sort(order)).toEqual(expected.sort(order))
    }
  })

  it('need only one timer of the clock, and few entries for deadlines that are renewed', async () => {
    const clock = new SimClock()
    let fired = 0
    const timers = new Timers<never>(clock, () => fired++)
    for (let n = 0; n < 100; n++) timers.schedule(`member ${n}`, 45_000, nothing)
    for (let beat = 0; beat < 100; beat++) {
      await clock.runFor(3000)
      for (let n = 0; n < 100; n++) timers.schedule(`member ${n}`, 45_000, nothing)
      expect(clock.pendingTimers).toBe(1)
    }
    expect(fired).toBe(0)
    for (let n = 0; n < 99; n++) timers.cancel(`member ${n}`)
    await clock.runFor(45_000)
    expect(fired).toBe(1)
    timers.schedule('last', 10, nothing)
    timers.clear()
    expect([timers.size, clock.pendingTimers]).toEqual([0, 0])
  })

  it('fire a key that sets itself again for the same time in a later round, not in an endless loop', async () => {
    const clock = new SimClock()
    let count = 0
    const timers: Timers<never> = new Timers<never>(clock, (key, operation) => {
      if (++count < 5) timers.schedule(key, 1, operation)
    })
    timers.schedule('tick', 1, nothing)
    await clock.runFor(100)
    expect(count).toBe(5)
  })
})
