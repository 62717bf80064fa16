/** FindCoordinator, InitProducerId and DescribeCluster: the requests that clients send first. */
import { shareCoordinatorKey } from '@ottla/coordinator'
import {
  createDescribeClusterRequest,
  createDescribeGroupsRequest,
  createFindCoordinatorRequest,
  createInitProducerIdRequest,
  type DescribeClusterRequest,
  type DescribeClusterResponse,
  type DescribeGroupsResponse,
  ErrorCode,
  type FindCoordinatorRequest,
  type FindCoordinatorResponse,
  type InitProducerIdRequest,
  type InitProducerIdResponse,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { CLUSTER_ID, TestNode } from '../handler.test-support.ts'
import { findCoordinatorHandler } from './010-find-coordinator.ts'
import { describeGroupsHandler } from './015-describe-groups.ts'
import { initProducerIdHandler } from './022-init-producer-id.ts'
import { describeClusterHandler } from './060-describe-cluster.ts'

interface Coordinator {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  readonly errorCode: number
  readonly errorMessage: string | null
}

async function find(node: TestNode, version: number, keyType: number, key: string): Promise<Coordinator> {
  const request: Partial<FindCoordinatorRequest> = version >= 4 ? { coordinatorKeys: [key] } : { key }
  if (version >= 1) request.keyType = keyType
  const response = await node.ask<object, FindCoordinatorResponse>(
    findCoordinatorHandler,
    createFindCoordinatorRequest(request),
    version,
  )
  if (version < 4) return response
  expect(response.coordinators.map((coordinator) => coordinator.key)).toEqual([key])
  return response.coordinators[0]!
}

describe('FindCoordinator', () => {
  it('the first request creates __consumer_offsets, and the response contains its leader', async () => {
    for (let version = 0; version <= 6; version++) {
      const node = await TestNode.start()
      const found = await find(node, version, 0, 'group')
      expect(found).toMatchObject({ errorCode: 0, nodeId: 1, host: 'host.docker.internal', port: 19092 })
      expect(found.errorMessage).toBe(version >= 1 && version < 4 ? 'NONE' : '')
      expect(node.broker.metadata.image.topics.topic('__consumer_offsets')!.partitions.size).toBe(50)
      // The coordinator is ready. Otherwise the client would log COORDINATOR_LOAD_IN_PROGRESS as an error.
      const request = createDescribeGroupsRequest({ groups: ['group'] })
      const { groups } = await node.ask<object, DescribeGroupsResponse>(describeGroupsHandler, request, 0)
      expect(groups[0]!.errorCode).toBe(ErrorCode.NONE)
    }
  })

  it('returns no coordinator if __consumer_offsets cannot be created, and logs once what to do', async () => {
    const node = await TestNode.start({ 'offsets.topic.replication.factor': '3' })
    for (let attempt = 0; attempt < 3; attempt++) {
      expect(await find(node, 4, 0, 'group')).toMatchObject({
        errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE,
        nodeId: -1,
        host: '',
        port: -1,
      })
    }
    expect(node.warnings).toHaveLength(1)
    expect(node.warnings[0]).toMatchObject({
      topic: '__consumer_offsets',
      remedy: 'start more brokers, or lower offsets.topic.replication.factor',
    })
  })

  it('responds to each key of a batch', async () => {
    const node = await TestNode.start()
    await find(node, 0, 0, 'group')
    await node.settle()
    const request = createFindCoordinatorRequest({ keyType: 0, coordinatorKeys: ['a', 'b', ''] })
    const { coordinators } = await node.ask<object, FindCoordinatorResponse>(findCoordinatorHandler, request, 4)
    expect(coordinators.map(({ key, nodeId, errorCode }) => [key, nodeId, errorCode])).toEqual([
      ['a', 1, 0],
      ['b', 1, 0],
      ['', 1, 0],
    ])
  })

  it('returns no coordinator if the leader does not have the client’s listener', async () => {
    const node = await TestNode.start({ 'advertised.listeners': 'PLAINTEXT://broker-1:9092' })
    await find(node, 0, 0, 'group')
    await node.settle()
    const { errorCode } = await node.ask<object, FindCoordinatorResponse>(
      findCoordinatorHandler,
      createFindCoordinatorRequest({ key: 'group' }),
      3,
      { listenerName: 'EXTERNAL' },
    )
    expect(errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  })

  it('finds the share coordinator of a partition, and creates __share_group_state', async () => {
    const node = await TestNode.start({ 'share.coordinator.state.topic.replication.factor': '1' })
    const key = shareCoordinatorKey({ groupId: 'a:group', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 0 })
    expect(await find(node, 6, 2, key)).toMatchObject({ errorCode: 0, nodeId: 1 })
    expect(node.broker.metadata.image.topics.topic('__share_group_state')!.partitions.size).toBe(50)
    for (const wrong of ['key', 'a:b:0', ' :AAAAAAAAAAAAAAAAAAAAAQ:0', `${key}x`]) {
      expect(await find(node, 6, 2, wrong)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST, nodeId: -1 })
    }
  })

  it('rejects key types that do not exist in its version', async () => {
    const node = await TestNode.start()
    for (const [version, keyType] of [
      [3, 9],
      [5, 2],
      [6, 9],
    ] as const) {
      expect(await find(node, version, keyType, 'key')).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST })
    }
  })
})

describe('InitProducerId', () => {
  const init = (node: TestNode, version: number, changes: Partial<InitProducerIdRequest> = {}) =>
    node.ask<object, InitProducerIdResponse>(
      initProducerIdHandler,
      createInitProducerIdRequest({ transactionalId: null, transactionTimeoutMs: 1000, ...changes }),
      version,
    )

  it('returns a new id with epoch 0 in every version, for new and old producers', async () => {
    const node = await TestNode.start()
    const ids = new Set<number>()
    for (let version = 0; version <= 6; version++) {
      const response = await init(node, version, version >= 3 ? { producerId: 7, producerEpoch: 3 } : {})
      expect(response, `v${version}`).toMatchObject({ errorCode: 0, producerEpoch: 0 })
      ids.add(response.producerId)
    }
    expect([...ids]).toEqual([0, 1, 2, 3, 4, 5, 6])
  })

  it('continues with a new block when one is used up', async () => {
    const node = await TestNode.start()
    let last = -1
    for (let turn = 0; turn <= 1000; turn++) last = (await init(node, 4)).producerId
    expect(last).toBe(1000)
  })

  it('rejects an id without an epoch, and an empty transactional id', async () => {
    const node = await TestNode.start()
    const refused: readonly (readonly [Partial<InitProducerIdRequest>, number])[] = [
      [{ producerId: 7 }, ErrorCode.INVALID_REQUEST],
      [{ producerEpoch: 7 }, ErrorCode.INVALID_REQUEST],
      [{ transactionalId: '' }, ErrorCode.INVALID_REQUEST],
    ]
    for (const [changes, errorCode] of refused) {
      expect(await init(node, 4, changes)).toMatchObject({ errorCode, producerId: -1, producerEpoch: -1 })
    }
  })
})

describe('DescribeCluster', () => {
  const ask = (node: TestNode, version: number, changes: Partial<DescribeClusterRequest> = {}) =>
    node.ask<object, DescribeClusterResponse>(describeClusterHandler, createDescribeClusterRequest(changes), version)

  it('returns an existing controller, and authorized operations only on request', async () => {
    const node = await TestNode.start()
    await node.join(2)
    for (let version = 0; version <= 2; version++) {
      const response = await ask(node, version)
      expect(response, `v${version}`).toMatchObject({
        errorCode: 0,
        errorMessage: null,
        clusterId: CLUSTER_ID,
        clusterAuthorizedOperations: -2147483648,
      })
      expect(response.brokers.map(({ brokerId, host, port }) => [brokerId, host, port])).toEqual([
        [1, 'host.docker.internal', 19092],
        [2, 'broker-2.plaintext', 9092],
      ])
      expect(response.brokers.map(({ brokerId }) => brokerId)).toContain(response.controllerId)
      const asked = await ask(node, version, { includeClusterAuthorizedOperations: true })
      expect(asked.clusterAuthorizedOperations).toBe(8096)
    }
  })

  it('lists fenced brokers on request', async () => {
    const node = await TestNode.start()
    await node.join(2, { fenced: true, rack: 'b' })
    expect((await ask(node, 2)).brokers).toHaveLength(1)
    expect((await ask(node, 2, { includeFencedBrokers: true })).brokers).toMatchObject([
      { brokerId: 1, isFenced: false },
      { brokerId: 2, isFenced: true, rack: 'b' },
    ])
  })

  it('rejects a request for controller endpoints', async () => {
    const node = await TestNode.start()
    expect((await ask(node, 1, { endpointType: 2 })).errorCode).toBe(ErrorCode.MISMATCHED_ENDPOINT_TYPE)
    expect((await ask(node, 1, { endpointType: 9 })).errorCode).toBe(ErrorCode.UNSUPPORTED_ENDPOINT_TYPE)
  })
})
