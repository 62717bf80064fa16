/** Requests that the dispatcher serves in parts, or limits by the size of the cluster. */
import { LoopBudget, ZERO_UUID } from '@ottla/base'
import { ConfigResourceType } from '@ottla/metadata'
import {
  BatchBuilder,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createProduceRequestTopicProduceData,
  DescribeConfigsRequestType,
  ErrorCode,
  FetchRequestType,
  MetadataRequestType,
  OffsetFetchRequestType,
  ProduceRequestType,
} from '@ottla/protocol'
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
  return {
    metadata: cluster.node(1).broker.metadata,
    groups,
    kafka,
    cluster,
    clock: cluster.clock,
    engine: kafka.engine,
    admin: kafka.admin(),
  }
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

it('DescribeConfigs spans several turns', async () => {
  const { clock, engine, metadata } = await start()
  const turns = new Set<number>()
  using _spy = vi.spyOn(metadata.image.topics, 'topic').mockImplementation(() => void turns.add(clock.eventsRun))
  const common = { resourceType: ConfigResourceType.TOPIC, configurationKeys: null, unknownTags: null }
  const resources = NAMES.map((resourceName) => ({ ...common, resourceName }))
  const type = DescribeConfigsRequestType
  const { results } = await clock.drive(engine.attempt(type, type.create({ resources }), BROKER))
  expect(results.map(({ resourceName }) => resourceName)).toEqual(NAMES)
  expect(turns.size).toBeGreaterThan(1)
})

it('the limit on listed partitions applies to each entry of a divisible request', async () => {
  const { clock, engine, admin } = await start()
  await clock.drive(admin.groups.committed('billing'))
  const fetch = async (names: readonly string[], length: number): Promise<void> => {
    const request = offsetFetch(names)
    for (const topic of request.topics!) topic.partitionIndexes = Array.from({ length }, (_, index) => index)
    await clock.drive(engine.attempt(OffsetFetchRequestType, request, BROKER, { maxVersion: 7 }))
  }
  await fetch(['a', 'b'], 11_000)
  await expect(fetch(['a'], 22_000)).rejects.toMatchObject({ errorCode: ErrorCode.NETWORK_EXCEPTION })
})

function fetchOf(first: number, count: number, sessionId = 0, sessionEpoch = -1) {
  const partitions = Array.from({ length: count }, (_, n) => createFetchRequestFetchPartition({ partition: first + n }))
  return FetchRequestType.create({ sessionId, sessionEpoch, topics: [createFetchRequestFetchTopic({ partitions })] })
}

it('the limit on listed partitions grows with the cluster, and survives a deletion', async () => {
  const { clock, engine, admin } = await start()
  const fetch = (count: number) => clock.drive(engine.attempt(FetchRequestType, fetchOf(0, count), BROKER))
  await expect(fetch(20_040)).rejects.toMatchObject({ errorCode: ErrorCode.NETWORK_EXCEPTION })
  for (let round = 0; round < 2; round++) {
    await clock.drive(admin.topics.create({ name: 'wide', partitions: 20, replicationFactor: 1 }))
    await clock.drive(admin.topics.delete(['wide']))
  }
  expect((await fetch(20_040)).responses[0]!.partitions).toHaveLength(20_040)
  await expect(fetch(20_050)).rejects.toMatchObject({ errorCode: ErrorCode.NETWORK_EXCEPTION })
})

it('a fetch session cannot outgrow a full request', async () => {
  const { clock, engine } = await start()
  const { sessionId } = await clock.drive(engine.attempt(FetchRequestType, fetchOf(0, 11_000, 0, 0), BROKER))
  const growing = engine.attempt(FetchRequestType, fetchOf(11_000, 11_000, sessionId, 1), BROKER)
  await expect(clock.drive(growing)).rejects.toMatchObject({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND })
})

/** One record for the only partition, and `padding` entries for partitions that do not exist. */
function produceOf(padding: number) {
  const builder = new BatchBuilder()
  builder.append(0, null, Buffer.from('a'))
  const partitionData = Array.from({ length: 1 + padding }, (_, index) => ({
    index,
    records: index === 0 ? builder.build() : null,
    unknownTags: null,
  }))
  const topicData = [createProduceRequestTopicProduceData({ name: 'topic-4321', partitionData })]
  return ProduceRequestType.create({ acks: 1, timeoutMs: 30_000, topicData })
}

async function startWithSpentBudget() {
  const { clock, cluster, kafka, engine } = await start()
  const { broker } = cluster.node(1)
  const produce = async (padding: number) => {
    const { responses } = await engine.attempt(ProduceRequestType, produceOf(padding), BROKER, { maxVersion: 9 })
    return responses[0]!.partitionResponses[0]!.baseOffset
  }
  await clock.drive(kafka.admin().offsets.list('topic-4321', 'end'))
  const budget = LoopBudget.of(broker.clock)
  const refill = Promise.withResolvers<void>()
  const isSpent = vi.spyOn(budget, 'isSpent', 'get').mockReturnValue(true)
  const refilled = vi.spyOn(budget, 'refilled').mockReturnValue(refill.promise)
  const resume = (): void => {
    isSpent.mockRestore()
    refilled.mockRestore()
    refill.resolve()
  }
  const log = [...broker.replicas.all()].find(({ topic }) => topic === 'topic-4321')!.log!
  return { clock, kafka, produce, resume, log }
}

it('only a Produce request for thousands of partitions waits for its turn, and is not overtaken', async () => {
  const { clock, produce, resume, log } = await startWithSpentBudget()
  const offsets = Promise.all([produce(0), produce(6000), produce(0)])
  await clock.runFor(500)
  expect(log.highWatermark).toBe(1)
  resume()
  expect(await clock.drive(offsets)).toEqual([0, 1, 2])
})

it('a waiting Produce request outlives its connection, as acks=0 requires', async () => {
  const { clock, kafka, produce, resume, log } = await startWithSpentBudget()
  produce(6000).catch(() => {})
  await clock.runFor(500)
  await clock.drive(kafka.close())
  await clock.runFor(500)
  expect(log.highWatermark).toBe(0)
  resume()
  await clock.runFor(500)
  expect(log.highWatermark).toBe(1)
})
