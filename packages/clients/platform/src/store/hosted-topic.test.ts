import { TABLE_TOMBSTONE_RETENTION_MS } from '@ottla/base/system-topics'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { createHostedTopic } from './hosted-topic.ts'

test("gives up the default retention of a table's tombstones, but not one that a user has chosen", async () => {
  await using cluster = await startKafka()
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const create = (name: string, retentionMs: number): Promise<void> => {
    cluster.faults.fail('CreateTopics', 'INVALID_CONFIG')
    const configs = { 'cleanup.policy': 'compact', 'delete.retention.ms': `${retentionMs}` }
    return createHostedTopic(kafka, { name, configs })
  }
  await expect(create('chosen', 1000)).rejects.toMatchObject({ code: 'INVALID_CONFIG' })
  await create('rows', TABLE_TOMBSTONE_RETENTION_MS)
  const [described] = await kafka.admin().configs.describe({ type: 'topic', name: 'rows' })
  expect(described!.entries.filter(({ source }) => source === 'topic')).toMatchObject([{ name: 'cleanup.policy' }])
})
