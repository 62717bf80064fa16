import { Kafka, partitionOfKey } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { inferKeyPlacement, sampleTopic } from './topic-sample.ts'

/** Published test vectors of each hash function. */
const CRC32 = { a: 0xe8b7be43, abc: 0x352441c2, 123456789: 0xcbf43926, 'message digest': 0x20159d7f }
const FNV1A = { a: 0xe40c292c, b: 0xe70c2de5, foo: 0xa9f37ed7, foobar: 0xbf9cf968 }
const PARTITIONS = 12

function placementOf(partitions: readonly (readonly [key: string, partition: number])[]) {
  const records = partitions.map(([key, partition]) => {
    return { key: Buffer.from(key), partition, timestamp: 0, value: null, headers: {} }
  })
  const placement = inferKeyPlacement({ partitionCount: PARTITIONS, records, oldest: [], failure: null })
  return (key: string) => placement.tombstonePartitionOf(Buffer.from(key)) ?? 'default'
}

it.for<[string, Record<string, number>, (hash: number) => number]>([
  ['librdkafka', CRC32, (hash) => hash % PARTITIONS],
  ['Sarama', FNV1A, (hash) => Math.abs((hash | 0) % PARTITIONS)],
])('follows the partitioner of %s', ([, hashes, partitionOf]) => {
  const [unseen, ...seen] = Object.entries(hashes).map(([key, hash]) => [key, partitionOf(hash)] as const)
  expect(placementOf(seen)(unseen![0])).toBe(unseen![1])
  // One record could match by chance.
  expect(placementOf(seen.slice(0, 1))(unseen![0])).toBe('unknown')
})

it('keeps the default for an empty topic, and for one that follows it', () => {
  expect(placementOf([])('a')).toBe('default')
  expect(placementOf([['b', partitionOfKey(Buffer.from('b'), PARTITIONS)]])('a')).toBe('default')
})

it('knows only the sampled keys of a topic with another partitioner', () => {
  const place = placementOf(['a', 'b', 'c', 'd'].map((key) => [key, 7]))
  expect([place('a'), place('z')]).toEqual([7, 'unknown'])
})

it('does not mistake a topic that it cannot read for an empty one', async () => {
  const server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  expect([await sampleTopic(kafka, 'orders'), await sampleTopic(kafka, 'missing')]).toMatchObject([
    { failure: null },
    { failure: null },
  ])
  await server.stop()
  const sample = await sampleTopic(kafka, 'orders')
  expect(sample.failure).not.toBeNull()
  expect(inferKeyPlacement(sample).tombstonePartitionOf(Buffer.from('a'))).toBe('unknown')
})
