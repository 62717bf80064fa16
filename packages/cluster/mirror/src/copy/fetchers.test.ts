import { silentLogger, ZERO_UUID } from '@ottla/base'
import { makeDisk, TOPIC } from '@ottla/broker/test-support'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { Source } from '../source.ts'
import { Fetchers } from './fetchers.ts'
import { mirroredPartition } from './mirrored-partition.test-support.ts'

const SOON = { timeout: 20_000 }

it('copies nothing from a different cluster at the address of the source', async () => {
  const cluster = await startKafka({ topics: [{ name: TOPIC, partitions: 1 }] })
  onTestFinished(() => cluster.stop())
  const kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  onTestFinished(() => kafka.close())
  await kafka.producer().send(TOPIC, { value: 'order' })
  const { clock } = kafka.engine.world
  const source = new Source(
    { broker: { clock }, connect: async () => kafka },
    { id: '1', order: 'mirroring', from: cluster.bootstrapServers, topics: TOPIC, schemas: false, acls: false },
  )
  const fetchers = new Fetchers(clock, silentLogger, source)
  onTestFinished(() => fetchers.close())

  // Sources older than Kafka 2.8 have no topic IDs, so only the cluster ID reveals the change.
  const mirrored = await mirroredPartition(makeDisk(), { sourceClusterId: 'original', sourceTopicId: ZERO_UUID })
  const initialReason = mirrored.report().reason
  fetchers.assign([mirrored])
  await expect.poll(() => mirrored.report().reason, SOON).not.toBe(initialReason)
  expect(mirrored.log.endOffset).toBe(0)
  expect(mirrored.report().state).toBe('waiting')

  mirrored.topicState = { ...mirrored.topicState, sourceClusterId: cluster.clusterId }
  await expect.poll(() => mirrored.log.endOffset, SOON).toBe(1)
})
