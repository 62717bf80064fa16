import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { rowsOf, SECURED, setUp } from '../servers.test-support.ts'

it.each([
  { partitions: 12, count: 25_000, bytes: 20, isSkewed: false, config: {} },
  { partitions: 100, count: 1000, bytes: 500, isSkewed: true, config: SECURED },
])(
  'finishes when the paused ones of $partitions partitions fill the fetch buffer',
  { timeout: 120_000 },
  async ({ partitions, count, bytes, isSkewed, config }) => {
    const { kafka, sql } = await setUp({ config })
    await kafka.admin().topics.create({ name: 'items', partitions })
    const producer = kafka.producer()
    const start = Date.now() - partitions * count
    for (let partition = 0; partition < partitions; partition++) {
      const records = Array.from({ length: count }, (_, n) => ({
        partition,
        timestamp: start + (isSkewed ? partition * count + n : n * partitions + partition),
        value: JSON.stringify({ padding: randomBytes(bytes).toString('hex') }),
      }))
      await producer.sendBatch('items', records)
    }
    expect(await rowsOf(sql, 'select count(*) as n from items')).toEqual([{ n: partitions * count }])
  },
)
