/** Changes broker configs while the node runs. They must take effect at once. */
import { ConfigOperation } from '@ottla/controller'
import { ConfigResourceType } from '@ottla/metadata'
import {
  ConsumerGroupHeartbeatRequestType,
  createIncrementalAlterConfigsRequest,
  createIncrementalAlterConfigsRequestAlterableConfig,
  createIncrementalAlterConfigsRequestAlterConfigsResource,
  DescribeConfigsRequestType,
  FindCoordinatorRequestType,
  IncrementalAlterConfigsRequestType,
  IncrementalAlterConfigsResponseType,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { SimMachine } from '../node.test-support.ts'
import { lineLogger } from '../observability/line-logger.ts'

/** Sets configs, by default of broker 1, over a new connection. */
async function set(
  machine: SimMachine,
  values: Record<string, string>,
  resourceType: number = ConfigResourceType.BROKER,
  resourceName = '1',
): Promise<void> {
  const peer = await machine.clock.drive(machine.connect())
  const configs = Object.entries(values).map(([name, value]) =>
    createIncrementalAlterConfigsRequestAlterableConfig({ name, value, configOperation: ConfigOperation.SET }),
  )
  const resource = createIncrementalAlterConfigsRequestAlterConfigsResource({
    resourceType,
    resourceName,
    configs,
  })
  const request = createIncrementalAlterConfigsRequest({ resources: [resource] })
  const asked = peer.request(IncrementalAlterConfigsRequestType, IncrementalAlterConfigsResponseType, 1, request)
  expect((await machine.clock.drive(asked)).responses).toMatchObject([{ errorCode: 0 }])
  peer.close()
  await machine.clock.runFor(100)
}

/** Opens four connections and returns how many of them get a response. */
async function served(machine: SimMachine): Promise<number> {
  const peers = await machine.clock.drive(Promise.all([1, 2, 3, 4].map(() => machine.connect())))
  const responses = peers.map(async (peer) => await peer.apiVersions('test', '1'))
  const settled = await machine.clock.drive(Promise.allSettled(responses))
  for (const peer of peers) peer.close()
  await machine.clock.runFor(100)
  return settled.filter(({ status }) => status === 'fulfilled').length
}

describe('dynamic broker configs', () => {
  it('limit the connections of an address', async () => {
    const machine = new SimMachine(31)
    const node = await machine.clock.drive(machine.start())
    expect(await served(machine)).toBe(4)
    await set(machine, { 'max.connections.per.ip': '2' })
    expect(await served(machine)).toBe(2)
    await set(machine, { 'max.connections.per.ip': '3' })
    expect(await served(machine)).toBe(3)
    await machine.clock.drive(node.stop())
  })

  it('set which lines the broker logs', async () => {
    const machine = new SimMachine(34)
    const lines: string[] = []
    machine.logger = lineLogger(machine.clock, 'warn', (line) => lines.push(line))
    const node = await machine.clock.drive(machine.start())
    const closed = () => lines.filter((line) => line.includes('DEBUG [network] connection closed')).length
    await served(machine)
    expect(closed()).toBe(0)
    await set(machine, { network: 'DEBUG' }, ConfigResourceType.BROKER_LOGGER)
    await served(machine)
    expect(closed()).toBeGreaterThanOrEqual(4)
    const peer = await machine.clock.drive(machine.connect())
    const type = DescribeConfigsRequestType
    const loggers = { resourceType: ConfigResourceType.BROKER_LOGGER, resourceName: '1', configurationKeys: null }
    const request = type.create({ resources: [{ ...loggers, unknownTags: null }] })
    const { results } = await machine.clock.drive(peer.request(type, type.response, 4, request))
    const levels = new Map(results[0]!.configs.map(({ name, value }) => [name, value]))
    expect([levels.get('root'), levels.get('network'), levels.get('broker')]).toEqual(['WARN', 'DEBUG', 'WARN'])
    peer.close()
    await machine.clock.drive(node.stop())
  })

  it('set the heartbeat of one consumer group', async () => {
    const machine = new SimMachine(35)
    const node = await machine.clock.drive(machine.start())
    await set(machine, { 'consumer.heartbeat.interval.ms': '7000' }, ConfigResourceType.GROUP, 'slow')
    const peer = await machine.clock.drive(machine.connect())
    const find = FindCoordinatorRequestType
    await machine.clock.drive(peer.request(find, find.response, 4, find.create({ coordinatorKeys: ['slow'] })))
    await machine.clock.runFor(2000)
    const intervalOf = async (groupId: string): Promise<number> => {
      const type = ConsumerGroupHeartbeatRequestType
      const member = { memberId: 'first', rebalanceTimeoutMs: 1000, subscribedTopicNames: ['a'], topicPartitions: [] }
      const asked = peer.request(type, type.response, 1, type.create({ groupId, ...member }))
      return (await machine.clock.drive(asked)).heartbeatIntervalMs
    }
    expect(await intervalOf('slow')).toBe(7000)
    expect(await intervalOf('other')).toBeLessThanOrEqual(5000)
    peer.close()
    await machine.clock.drive(node.stop())
  })

  it('set how long an idle producer is remembered', async () => {
    const machine = new SimMachine(32)
    const node = await machine.clock.drive(machine.start())
    await machine.clock.drive(createTopics(node.broker, [{ name: 't', partitions: 1 }]))
    const [log] = [...node.broker.replicas.logs.logs()]
    expect(log!.config.producerIdExpirationMs).toBe(86_400_000)
    await set(machine, { 'producer.id.expiration.ms': '5000' })
    expect(log!.config.producerIdExpirationMs).toBe(5000)
    await machine.clock.drive(node.stop())
  })

  it('keep new partitions out of a cordoned directory', async () => {
    const machine = new SimMachine(33)
    const node = await machine.clock.drive(machine.start({ 'log.dirs': '/a,/b' }))
    await set(machine, { 'cordoned.log.dirs': '/a' })
    await machine.clock.drive(createTopics(node.broker, [{ name: 't', partitions: 4 }]))
    const dirs = [0, 1, 2, 3].map((partition) => node.broker.replicas.logs.dirOf('t', partition)?.path)
    expect(dirs).toEqual(['/b', '/b', '/b', '/b'])
    // The controller learns of it without waiting for the next regular heartbeat.
    await machine.clock.runFor(100)
    const { directories, cordonedDirectories } = node.broker.metadata.image.cluster.broker(1)!
    expect(cordonedDirectories).toHaveLength(1)
    expect(directories).toHaveLength(2)
    await set(machine, { 'cordoned.log.dirs': '*' })
    await machine.clock.runFor(100)
    const refused = machine.clock.drive(createTopics(node.broker, [{ name: 'u', partitions: 1 }]))
    await expect(refused).rejects.toThrow('have all their log directories cordoned')
    await machine.clock.drive(node.stop())
  })
})
