import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import { merge } from './merge.ts'
import { PartitionScan } from './scan.ts'
import { SearchLimit } from './search-limit.ts'
import { walkOptions } from './walk.test-support.ts'

const VALUE = Buffer.alloc(500_000, 'x')

it.each([
  { shape: 'large records before small ones', partitions: 1, large: 160, small: 5000, isBackwards: true },
  { shape: 'many partitions', partitions: 16, large: 10, small: 0, isBackwards: false },
  { shape: 'many partitions, backwards', partitions: 16, large: 10, small: 0, isBackwards: true },
])(
  'exports each record once with bounded memory, despite $shape',
  async ({ partitions, large, small, isBackwards }) => {
    const { kafka } = await openConsole([{ name: 'orders', partitions }])
    const producer = kafka.producer({ compression: partitions === 1 ? 'none' : 'gzip' })
    const count = large + small
    const options = walkOptions(kafka.engine, { isBackwards, isUntruncated: true })
    const scans: PartitionScan[] = []
    const nowMs = Date.now()
    for (let partition = 0; partition < partitions; partition++) {
      const records = Array.from({ length: count }, (_, n) => ({
        partition,
        value: n < large ? VALUE : 'x',
        timestamp: nowMs + (n === 1 ? 100_000 : n),
      }))
      await producer.sendBatch('orders', records)
      scans.push(new PartitionScan(options, partition, isBackwards ? count : 0, isBackwards ? 0 : count))
    }
    const offsets = scans.map((): number[] => [])
    let searched = 0
    for await (const line of merge(scans, [], isBackwards, 100_000, kafka.engine.world.clock)) {
      const held = [...line.records, ...scans.flatMap(({ found }) => found)]
      expect(held.reduce((sum, { size }) => sum + size, 0)).toBeLessThan(34_000_000)
      for (const { partition, offset } of line.records) offsets[partition]!.push(Number(offset))
      searched = line.searched
    }
    const expected = Array.from({ length: count }, (_, n) => (isBackwards ? count - 1 - n : n))
    expect(offsets).toEqual(scans.map(() => expected))
    expect(searched).toBe(partitions * count)
  },
)

it('charges unsent records to their user until the request ends', () => {
  const limit = new SearchLimit(new SimClock(), Infinity, 100)
  const stalled = new AbortController()
  const { signal } = new AbortController()
  limit.memoryAccount('User:eve', stalled.signal)(50)
  expect(() => limit.memoryAccount('User:eve', signal)(10)).toThrow(expect.objectContaining({ status: 429 }))
  limit.memoryAccount('User:bob', signal)(10)
  stalled.abort()
  limit.memoryAccount('User:eve', signal)(50)
})

it('rejects an export without an end', async () => {
  const { url } = await openConsole(['orders'])
  expect((await fetch(`${url}/api/topics/orders/export?start=live`)).status).toBe(400)
})
