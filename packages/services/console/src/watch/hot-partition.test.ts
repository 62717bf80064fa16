import { expect, it } from 'vitest'
import { hotPartitionProblem } from './hot-partition.ts'
import { PartitionWrites } from './partition-writes.ts'
import type { TopicState } from './snapshot.ts'

function problemAfter(seconds: number, ends: readonly number[]): string | undefined {
  const writes = new PartitionWrites()
  writes.update({ time: 0, topics: new Map() })
  const info = { name: 'orders', id: 'a', partitions: ends.map((_, index) => ({ index, leader: 7 })) }
  const topic = { info, ends: new Map(ends.entries()) } as unknown as TopicState
  return hotPartitionProblem(topic, writes, seconds * 1000)?.text
}

it('names a hot partition and its leader', () => {
  expect(problemAfter(60, [5000, 90_000, 5000])).toContain('90 % of its records in partition 1, on broker 7')
})

it.for([
  ['a short burst', 10, [0, 90_000]],
  ['a quiet topic', 60, [0, 900]],
  ['mild skew', 60, [30_000, 90_000]],
  ['a single partition', 60, [90_000]],
] as const)('ignores %s', ([, seconds, ends]) => {
  expect(problemAfter(seconds, ends)).toBeUndefined()
})
