import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

it('keeps time order when one partition lies far ahead of another', { timeout: 180_000 }, async () => {
  const { kafka, script } = await startScript({ items: 2 })
  const producer = kafka.producer({ transactionalId: 'loader' })
  const count = 300_000
  // The key is the last record of the older partition, and the first of the newer one.
  await producer.transact(async (transaction) => {
    for (const partition of [0, 1]) {
      const records = Array.from({ length: count }, (_, n) => {
        const timestamp = partition * count + n
        const key = timestamp === count - 1 || timestamp === count ? 'moved' : 'other'
        return { partition, timestamp, key, value: `{"n":${partition}}` }
      })
      await transaction.sendBatch('items', records)
    }
  })
  const records = () => script.run('select count(*) as n from items')
  await expect.poll(records, { timeout: 60_000 }).toEqual([{ n: 2 * count }])
  expect(await script.run("select n from table items where _key = 'moved'")).toEqual([{ n: 1 }])
})
