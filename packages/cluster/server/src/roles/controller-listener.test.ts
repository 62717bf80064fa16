/** Sends requests to the controller's listener of a node, like brokers and like tools with `--bootstrap-controller`. */
import { silentLogger } from '@ottla/base'
import { RemoteController } from '@ottla/controller'
import { SimRandom } from '@ottla/io-sim'
import {
  ApiKey,
  apiInfo,
  BrokerHeartbeatRequestType,
  CreateTopicsRequestType,
  createBrokerHeartbeatRequest,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createDescribeClusterRequest,
  createDescribeConfigsRequest,
  createDescribeConfigsRequestDescribeConfigsResource,
  DescribeClusterRequestType,
  DescribeClusterResponseType,
  DescribeConfigsRequestType,
  DescribeConfigsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { SimMachine } from '../node.test-support.ts'

const PORT = 9093

it('a node responds to brokers and tools on the listener of its controller', async () => {
  const machine = new SimMachine(31)
  const node = await machine.clock.drive(machine.start({}, { bindControllerListeners: true }))
  const peer = await machine.clock.drive(machine.connect(PORT))

  const { apiKeys } = await machine.clock.drive(peer.apiVersions('test', '1'))
  for (const { apiKey, minVersion, maxVersion } of apiKeys) {
    expect({ min: minVersion, max: maxVersion }).toEqual(apiInfo(apiKey)!.controller)
  }
  const keys = apiKeys.map(({ apiKey }) => apiKey)
  expect(keys).toEqual(expect.arrayContaining([ApiKey.Fetch, ApiKey.Vote, ApiKey.Envelope, ApiKey.DescribeCluster]))

  const describe = (endpointType: number) =>
    machine.clock.drive(
      peer.request(
        DescribeClusterRequestType,
        DescribeClusterResponseType,
        1,
        createDescribeClusterRequest({ endpointType }),
      ),
    )
  const { brokers, controllerId, clusterId } = await describe(2)
  expect([brokers.map(({ brokerId, port }) => [brokerId, port]), controllerId]).toEqual([[[1, PORT]], 1])
  expect(clusterId).toBe(node.clusterId)
  expect((await describe(1)).errorCode).toBe(ErrorCode.MISMATCHED_ENDPOINT_TYPE)

  const resources = [createDescribeConfigsRequestDescribeConfigsResource({ resourceType: 4, resourceName: '1' })]
  const described = await machine.clock.drive(
    peer.request(
      DescribeConfigsRequestType,
      DescribeConfigsResponseType,
      4,
      createDescribeConfigsRequest({ resources }),
    ),
  )
  const roles = described.results[0]!.configs.find(({ name }) => name === 'process.roles')
  expect(roles?.value).toBe('broker,controller')

  const controller = new RemoteController({
    network: machine.client,
    clock: machine.clock,
    random: new SimRandom(31),
    logger: silentLogger,
    nodeId: 1,
    controllers: () => new Map([[1, { host: 'kafka', port: PORT }]]),
    leader: () => null,
    requestTimeoutMs: 5000,
    timeoutMs: 10_000,
  })
  const topic = createCreateTopicsRequestCreatableTopic({ name: 'orders', numPartitions: 2, replicationFactor: 1 })
  const alice = { principal: 'User:alice', clientHost: '10.0.0.9', clientId: 'shop', apiVersion: 7 }
  const created = await machine.clock.drive(
    controller.forward(CreateTopicsRequestType, createCreateTopicsRequest({ topics: [topic] }), alice),
  )
  expect(created.topics).toMatchObject([{ name: 'orders', errorCode: 0, numPartitions: 2 }])
  const { brokerEpoch } = node.broker
  const heartbeat = createBrokerHeartbeatRequest({
    brokerId: 1,
    brokerEpoch,
    currentMetadataOffset: node.broker.metadata.appliedOffset,
    cordonedLogDirs: [],
  })
  expect(await machine.clock.drive(controller.send(BrokerHeartbeatRequestType, heartbeat))).toMatchObject({
    errorCode: 0,
    isFenced: false,
  })
  controller.close()
  await machine.clock.drive(node.stop())
})

async function describeControllers(machine: SimMachine, port: number) {
  const peer = await machine.clock.drive(machine.connect(port))
  const request = createDescribeClusterRequest({ endpointType: 2 })
  return await machine.clock.drive(peer.request(DescribeClusterRequestType, DescribeClusterResponseType, 1, request))
}

it('describes the controllers with the listener that the client uses', async () => {
  const machine = new SimMachine(32)
  const config = {
    listeners: 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093,ADMIN://localhost:9094',
    'controller.listener.names': 'CONTROLLER,ADMIN',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,ADMIN:PLAINTEXT',
  }
  await machine.clock.drive(machine.start(config, { bindControllerListeners: true }))
  for (const port of [9093, 9094]) {
    expect(await describeControllers(machine, port)).toMatchObject({ brokers: [{ port }] })
  }
})
