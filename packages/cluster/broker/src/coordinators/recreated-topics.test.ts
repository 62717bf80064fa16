import {
  createDeleteTopicsRequest,
  createDeleteTopicsRequestDeleteTopicState,
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  createOffsetFetchRequest,
  createOffsetFetchRequestGroup,
  createOffsetFetchRequestTopics,
  DeleteTopicsRequestType,
  ErrorCode,
  OffsetCommitRequestType,
  type OffsetFetchRequestGroup,
  OffsetFetchRequestType,
} from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'

const OFFSETS = '__consumer_offsets'
/** Versions of OffsetCommit and OffsetFetch. */
const BY_NAME = 9
const BY_ID = 10

/** Broker 1 is the group coordinator, and broker 2 is its successor. */
async function start(): Promise<TestCluster> {
  const cluster = await TestCluster.start(3)
  await cluster.createTopic(OFFSETS, [1, 2])
  await cluster.createTopic('orders', [3])
  await cluster.clock.runFor(1_000)
  return cluster
}

function ordersOf(cluster: TestCluster): { name: string; topicId: string } {
  return { name: 'orders', topicId: cluster.broker(3).metadata.image.topics.topic('orders')!.id }
}

async function recreateTopic(cluster: TestCluster): Promise<void> {
  const topics = [createDeleteTopicsRequestDeleteTopicState({ name: 'orders' })]
  await cluster.ask(3, DeleteTopicsRequestType, createDeleteTopicsRequest({ topics, timeoutMs: 1_000 }))
  await cluster.createTopic('orders', [3])
  await cluster.clock.runFor(1_000)
}

async function killCoordinator(cluster: TestCluster): Promise<void> {
  cluster.kill(1)
  await cluster.until('broker 2 is elected', () => cluster.registration(OFFSETS).leader === 2)
  await cluster.clock.runFor(1_000)
}

async function commit(cluster: TestCluster, maxVersion: number, committedOffset: bigint): Promise<void> {
  const partitions = [createOffsetCommitRequestPartition({ partitionIndex: 0, committedOffset })]
  const topics = [createOffsetCommitRequestTopic({ ...ordersOf(cluster), partitions })]
  const request = createOffsetCommitRequest({ groupId: 'g', topics })
  const response = await cluster.ask(1, { ...OffsetCommitRequestType, maxVersion }, request)
  expect(response.topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.NONE)
}

/** The offsets that broker 2 returns for each form of OffsetFetch. */
async function committed(cluster: TestCluster): Promise<Record<string, bigint[]>> {
  const fetch = async (maxVersion: number, topics: OffsetFetchRequestGroup['topics']): Promise<bigint[]> => {
    const request = createOffsetFetchRequest({ groups: [createOffsetFetchRequestGroup({ groupId: 'g', topics })] })
    const { groups } = await cluster.ask(2, { ...OffsetFetchRequestType, maxVersion }, request)
    expect(groups[0]!.errorCode).toBe(ErrorCode.NONE)
    return groups[0]!.topics.flatMap(({ partitions }) => partitions.map(({ committedOffset }) => committedOffset))
  }
  const topics = [createOffsetFetchRequestTopics({ ...ordersOf(cluster), partitionIndexes: [0] })]
  return { byName: await fetch(BY_NAME, topics), byId: await fetch(BY_ID, topics), all: await fetch(BY_ID, null) }
}

describe.each([BY_NAME, BY_ID])('a recreated topic, with OffsetCommit v%i', (version) => {
  it('inherits no offsets if the coordinator dies before it learns of the deletion', async () => {
    const cluster = await start()
    await commit(cluster, version, 42n)
    cluster.holdMetadata(1)
    await recreateTopic(cluster)
    await killCoordinator(cluster)
    expect(await committed(cluster)).toEqual({ byName: [-1n], byId: [-1n], all: [] })
  })

  it('keeps its own offsets if the next coordinator learns of the deletion late', async () => {
    const cluster = await start()
    const release = cluster.holdMetadata(2)
    await recreateTopic(cluster)
    await commit(cluster, version, 7n)
    await killCoordinator(cluster)
    release()
    await cluster.clock.runFor(1_000)
    expect(await committed(cluster)).toEqual({ byName: [7n], byId: [7n], all: [7n] })
  })

  it('keeps its own offsets while the next coordinator still applies the metadata', async () => {
    const cluster = await start()
    const release = cluster.holdMetadata(2)
    await recreateTopic(cluster)
    await cluster.createTopic('slow', [3, 2])
    await commit(cluster, version, 7n)
    await killCoordinator(cluster)
    const { logs } = cluster.broker(2).replicas
    vi.spyOn(logs, 'create').mockReturnValue(new Promise(() => {}))
    release()
    await cluster.clock.runFor(1_000)
    expect(cluster.broker(2).metadata.image.topics.topic('slow')).toBeUndefined()
    expect((await committed(cluster))['byName']).toEqual([7n])
  })
})
