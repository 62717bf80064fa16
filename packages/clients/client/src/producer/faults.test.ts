import { silentLogger } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import { startKafka } from '@ottla/testing'
import { describe, expect, it } from 'vitest'
import { Kafka } from '../index.ts'
import { nodeWorld } from '../internal.ts'
import { ShakyNetwork } from '../shaky-network.test-support.ts'
import { readPartition } from './read-topic.test-support.ts'

describe('a producer whose connections break', () => {
  it.each([1, 2])('stores every record once and in order (seed %i)', async (seed) => {
    await using server = await startKafka({ topics: [{ name: 't', partitions: 2 }] })
    const world = nodeWorld({ logger: silentLogger })
    const network = new ShakyNetwork(world.network, new SimRandom(seed))
    await using kafka = new Kafka({ brokers: server.brokers, world: { ...world, network } })
    const producer = kafka.producer({ batchBytes: 200 })
    network.failures = 0.12
    const sends: Promise<{ partition: number; offset: number | null }>[] = []
    for (let i = 0; i < 600; i++) {
      sends.push(producer.send('t', { value: `${i}`, partition: i % 2 }))
      if (i % 20 === 0) await new Promise((resolve) => setTimeout(resolve, 2))
    }
    const results = await Promise.all(sends)
    network.failures = 0
    expect(network.broken).toBeGreaterThan(3)
    for (const partition of [0, 1]) {
      const stored = await readPartition(kafka.engine, 't', partition)
      const expected = Array.from({ length: 300 }, (_, i) => `${2 * i + partition}`)
      expect(stored.map((record) => record.value)).toEqual(expected)
      // `send` has returned the correct offset, or null after a repeat.
      for (const { offset, value } of stored) expect([offset, null]).toContain(results[Number(value)]!.offset)
    }
  })
})
