import { expect, it } from 'vitest'
import { PartitionClock } from './partition-clock.ts'

const NOW_SECONDS = 1000

it.each([
  ['follows small steps at once', [10, 11, 12], 12, 12],
  ['trusts a jump only once the partition is idle', [10, 10, 500], 10, 500],
  ['trusts a jump that the next record confirms', [10, 500, 600], 500, 600],
  ['forgets a jump that the next record contradicts', [10, 500, 20, 600, 30], 30, 30],
  ['does not trust its first record', [500, 10], 10, 10],
  ['advances although every other record is stale', [100, 0, 200, 0, 300, 0], 200, 200],
  ['never trusts one record from the future', [10, 10, 2000], 10, 10],
  ['follows the wall clock if all records are from the future', [2000, 2001], NOW_SECONDS, NOW_SECONDS],
])('%s, even across restarts', (_name, seconds, time, idleTime) => {
  let clock = new PartitionClock()
  for (const second of seconds) {
    clock.observe(second * 1000, NOW_SECONDS * 1000)
    clock = new PartitionClock(clock)
  }
  expect([clock.time / 1000, clock.idleTime / 1000]).toEqual([time, idleTime])
})
