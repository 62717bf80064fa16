import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { run } from '../commands.test-support.ts'

it('says which elections succeeded if others fail', async () => {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics, replicas } = kafka.admin()
  const partitions = async () => (await topics.list()).flatMap((topic) => topic.partitions)
  await topics.create({ name: 'orders', assignments: [[3], [3]] })
  await server.broker(3).stop()
  await expect.poll(async () => (await partitions()).map(({ leader }) => leader)).toEqual([-1, -1])
  // This gives one of the partitions a live replica that is not in sync.
  await replicas.reassign({ topic: 'orders', partition: 0, replicas: [3, 1] })

  const { code, out, err } = await run('cluster', 'elect-unclean', '--yes', '-b', server.bootstrapServers)
  expect(out).toMatch(/orders-0 {2}has a leader\norders-1 {2}failed: \S/)
  expect(err).toContain('the election failed for 1 of 2 partitions')
  expect(code).not.toBe(0)
})
