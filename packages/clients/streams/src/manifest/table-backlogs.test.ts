import { Kafka, readRanges } from '@ottla/client'
import { type Manifest, ManifestStore } from '@ottla/platform/manifest'
import { startKafka } from '@ottla/testing'
import { expect, onTestFinished, test, vi } from 'vitest'
import { TableBacklogs } from './table-backlogs.ts'

const ID = 'totals'
const TWO_HOURS_MS = 7_200_000
const STORES = { stores: [], keyedStores: [], orderedStores: [] }
const INPUT = { topic: 'rows', topicId: 'id', roles: ['table'], partitions: 1, startOffsets: [0], ...STORES } as const

test.for([
  { when: 'records have gone', policy: 'compact,delete', startOffset: 2, isInexact: true },
  { when: 'no record has gone', policy: 'compact,delete', startOffset: 0, isInexact: false },
  { when: 'the topic is not compacted', policy: 'delete', startOffset: 2, isInexact: false },
])(
  'checks a running application that has caught up too late, when $when',
  async ({ policy, startOffset, isInexact }) => {
    await using server = await startKafka({ config: { 'log.message.timestamp.after.max.ms': `${2 * TWO_HOURS_MS}` } })
    await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
    const { topics, groups } = kafka.admin()
    const configs = { 'cleanup.policy': policy, 'delete.retention.ms': '1000' }
    await topics.create({ name: 'rows', partitions: 1, configs })
    const store = new ManifestStore(kafka, ID)
    const backlogs = new TableBacklogs(kafka, ID, store, [INPUT])
    expect(await backlogs.checkStart(await store.read())).toBe(true)

    for (const value of ['old', null, 'new']) await kafka.producer().send('rows', { key: 'k', value })
    await topics.deleteRecords([{ topic: 'rows', partition: 0, offset: startOffset }])
    await groups.commit(ID, [{ topic: 'rows', partition: 0, offset: 3 }])
    const { clock } = kafka.engine.world
    const now = vi.spyOn(clock, 'now').mockReturnValue(clock.now() + TWO_HOURS_MS)
    onTestFinished(() => now.mockRestore())
    await backlogs.check(new AbortController().signal)

    const { inexact, checkpoints } = await store.read()
    expect(inexact !== null).toBe(isInexact)
    expect(checkpoints['rows']?.endOffsets).toEqual(isInexact ? undefined : [3])
  },
)

test.for([
  { when: 'restored', topicId: 'restored', retentionMs: '1000', isExact: false },
  { when: 'restored with a longer retention', topicId: 'restored', retentionMs: '86400000', isExact: false },
  { when: 'given a longer retention in time', topicId: 'id', retentionMs: '86400000', isExact: true },
])('checks a stopped application whose topic has a gap, and was $when', async ({ topicId, retentionMs, isExact }) => {
  await using server = await startKafka({ config: { 'log.message.timestamp.after.max.ms': `${2 * TWO_HOURS_MS}` } })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics, configs } = kafka.admin()
  await topics.create({ name: 'rows', configs: { 'cleanup.policy': 'compact,delete', 'delete.retention.ms': '1000' } })
  const store = new ManifestStore(kafka, ID)
  const start = async (id: string): Promise<boolean> => {
    const backlogs = new TableBacklogs(kafka, ID, store, [{ ...INPUT, topicId: id }])
    return await backlogs.checkStart({ ...(await store.read()), manifest: { isReset: false } as Manifest })
  }
  expect(await start('id')).toBe(true)

  for (const value of ['old', 'newer', 'new']) await kafka.producer().send('rows', { key: 'k', value })
  await topics.deleteRecords([{ topic: 'rows', partition: 0, offset: 2 }])
  await configs.change({ type: 'topic', name: 'rows' }, { set: { 'delete.retention.ms': retentionMs } })
  const { clock } = kafka.engine.world
  const now = vi.spyOn(clock, 'now').mockReturnValue(clock.now() + TWO_HOURS_MS)
  onTestFinished(() => now.mockRestore())
  expect(await start(topicId)).toBe(isExact)
})

test.for([
  { removed: 'an overwritten row', value: 'newer', isExact: true },
  { removed: 'a tombstone', value: null, isExact: false },
])('checks a stopped application after compaction has removed $removed', async ({ value, isExact }) => {
  const config = { 'log.message.timestamp.after.max.ms': `${2 * TWO_HOURS_MS}`, 'log.cleaner.backoff.ms': '50' }
  await using server = await startKafka({ config })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics, offsets } = kafka.admin()
  const eager = { 'delete.retention.ms': '1', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
  await topics.create({ name: 'rows', partitions: 1, configs: { 'cleanup.policy': 'compact', ...eager } })
  const store = new ManifestStore(kafka, ID)
  const start = async (): Promise<boolean> =>
    await new TableBacklogs(kafka, ID, store, [INPUT]).checkStart({
      ...(await store.read()),
      manifest: { isReset: false } as Manifest,
    })
  expect(await start()).toBe(true)

  const producer = kafka.producer()
  for (const next of ['old', value]) await producer.send('rows', { key: 'k', value: next })
  const firstOffset = async (): Promise<number | undefined> => {
    await producer.send('rows', { key: 'other', value: 'rolls the segment' })
    const first = Promise.withResolvers<number>()
    await readRanges(kafka, await offsets.ranges('rows'), async ([record]) => (first.resolve(record!.offset), record!))
    return await first.promise
  }
  await expect.poll(firstOffset).toBeGreaterThan(value === null ? 1 : 0)
  const { clock } = kafka.engine.world
  const now = vi.spyOn(clock, 'now').mockReturnValue(clock.now() + TWO_HOURS_MS)
  onTestFinished(() => now.mockRestore())
  expect(await start()).toBe(isExact)
})

test('does not hold the records that were deleted before its first start against an application', async () => {
  await using server = await startKafka({ config: { 'log.message.timestamp.after.max.ms': `${2 * TWO_HOURS_MS}` } })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics } = kafka.admin()
  await topics.create({ name: 'rows', configs: { 'cleanup.policy': 'compact,delete', 'delete.retention.ms': '1000' } })
  await kafka.producer().send('rows', { key: 'k', value: 'expired', partition: 0 })
  await topics.deleteRecords([{ topic: 'rows', partition: 0, offset: 1 }])
  const store = new ManifestStore(kafka, ID)
  expect(await new TableBacklogs(kafka, ID, store, [INPUT]).checkStart(await store.read())).toBe(true)

  const { clock } = kafka.engine.world
  const now = vi.spyOn(clock, 'now').mockReturnValue(clock.now() + TWO_HOURS_MS)
  onTestFinished(() => now.mockRestore())
  const entries = { ...(await store.read()), manifest: { isReset: false } as Manifest }
  expect(await new TableBacklogs(kafka, ID, store, [INPUT]).checkStart(entries)).toBe(true)
})
