/** No client waits silently after its topic has changed: it either continues, or reports an error. */
import { Kafka, type KafkaError, readRanges } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import { createLossyTopic, fastForwardWorld } from './index.test-support.ts'
import { startKafka } from './index.ts'

async function start(config: Record<string, string> = {}) {
  const server = await startKafka({ topics: ['jobs', 'other'], config })
  const [kafka, operator] = [1, 2].map(() => new Kafka({ brokers: server.brokers, logger: 'error' })) as [Kafka, Kafka]
  onTestFinished(async () => {
    await Promise.all([kafka.close(), operator.close()])
    await server.stop()
  })
  const addPartition = async (): Promise<void> => {
    await operator.admin().topics.addPartitions('jobs', 2)
    await operator.producer().send('jobs', { partition: 1, value: 'new' })
  }
  await kafka.producer().send('jobs', { value: 'old' })
  return { server, kafka, admin: operator.admin(), addPartition }
}

async function startWorker({ kafka, admin }: Awaited<ReturnType<typeof start>>) {
  await admin.configs.change({ type: 'group', name: 'workers' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const values: string[] = []
  const worker = kafka.shareConsumer({ groupId: 'workers', topics: ['jobs'] })
  const outcome = worker.run(({ value }) => void values.push(String(value))).catch((error: unknown) => error)
  await expect.poll(() => values).toEqual(['old'])
  return { values, outcome }
}

const FAST_HEARTBEATS = { 'group.share.heartbeat.interval.ms': '100', 'group.share.min.heartbeat.interval.ms': '100' }

it('a running producer writes to a new partition, in call order, and still refuses one that does not exist', async () => {
  const { kafka, addPartition } = await start()
  await addPartition()
  const producer = kafka.producer()
  const results = await Promise.allSettled(
    [1, 7, 1].map((partition) => producer.send('jobs', { partition, value: 'x' })),
  )
  expect(results).toMatchObject([
    { value: { offset: 1 } },
    { reason: { code: 'INVALID_ARGUMENT' } },
    { value: { offset: 2 } },
  ])
})

it('the offsets of a topic include a partition that was just added', async () => {
  const { kafka, addPartition } = await start()
  await addPartition()
  expect(await kafka.admin().offsets.list('jobs', 'end')).toMatchObject([{ offset: 1 }, { offset: 1 }])
})

it.each([
  ['without a group', {}],
  ['in a classic group', { groupId: 'g', partitionAssignors: ['range'] }],
] as const)('a consumer %s finds a new partition, although other metadata is refreshed often', async (_, options) => {
  const { server, addPartition } = await start()
  const world = fastForwardWorld()
  await using kafka = new Kafka({ brokers: server.brokers, world })
  const values: string[] = []
  const consumer = kafka.consumer({ ...options, topics: ['jobs'], autoOffsetReset: 'earliest' })
  void consumer.run(({ value }) => void values.push(String(value)))
  await expect.poll(() => values).toEqual(['old'])
  await addPartition()
  for (let step = 0; step < 12 && values.length < 2; step++) {
    await kafka.engine.refresh(['other'])
    await world.clock.runFor(5000)
  }
  expect(values).toEqual(['old', 'new'])
})

it('a share consumer fetches a new partition as soon as it is assigned', async () => {
  const stage = await start(FAST_HEARTBEATS)
  await using kafka = new Kafka({ brokers: stage.server.brokers, logger: 'error', metadataMaxAgeMs: 3_600_000 })
  const { values } = await startWorker({ ...stage, kafka })
  await stage.addPartition()
  await expect.poll(() => values).toEqual(['old', 'new'])
})

it('a share consumer fails when it may no longer read its topic', async () => {
  const stage = await start({
    ...FAST_HEARTBEATS,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  })
  const { outcome } = await startWorker(stage)
  await stage.admin.acls.create({ resource: 'topic', name: 'jobs', principal: 'User:*', operation: 'describe' })
  expect(await outcome).toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED', topic: 'jobs' })
})

it('a consumer survives one CORRUPT_MESSAGE from the broker, and reports a persistent one', async () => {
  const { server, kafka } = await start()
  const values: string[] = []
  server.faults.fail('Fetch', 'CORRUPT_MESSAGE')
  const run = (): Promise<void> => {
    const consumer = kafka.consumer({ topics: ['jobs'], autoOffsetReset: 'earliest' })
    return consumer.run(({ value }) => {
      values.push(String(value))
      consumer.stop()
    })
  }
  await run()
  expect(values).toEqual(['old'])
  server.faults.fail('Fetch', 'CORRUPT_MESSAGE', { times: Infinity })
  await expect(run()).rejects.toThrow(/"jobs" partition 0 cannot be read at offset 0.*seek/)
})

it('a bounded read fails instead of mixing the records of a topic with those of its successor', async () => {
  const { kafka, admin } = await start()
  let isRecreated = false
  const recreate = async (): Promise<null> => {
    if (isRecreated) return null
    isRecreated = true
    await admin.topics.delete('jobs')
    await admin.topics.create('jobs')
    await kafka.producer().sendBatch('jobs', [{ value: 'a' }, { value: 'b' }])
    return null
  }
  const reading = readRanges(kafka, [{ topic: 'jobs', partition: 0, from: 0, to: 2, endsInFuture: true }], recreate)
  await expect(reading).rejects.toThrow(/jobs-0 was recreated/)
})

it('a read fails if its log has lost the offsets that it has yet to reach', async () => {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const topic = await createLossyTopic(server, kafka, 'jobs')
  await kafka.producer().send('jobs', { value: 'kept' })
  await topic.loseWritesOf(() => kafka.producer().sendBatch('jobs', [{ value: 'lost' }, { value: 'lost' }]))
  const read = async (from: number, to: number | null) => {
    const offsets: number[] = []
    const code = await readRanges(
      kafka,
      [{ topic: 'jobs', partition: 0, from, to }],
      async (records) => {
        offsets.push(...records.map(({ offset }) => offset))
        return null
      },
      { requiresSameLog: true, signal: AbortSignal.timeout(60_000) },
    ).catch((error: KafkaError) => error.code)
    return { offsets, code }
  }
  const code = 'OFFSET_OUT_OF_RANGE'
  expect(await Promise.all([read(0, 3), read(2, 3), read(3, null)])).toMatchObject([
    { code },
    { offsets: [], code },
    { offsets: [], code },
  ])
})

it('a bounded read continues after deleted records, and waits for an end in the future', async () => {
  const { server, kafka, admin } = await start()
  await kafka.producer().send('jobs', { value: 'retained' })
  await admin.topics.deleteRecords({ topic: 'jobs', partition: 0, offset: 1 })
  const values: string[] = []
  const range = { topic: 'jobs', partition: 0, from: 0, to: 3, endsInFuture: true }
  const reading = readRanges(kafka, [range], async (records) => {
    values.push(...records.map(({ value }) => String(value)))
    return null
  })
  await expect.poll(() => values).toEqual(['retained'])
  await server.clock.advance(10_000)
  await kafka.producer().send('jobs', { value: 'new' })
  await reading
  expect(values).toEqual(['retained', 'new'])
})
