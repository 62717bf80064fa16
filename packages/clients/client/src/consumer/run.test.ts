import { expect, it } from 'vitest'
import { startClient } from '../service.test-support.ts'

it('bounds batches with maxBatchRecords, including redelivered ones', async () => {
  const { kafka } = await startClient()
  await kafka.producer({ compression: 'gzip' }).sendBatch(
    'orders',
    Array.from({ length: 25 }, () => ({ value: 'a' })),
  )
  for (const isRedelivery of [false, true]) {
    const consumer = kafka.consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
    if (isRedelivery) {
      await expect(consumer.run({ eachBatch: () => Promise.reject(new Error('no')) })).rejects.toThrow('no')
    }
    const sizes: number[] = []
    await consumer.run({
      maxBatchRecords: 10,
      eachBatch: ({ records }) => {
        sizes.push(records.length)
        if (records.at(-1)!.offset === 24) consumer.stop()
      },
    })
    expect(sizes).toEqual([10, 10, 5])
  }
  await expect(kafka.consumer().run({ maxBatchRecords: 0, eachBatch: () => {} })).rejects.toThrow('a positive integer')
})
