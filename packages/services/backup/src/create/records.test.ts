import type { Kafka, TopicPartition } from '@ottla/client'
import { SimBucket } from '@ottla/io-sim'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Archive } from '../archive.ts'
import { type Run } from '../format.ts'
import { startSource } from '../source.test-support.ts'
import { LogTruncatedError } from '../source.ts'
import { PartitionBackup } from './partition-backup.ts'
import { RecordsBackup } from './records.ts'

/** Backs up all topics. `beforeCut` runs after the topics are listed and before their end offsets are read. */
function backUp(
  kafka: Kafka,
  beforeCut: () => unknown = () => {},
  previous: Run | null = null,
): ReturnType<RecordsBackup['run']> {
  const { clock } = kafka.engine.world
  const archive = new Archive(new SimBucket().connect(clock), clock)
  const attempt = {
    kafka,
    clock: kafka.engine.world.clock,
    archive,
    prefix: 'records/',
    chunkBytes: 1 << 20,
    warn: () => {},
  }
  return new RecordsBackup(attempt, previous, () => true, {}).run(async () => {
    await beforeCut()
    return []
  })
}

it.each(['request', 'reverse'])('takes a causally consistent cut when leaders respond in %s order', async (order) => {
  const topicsInWriteOrder = ['_schemas', 'contracts', 'orders', 'connect-offsets']
  const kafka = await startSource(topicsInWriteOrder)
  for (const name of ['contracts', 'orders']) {
    await kafka.admin().configs.change({ type: 'topic', name }, { set: { 'cleanup.policy': 'compact' } })
  }
  // A registry with a custom topic name.
  await kafka.producer().send('contracts', { key: '{"keytype":"NOOP","magic":0}', value: null })
  const admin = kafka.admin()
  const producer = kafka.producer()
  let written = 0
  // The nth order needs the nth schema, and the nth commit of the connector and of the group refers to the nth order.
  const processOrder = async (): Promise<void> => {
    for (const topic of topicsInWriteOrder) await producer.send(topic, { key: String(written), value: '{}' })
    await admin.groups.commit('billing', [{ topic: 'orders', partition: 0, offset: ++written }])
  }
  await processOrder()

  // Listing offsets is not atomic across partitions: applications keep writing between the responses.
  const list = admin.offsets.list.bind(admin.offsets)
  const listDuringWrites: typeof list = async (selection, position) => {
    const partitions = selection as readonly TopicPartition[]
    const offsets = []
    for (const partition of order === 'reverse' ? partitions.toReversed() : partitions) {
      await processOrder()
      offsets.push(...(await list(partition, position)))
    }
    return offsets
  }
  vi.spyOn(kafka, 'admin').mockReturnValue(admin)
  const { topics } = await backUp(kafka, () => vi.spyOn(admin.offsets, 'list').mockImplementation(listDuringWrites))

  const cutOf = (topic: string): number => topics.find(({ name }) => name === topic)!.partitions[0]!.cut
  expect(cutOf('orders')).toBeGreaterThan(1)
  expect(cutOf('__consumer_offsets')).toBeLessThanOrEqual(cutOf('orders'))
  expect(cutOf('connect-offsets')).toBeLessThanOrEqual(cutOf('orders'))
  expect(cutOf('orders')).toBeLessThanOrEqual(cutOf('_schemas'))
  expect(cutOf('orders')).toBeLessThanOrEqual(cutOf('contracts') - 1)
})

it('takes the cut again if a topic is recreated, and omits a topic that never settles', async () => {
  const kafka = await startSource(['orders'])
  const recreate = async (): Promise<void> => {
    await kafka.admin().topics.delete('orders')
    await kafka.admin().topics.create({ name: 'orders' })
    await kafka.producer().send('orders', { value: 'new' })
  }
  expect((await backUp(kafka, recreate)).topics).toEqual([])
  expect((await backUp(kafka, vi.fn().mockImplementationOnce(recreate))).topics).toMatchObject([
    { name: 'orders', partitions: [{ cut: 1 }] },
  ])
})

it('takes the cut again if retention deletes records before they are copied', async () => {
  const kafka = await startSource(['orders'])
  await kafka.producer().send('orders', { value: 'a' })
  const expire = vi.fn(() => kafka.admin().topics.deleteRecords({ topic: 'orders', partition: 0, offset: 1 }))
  await backUp(kafka, expire)
  expect(expire).toHaveBeenCalledTimes(2)
})

it('continues the copy of an uncleaned compacted topic', async () => {
  const kafka = await startSource(['plain', 'table'])
  await kafka.admin().configs.change({ type: 'topic', name: 'table' }, { set: { 'cleanup.policy': 'compact' } })
  const previous = (await backUp(kafka)) as Run
  await kafka.producer().send('table', { key: 'k', value: 'a' })
  const { topics } = await backUp(kafka, undefined, previous)
  expect(topics.map(({ partitions }) => partitions[0]!.base)).toEqual(['continued', 'continued'])
})

it('carries the previous copy forward while a partition keeps losing records, and then continues it', async () => {
  const kafka = await startSource(['orders'])
  await kafka.producer().send('orders', { value: 'a' })
  const previous = (await backUp(kafka)) as Run
  await kafka.producer().send('orders', { value: 'b' })
  const copyTo = vi.spyOn(PartitionBackup.prototype, 'copyTo').mockRejectedValue(new LogTruncatedError('truncated'))
  onTestFinished(() => copyTo.mockRestore())
  const unavailable = 'truncated during the run'
  expect((await backUp(kafka)).topics).toMatchObject([{ partitions: [{ base: 'new', end: 0, unavailable }] }])
  const failed = (await backUp(kafka, undefined, previous)) as Run
  expect(failed.topics).toMatchObject([{ partitions: [{ base: 'continued', cut: 1, chunks: [], unavailable }] }])

  copyTo.mockRestore()
  const { topics } = await backUp(kafka, undefined, failed)
  expect(topics).toMatchObject([{ partitions: [{ base: 'continued', chunks: [{ from: 1, to: 2 }] }] }])
})

it('discards the chunks of a partition that is truncated during the run', async () => {
  const kafka = await startSource(['orders'])
  await kafka.producer().send('orders', { value: 'a' })
  const copyTo = vi.spyOn(PartitionBackup.prototype, 'copyTo').mockRejectedValueOnce(new LogTruncatedError('truncated'))
  onTestFinished(() => copyTo.mockRestore())
  expect((await backUp(kafka)).topics).toMatchObject([{ partitions: [{ chunks: [{ from: 0, to: 1 }] }] }])
  const [truncated, retried] = copyTo.mock.contexts
  expect(retried).not.toBe(truncated)
})
