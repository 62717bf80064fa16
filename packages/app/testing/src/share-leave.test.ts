import { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { startKafka } from './index.ts'

it('a share consumer that closes while it joins does not stay in its group', async () => {
  await using server = await startKafka({ topics: ['jobs'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { groups } = kafka.admin()
  // This starts the coordinator, so that the first heartbeat succeeds.
  await groups.commit('other', { topic: 'jobs', partition: 0, offset: 0 })
  const worker = kafka.shareConsumer({ groupId: 'workers', topics: ['jobs'] })
  const running = worker.run({ eachRecord: () => undefined })
  await worker.close()
  await running
  expect(await groups.describe('workers')).toMatchObject([{ members: [] }])
})
