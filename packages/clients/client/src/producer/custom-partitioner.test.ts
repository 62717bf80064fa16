import { expect, it } from 'vitest'
import { type Producer, partitionOfKey } from '../index.ts'
import { startClient } from '../service.test-support.ts'

const CLUSTER = { topics: [{ name: 'orders', partitions: 8 }] }

it('yields to an explicit partition, and can defer to the default', async () => {
  const producer = (await startClient({}, CLUSTER)).kafka.producer({
    partitioner: ({ value, partitions }) => (String(value) === 'urgent' ? partitions.length - 1 : undefined),
  })
  const sent = await producer.sendBatch('orders', [
    { key: 'a', value: new TextEncoder().encode('not urgent').subarray(4) },
    { key: 'a', value: 'urgent', partition: 1 },
    { key: 'a', value: null },
  ])
  expect(sent.map(({ partition }) => partition)).toEqual([7, 1, partitionOfKey(Buffer.from('a'), 8)])
})

it.each<[string, () => unknown]>([
  ['JSON', () => JSON.parse('{') as unknown],
  ['must not be async', () => Promise.reject(new Error('too late'))],
  ['returned 8', () => 8],
  ['returned -1', () => -1],
  ['returned NaN', () => NaN],
  ['type string', () => '1'],
])('fails only the affected call, and sends none of its records: %s', async (message, fail) => {
  const { kafka } = await startClient({}, CLUSTER)
  const producer = kafka.producer({ partitioner: ({ key }) => (key === null ? 0 : (fail() as number)) })
  const failed = producer.sendBatch('orders', [{ value: 'a' }, { key: 'bad', value: 'b' }])
  const next = producer.send('orders', { value: 'c' })
  await expect(failed).rejects.toThrow(message)
  expect(await next).toMatchObject({ partition: 0, offset: 0 })
})

it('keeps the order of calls when the partitioner itself sends', async () => {
  const producer: Producer = (await startClient({}, CLUSTER)).kafka.producer({
    partitioner: ({ value }) => {
      if (String(value) === 'first') void producer.send('orders', { value: 'nested' })
      return 0
    },
  })
  const sends = ['first', 'second'].map((value) => producer.send('orders', { value }))
  expect(await Promise.all(sends)).toMatchObject([{ offset: 0 }, { offset: 1 }])
})

it.each([
  ['1', 1],
  [null, 5],
])('stores a record with the untyped partition %o once', async (given, partition) => {
  const { kafka } = await startClient({}, CLUSTER)
  const producer = kafka.producer({ partitioner: () => 5, idempotent: false, deliveryTimeoutMs: 10_000 })
  const sent = await producer.send('orders', { value: 'a', partition: given as never })
  expect(sent).toMatchObject({ partition, offset: 0 })
})
