import { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { startKafka } from './index.ts'

it.for([1, 3])('a topic is tiered when the clock advances, with %i brokers', async (brokers) => {
  await using cluster = await startKafka({ brokers })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '3600000' }
  await admin.topics.create({ name: 'history', partitions: 1, configs })
  await producer.send('history', { value: 'old' })
  await cluster.clock.advance('2h')
  await producer.send('history', { value: 'new' })
  expect(await admin.offsets.list('history', 'local-start')).toMatchObject([{ offset: 1 }])
  expect((await cluster.waitForRecords('history', { count: 2 })).map(({ value }) => String(value))).toEqual([
    'old',
    'new',
  ])
})
