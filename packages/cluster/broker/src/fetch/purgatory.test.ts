import { MetricRegistry } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { type ParkedOperation, Purgatory } from './purgatory.ts'

const A = { partition: 0 }
const B = { partition: 1 }
const C = { partition: 2 }

function make(): { clock: SimClock; purgatory: Purgatory<object> } {
  const clock = new SimClock()
  return { clock, purgatory: new Purgatory<object>(clock, new MetricRegistry(), 'Fetch') }
}

/** Adds a waiter that records each attempt. It answers when `ready` returns true or its time is over. */
function park(
  { clock, purgatory }: ReturnType<typeof make>,
  keys: readonly object[],
  delayMs: number,
  ready: () => boolean = () => false,
): { attempts: [number, boolean][]; parked: ParkedOperation } {
  const attempts: [number, boolean][] = []
  const parked = purgatory.park(keys, delayMs, {
    tryComplete: (expired) => {
      attempts.push([clock.monotonic(), expired])
      return expired || ready()
    },
  })
  return { attempts, parked }
}

describe('Purgatory', () => {
  it('completes an operation as soon as there is enough data, or else at its deadline', async () => {
    const world = make()
    let ready = false
    const { attempts } = park(world, [A], 500, () => ready)
    world.clock.schedule(100, () => {
      ready = true
      world.purgatory.wake(A)
    })
    const late = park(world, [B], 500)
    await world.clock.runFor(1000)
    expect(attempts).toEqual([[100, false]])
    expect(late.attempts).toEqual([[500, true]])
    expect(world.purgatory.size).toBe(0)
    expect(world.clock.pendingTimers).toBe(0)
  })

  it('checks an operation once for all changes in the same tick', async () => {
    const world = make()
    const { attempts } = park(world, [A, B, A], 500)
    for (let n = 0; n < 10; n++) {
      world.purgatory.wake(A)
      world.purgatory.wake(B)
    }
    expect(attempts).toEqual([])
    await world.clock.settle()
    expect(attempts).toEqual([[0, false]])
    world.purgatory.wake(B)
    await world.clock.settle()
    expect(attempts).toHaveLength(2)
    world.purgatory.wake(C)
    await world.clock.settle()
    expect(attempts).toHaveLength(2)
  })

  it('checks again if something changes during a check', async () => {
    const world = make()
    let moves = 3
    const attempts: number[] = []
    world.purgatory.park([A], 500, {
      tryComplete: () => {
        attempts.push(moves)
        if (moves-- > 0) world.purgatory.wake(A)
        return false
      },
    })
    world.purgatory.wake(A)
    await world.clock.settle()
    expect(attempts).toEqual([3, 2, 1, 0])
  })

  it('never calls an operation that was completed or cancelled', async () => {
    const world = make()
    const answered = park(world, [A, B], 500, () => true)
    const cancelled = park(world, [A], 500)
    world.purgatory.wake(A)
    cancelled.parked.cancel()
    cancelled.parked.cancel()
    await world.clock.settle()
    expect([answered.attempts.length, cancelled.attempts.length, world.purgatory.size]).toEqual([1, 0, 0])
    world.purgatory.wake(A)
    world.purgatory.wake(B)
    await world.clock.runFor(1000)
    expect([answered.attempts.length, cancelled.attempts.length]).toEqual([1, 0])
  })

  it('lets an operation that is still reading at its deadline complete afterwards', async () => {
    const world = make()
    let done = false
    const attempts: boolean[] = []
    const parked = world.purgatory.park([A], 100, {
      tryComplete: (expired) => {
        attempts.push(expired)
        return done
      },
    })
    await world.clock.runFor(200)
    expect([attempts, world.purgatory.size]).toEqual([[true], 1])
    done = true
    world.purgatory.wake(A)
    await world.clock.settle()
    expect([attempts, world.purgatory.size]).toEqual([[true, false], 0])
    parked.cancel()
    expect(world.purgatory.size).toBe(0)
  })

  it('ten thousand idle waiters do nothing until their deadline', async () => {
    const world = make()
    const keys = Array.from({ length: 10_000 }, (_, partition) => ({ partition }))
    const all = keys.map((key) => park(world, [key], 60_000))
    await world.clock.runFor(59_999)
    expect(world.clock.eventsRun).toBe(0)
    world.purgatory.wake(keys[17]!)
    await world.clock.settle()
    expect(all.map(({ attempts }) => attempts.length).reduce((sum, count) => sum + count)).toBe(1)
    await world.clock.runFor(1)
    expect(world.purgatory.size).toBe(0)
    expect(world.clock.pendingTimers).toBe(0)
  })
})
