import { expect, it } from 'vitest'
import { PartitionWrites } from './partition-writes.ts'
import type { TopicState } from './snapshot.ts'

function topic(id: string, end: number | null): TopicState {
  const info = { name: 'orders', id, partitions: [{ index: 0 }] } as unknown as TopicState['info']
  return { info, starts: new Map(), ends: new Map(end === null ? [] : [[0, end]]) }
}

it('forgets records that are older than ten minutes', () => {
  const writes = new PartitionWrites()
  for (let minute = 0; minute <= 12; minute++) {
    writes.update({ time: minute * 60_000, topics: new Map([['orders', topic('a', minute)]]) })
  }
  expect(writes.of(topic('a', 12))).toEqual({ since: 300_000, byPartition: [7] })
  expect(writes.of(topic('a', null)).byPartition).toEqual([null])
  // The topic was deleted and created again.
  expect(writes.of(topic('b', 2)).byPartition).toEqual([2])
})

it('counts all records of a partition that was added later', () => {
  const writes = new PartitionWrites()
  const { info } = topic('a', 0)
  writes.update({ time: 0, topics: new Map([['orders', { ...topic('a', null), info: { ...info, partitions: [] } }]]) })
  expect(writes.of(topic('a', 4)).byPartition).toEqual([4])
})
