import { Kafka } from '@ottla/client'
import { leaderOf } from '@ottla/client/internal'
import { BatchBuilder, createProduceRequestTopicProduceData, ProduceRequestType } from '@ottla/protocol'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { findingsOf } from './alerts.ts'
import { Watcher } from './watcher.ts'

it('reports a hanging transaction, but not a live one', async () => {
  const config = { 'transaction.partition.verification.enable': false, 'transaction.state.log.num.partitions': 1 }
  await using server = await startKafka({ topics: ['live', 'stuck'], config })
  await using kafka = new Kafka({ brokers: server.brokers })
  const live = await kafka.producer({ transactionalId: 'billing' }).beginTransaction()
  await live.send('live', { value: 'a' })

  const builder = new BatchBuilder({ producerId: 777, producerEpoch: 0, baseSequence: 0, transactional: true })
  builder.append(Date.now(), null, Buffer.from('b'))
  const partitionData = [{ index: 0, records: builder.build(), unknownTags: null }]
  const topicData = [createProduceRequestTopicProduceData({ name: 'stuck', partitionData })]
  const request = ProduceRequestType.create({ transactionalId: 'lost', acks: -1, timeoutMs: 30_000, topicData })
  // Later versions would contact the coordinator.
  await kafka.engine.call({ ...ProduceRequestType, maxVersion: 11 }, request, leaderOf('stuck', 0))

  const watcher = new Watcher(kafka, kafka.engine.world.clock)
  onTestFinished(() => watcher.close())
  await watcher.latest()
  await expect
    .poll(() => findingsOf(watcher).map(({ text }) => text), { timeout: 20_000 })
    .toEqual([expect.stringMatching(/^Topic stuck has a hanging transaction of producer 777/)])
})
