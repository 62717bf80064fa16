import {
  CreatePartitionsRequestType,
  CreateTopicsRequestType,
  createCreatePartitionsRequestCreatePartitionsTopic,
  createCreateTopicsRequestCreatableTopic,
  createDeleteTopicsRequestDeleteTopicState,
  DeleteTopicsRequestType,
  ErrorCode,
} from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { SimMachine } from '../node.test-support.ts'

const { NONE, POLICY_VIOLATION } = ErrorCode
const LIMIT = { 'ottla.max.broker.partitions': '10' }

it('limits the partitions of a broker within a request, across requests and after a restart', async () => {
  const machine = new SimMachine(1)
  const { clock } = machine
  let node = await clock.drive(machine.start(LIMIT))
  const create = async (partitionsByTopic: Record<string, number>): Promise<number[]> => {
    const topics = Object.entries(partitionsByTopic).map(([name, numPartitions]) =>
      createCreateTopicsRequestCreatableTopic({ name, numPartitions, replicationFactor: 1 }),
    )
    const type = CreateTopicsRequestType
    const response = await clock.drive(node.broker.controller.send(type, type.create({ topics })))
    return response.topics.map(({ errorCode }) => errorCode)
  }
  const expand = async (name: string, count: number): Promise<number> => {
    const topics = [createCreatePartitionsRequestCreatePartitionsTopic({ name, count, assignments: null })]
    const type = CreatePartitionsRequestType
    const { results } = await clock.drive(node.broker.controller.send(type, type.create({ topics, timeoutMs: 1000 })))
    return results[0]!.errorCode
  }

  expect(await create({ a: 6, b: 6, c: 3 })).toEqual([NONE, POLICY_VIOLATION, NONE])
  expect([await expand('c', 5), await expand('c', 4)]).toEqual([POLICY_VIOLATION, NONE])

  await clock.drive(node.stop())
  node = await clock.drive(machine.start(LIMIT))
  expect(await create({ b: 1 })).toEqual([POLICY_VIOLATION])
  const deletion = DeleteTopicsRequestType.create({
    topics: [createDeleteTopicsRequestDeleteTopicState({ name: 'a' })],
    timeoutMs: 1000,
  })
  await clock.drive(node.broker.controller.send(DeleteTopicsRequestType, deletion))
  expect(await create({ b: 6 })).toEqual([NONE])
  await clock.drive(node.stop())
})

it('creates internal topics while a client floods a full broker with new topics', async () => {
  const machine = new SimMachine(2)
  const node = await machine.clock.drive(machine.start(LIMIT))
  const { autoTopics, metadata } = node.broker
  const client = { principal: 'User:mallory', clientHost: '10.0.0.9', clientId: 'flood', createdTopic: () => {} }
  const names = Array.from({ length: 10_000 }, (_, index) => `topic-${index}`)
  await machine.clock.drive(Promise.all([autoTopics.create(names, client), autoTopics.create(['__consumer_offsets'])]))
  expect(metadata.image.topics.names()).toContain('__consumer_offsets')
  expect(metadata.image.topics.names()).toHaveLength(11)
  await machine.clock.drive(node.stop())
})

it('reconfigures only the logs of the changed topic', async () => {
  const machine = new SimMachine(3)
  const node = await machine.clock.drive(machine.start())
  await machine.clock.drive(createTopics(node.broker, [{ name: 'idle', partitions: 1 }]))
  const updateConfig = vi.spyOn(node.broker.replicas.logs, 'updateConfig')
  await machine.clock.drive(
    createTopics(node.broker, [{ name: 'new', partitions: 1, configs: { 'retention.ms': '1' } }]),
  )
  expect(updateConfig).not.toHaveBeenCalledWith('idle')
  await machine.clock.drive(node.stop())
})
