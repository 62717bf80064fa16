import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { Kafka, type PartitionAssignor } from '../../index.ts'

it("passes the leader's user data to the assignor, and starts the rebalance that it requests", async () => {
  await using server = await startKafka({ topics: ['t'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const told: string[] = []
  const assignor: PartitionAssignor = {
    name: 'mine',
    assign: ([member]) =>
      new Map([[member!.memberId, { partitions: [], userData: Buffer.from(`round ${told.length + 1}`) }]]),
    onAssignment: (userData) => (told.push(String(userData)) === 1 ? Date.now() + 10 : null),
  }
  const consumer = kafka.consumer({ groupId: 'g', topics: ['t'], partitionAssignors: [assignor] })
  const running = consumer.run({ eachRecord: () => {} })
  await vi.waitFor(() => expect(told).toEqual(['round 1', 'round 2']), { timeout: 30_000 })
  await consumer.close()
  await running
}, 60_000)
