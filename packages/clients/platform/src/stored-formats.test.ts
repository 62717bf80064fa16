import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { readBackups, readCatalog } from './index.ts'

it('reads the stored form of catalog entries and backup notes', async () => {
  await using cluster = await startKafka({ topics: ['orders', 'other', '_ottla_catalog', '_ottla_backups'] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const [orders] = await kafka.admin().topics.describe('orders')
  const [other] = await kafka.admin().topics.describe('other')
  const entry = { owner: 'checkout', description: '', tags: ['eu'] }
  const producer = kafka.producer()
  for (const key of ['topic/orders', 'topic/deleted']) {
    await producer.send('_ottla_catalog', { key, value: JSON.stringify(entry) })
  }
  await producer.send('_ottla_backups', { key: 's3://a', value: `{"atMs":1,"topics":["${orders!.id}"]}` })
  await producer.send('_ottla_backups', { key: 's3://b', value: '{"atMs":2,"topics":7}' })

  expect([...(await readCatalog(kafka))]).toEqual([['orders', entry]])
  const backupsOf = await readBackups(kafka)
  expect(backupsOf(orders)).toEqual([{ url: 's3://a', atMs: 1 }])
  expect(backupsOf(other)).toEqual([])
})
