import { describe, expect, it } from 'vitest'
import { retreatTarget } from './move-executor.ts'
import { TrafficAverages } from './traffic-averages.ts'

describe('abandoning a move from 1,2,3 to 1,4,5', () => {
  const moving = { replicas: [1, 4, 5, 2, 3], addingReplicas: [4, 5] }

  it('cancels it if that loses no redundancy', () => {
    expect(retreatTarget({ ...moving, isr: [1, 2, 3, 4] })).toBeNull()
    expect(retreatTarget({ ...moving, isr: [1] })).toBeNull()
  })

  it('keeps a new replica in place of an old one that has failed', () => {
    expect(retreatTarget({ ...moving, isr: [1, 3, 4] })).toEqual([1, 3, 4])
  })
})

describe('TrafficAverages', () => {
  /** One reading per second, as a leader epoch and a counter. */
  function averageAfter(readings: readonly (readonly [number, number])[]): number {
    const averages = new TrafficAverages()
    for (const [second, [leaderEpoch, bytesIn]] of readings.entries()) {
      Array.from(averages.update(new Map([['p', { leaderEpoch, bytesIn, bytesOut: 0 }]]), second * 1000))
    }
    return averages.of('p').bytesInPerSecond
  }
  const steady = Array.from({ length: 60 }, (_, second) => [0, second * 100] as const)

  it('does not compare the counters of different leaders', () => {
    expect(averageAfter([...steady, [1, 1e9], [1, 1e9 + 100]])).toBe(100)
  })

  it('dampens a burst', () => {
    expect(averageAfter([...steady, [0, 5900 + 400]])).toBe(110)
  })

  it('remembers the load through an idle period', () => {
    expect(averageAfter([...steady, ...steady.map(() => [0, 5900] as const)])).toBe(100)
  })
})
