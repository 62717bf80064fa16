import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { prepareCompacted } from './compacted-topic.ts'

test.each([
  [0, { 'segment.ms': '600000', 'max.message.bytes': '16777216' }],
  [1, { 'segment.ms': '600000', 'max.message.bytes': '8388608' }],
  [2, { 'max.message.bytes': '8388608' }],
])('after %i refusals by a managed service, a topic has %j', async (refusals, expected) => {
  await using cluster = await startKafka()
  await using kafka = new Kafka({ brokers: cluster.brokers })
  for (let count = 0; count < refusals; count++) cluster.faults.fail('CreateTopics', 'INVALID_CONFIG')
  const configs = { 'segment.ms': '600000', 'max.message.bytes': '16777216' }
  await prepareCompacted(kafka, { topic: 'state', replicationFactor: 1, configs })
  const [described] = await kafka.admin().configs.describe({ type: 'topic', name: 'state' })
  const own = described!.entries.filter(({ source }) => source === 'topic').map(({ name, value }) => [name, value])
  expect(Object.fromEntries(own)).toEqual({ 'cleanup.policy': 'compact', ...expected })
})
