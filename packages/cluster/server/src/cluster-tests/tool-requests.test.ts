/** Requests that only Kafka's tools and test fixtures send. */
import { ConfigResourceType } from '@ottla/metadata'
import { PeerConnection } from '@ottla/net'
import {
  createIncrementalAlterConfigsRequest,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  createMetadataRequest,
  createMetadataRequestTopic,
  ErrorCode,
  IncrementalAlterConfigsRequestType,
  IncrementalAlterConfigsResponseType,
  ListOffsetsRequestType,
  ListOffsetsResponseType,
  MetadataRequestType,
  MetadataResponseType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { hostOf, type Roles, SimCluster } from './cluster.test-support.ts'

async function start(properties: Record<string, string> = {}) {
  const cluster = await SimCluster.format(
    1,
    new Map<number, Roles>([
      [1, 'broker,controller'],
      [2, 'broker'],
    ]),
    properties,
  )
  await cluster.startAll()
  const kafka = cluster.client()
  const { clock } = cluster
  const network = cluster.network.host('tool')
  const connect = (nodeId: number, port: number) =>
    clock.drive(PeerConnection.connect({ network, address: { host: hostOf(nodeId), port }, clock, clientId: 'tool' }))
  /** Asks broker 2 about the first partition of `orders`. */
  const listOffset = async (replicaId: number, timestamp: bigint) => {
    const partitions = [createListOffsetsRequestListOffsetsPartition({ timestamp })]
    const topics = [createListOffsetsRequestListOffsetsTopic({ name: 'orders', partitions })]
    const request = createListOffsetsRequest({ replicaId, topics })
    const broker = await connect(2, 9092)
    const response = await clock.drive(broker.request(ListOffsetsRequestType, ListOffsetsResponseType, 11, request))
    return response.topics[0]!.partitions[0]
  }
  return { cluster, clock, kafka, admin: kafka.admin(), connect, listOffset }
}

it('lists the offsets of a follower only for the debugging replica id', async () => {
  const { clock, kafka, admin, listOffset } = await start()
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[1, 2]] }))
  await clock.drive(kafka.producer().send('orders', { value: 'order' }))
  expect(await listOffset(-2, -1n)).toMatchObject({ errorCode: ErrorCode.NONE, offset: 1 })
  expect(await listOffset(-2, 0n)).toMatchObject({ errorCode: ErrorCode.NONE, offset: 0 })
  expect(await listOffset(-1, -1n)).toMatchObject({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER })
})

it('lists the log start as pending upload once a topic is tiered', async () => {
  const { clock, kafka, admin, listOffset } = await start({ 'remote.log.storage.system.enable': 'true' })
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[2]] }))
  await clock.drive(kafka.producer().send('orders', { value: 'order' }))
  expect(await listOffset(-1, -6n)).toMatchObject({ errorCode: ErrorCode.NONE, offset: -1 })
  await clock.drive(
    admin.configs.change({ type: 'topic', name: 'orders' }, { set: { 'remote.storage.enable': 'true' } }),
  )
  await clock.runFor(100)
  expect(await listOffset(-1, -6n)).toMatchObject({ errorCode: ErrorCode.NONE, offset: 0 })
})

it('accepts a downgrade to a release that leaves kraft.version unchanged', async () => {
  const { cluster, clock, admin } = await start()
  const downgrade = (kraftVersion: number) =>
    clock.drive(
      admin.cluster.updateFeatures({ 'kraft.version': kraftVersion, 'streams.version': 0 }, { downgrade: 'safe' }),
    )
  await expect(downgrade(0)).rejects.toThrow("Can't downgrade")
  await downgrade(1)
  expect(new Map(cluster.node(1).metadataImage.features.all()).has('streams.version')).toBe(false)
})

it('applies and describes internal.segment.bytes if a topic sets it', async () => {
  const { cluster, clock, kafka, admin } = await start()
  const topic = { type: 'topic', name: 'orders' } as const
  const described = async () => JSON.stringify(await clock.drive(admin.configs.describe(topic)))
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[1]] }))
  await clock.runFor(100)
  expect(await described()).not.toContain('internal.segment.bytes')
  await clock.drive(admin.configs.change(topic, { set: { 'internal.segment.bytes': '100' } }))
  for (const value of ['a', 'b', 'c']) await clock.drive(kafka.producer().send('orders', { value }))
  expect(cluster.node(1).broker.replicas.logs.get('orders', 0)!.segmentCount).toBe(3)
  expect(await described()).toContain('internal.segment.bytes')
})

it('lets a client of the controller lift a cordon, but not add one', async () => {
  const { clock, admin, connect } = await start()
  await clock.drive(admin.configs.change({ type: 'broker', name: '2' }, { set: { 'cordoned.log.dirs': '/kafka' } }))
  const controller = await connect(1, 9093)
  const cordon = async (value: string): Promise<number> => {
    const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value, unknownTags: null }]
    const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '2', configs, unknownTags: null }]
    const request = createIncrementalAlterConfigsRequest({ resources })
    const response = controller.request(
      IncrementalAlterConfigsRequestType,
      IncrementalAlterConfigsResponseType,
      1,
      request,
    )
    return (await clock.drive(response)).responses[0]!.errorCode
  }
  expect(await cordon('/kafka,/typo')).toBe(ErrorCode.INVALID_CONFIG)
  expect(await cordon('/kafka')).toBe(ErrorCode.NONE)
  expect(await cordon('')).toBe(ErrorCode.NONE)
})

it('omits the replicas of a stopped broker from Metadata v0 only', async () => {
  const { cluster, clock, admin, connect } = await start()
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[1, 2]] }))
  await cluster.stop(2)
  const broker = await connect(1, 9092)
  const partitionIn = async (version: number) => {
    const request = createMetadataRequest({ topics: [createMetadataRequestTopic({ name: 'orders' })] })
    const { topics } = await clock.drive(broker.request(MetadataRequestType, MetadataResponseType, version, request))
    return topics[0]!.partitions[0]
  }
  expect(await partitionIn(0)).toMatchObject({ errorCode: ErrorCode.REPLICA_NOT_AVAILABLE, replicaNodes: [1] })
  expect(await partitionIn(1)).toMatchObject({ errorCode: ErrorCode.NONE, replicaNodes: [1, 2] })
})
