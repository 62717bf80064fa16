import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { DirectCalls } from './direct-calls.ts'

describe('direct file calls', () => {
  let now = 0
  const direct = new DirectCalls(() => now)
  /** Offers `count` calls that take `ms` each. Returns how many of them ran directly. */
  const offer = (count: number, ms: number): number =>
    Array.from({ length: count }).filter(() => direct.shouldRunSync() && direct.run(() => (now += ms)) > 0).length

  it('happen only during startup', async () => {
    expect(offer(10, 0.1)).toBe(0)
    expect(await direct.during(() => Promise.resolve(offer(10, 0.1)))).toBe(10)
    expect(offer(10, 0.1)).toBe(0)
  })

  it('yield to the event loop', async () => {
    await direct.during(async () => {
      await nextTurn()
      expect(offer(1000, 0.125)).toBe(40)
      await nextTurn()
      expect(offer(1000, 0.125)).toBe(40)
    })
  })

  it('are rare on a slow disk', async () => {
    await nextTurn()
    expect(await direct.during(() => Promise.resolve(offer(93, 1)))).toBe(3)
  })
})
