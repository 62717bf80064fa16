/** Requests that the dispatcher serves in parts. */
import { ZERO_UUID } from '@ottla/base'
import { ErrorCode, MetadataRequestType, OffsetFetchRequestType } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { type Roles, SimCluster } from '../cluster-tests/cluster.test-support.ts'

const NAMES = Array.from({ length: 6000 }, (_, index) => `topic-${index}`)
const BROKER = { kind: 'broker', id: 1 } as const
const offsetFetch = (names: readonly string[]) =>
  OffsetFetchRequestType.create({
    groupId: 'billing',
    topics: names.map((name) => ({ name, partitionIndexes: [0], unknownTags: null })),
  })

async function start() {
  const settings = { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' }
  const cluster = await SimCluster.format(1, new Map<number, Roles>([[1, 'broker,controller']]), settings)
  await cluster.startAll()
  const kafka = cluster.client()
  await cluster.clock.drive(kafka.admin().topics.create({ name: 'topic-4321', assignments: [[1]] }))
  const { groups } = cluster.node(1).broker.coordinators
  return { groups, clock: cluster.clock, engine: kafka.engine, admin: kafka.admin() }
}

it('a large request spans several turns, and gets every result in order', async () => {
  const { clock, engine, admin, groups } = await start()
  await clock.drive(admin.groups.commit('billing', [{ topic: 'topic-4321', partition: 0, offset: 7 }]))
  const turns = new Set<number>()
  using _spy = vi.spyOn(groups, 'partitionFor').mockImplementation(() => {
    turns.add(clock.eventsRun)
    return 0
  })
  const { topics } = await clock.drive(
    engine.call(OffsetFetchRequestType, offsetFetch(NAMES), BROKER, { maxVersion: 7 }),
  )
  expect(topics.map(({ name }) => name)).toEqual(NAMES)
  expect(topics[4321]!.partitions).toMatchObject([{ committedOffset: 7n }])
  expect(turns.size).toBeGreaterThan(1)
})

it('an error in one part fails the whole request', async () => {
  const { clock, engine, admin, groups } = await start()
  await clock.drive(admin.groups.committed('billing'))
  using _spy = vi.spyOn(groups, 'partitionFor').mockReturnValueOnce(0).mockReturnValueOnce(1)
  const fetching = engine.attempt(OffsetFetchRequestType, offsetFetch(NAMES), BROKER, { maxVersion: 7 })
  await expect(clock.drive(fetching)).rejects.toMatchObject({ errorCode: ErrorCode.NOT_COORDINATOR })
})

it('duplicates are recognized across parts', async () => {
  const { clock, engine } = await start()
  const twice = [...NAMES, ...NAMES]
  const topics = twice.map((name) => ({ name, topicId: ZERO_UUID, unknownTags: null }))
  const request = MetadataRequestType.create({ topics, allowAutoTopicCreation: false })
  expect((await clock.drive(engine.call(MetadataRequestType, request, BROKER))).topics).toHaveLength(NAMES.length)
  const fetching = engine.attempt(OffsetFetchRequestType, offsetFetch(twice), BROKER, { maxVersion: 7 })
  await expect(clock.drive(fetching)).rejects.toMatchObject({ errorCode: ErrorCode.NETWORK_EXCEPTION })
})
