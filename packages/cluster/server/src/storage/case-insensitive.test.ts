/** Topics whose names differ only in case, on the default file systems of macOS and Windows. */
import { ZERO_UUID } from '@ottla/base'
import {
  AlterReplicaLogDirsRequestType,
  AlterReplicaLogDirsResponseType,
  createAlterReplicaLogDirsRequest,
  createDeleteTopicsRequest,
  DeleteTopicsRequestType,
  ErrorCode,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { fetchValues, produce, SimMachine } from '../node.test-support.ts'

async function start(machine: SimMachine, isCaseInsensitive: boolean, config: Record<string, string> = {}) {
  const { clock } = machine
  machine.isCaseInsensitive = isCaseInsensitive
  const node = await clock.drive(machine.start(config))
  const peer = await clock.drive(machine.connect())
  return {
    peer,
    logs: node.broker.replicas.logs,
    create: (...names: string[]) =>
      clock.drive(
        createTopics(
          node.broker,
          names.map((name) => ({ name })),
        ),
      ),
    write: (topic: string, value: string) => clock.drive(produce(peer, topic, [value], Math.floor(clock.now()))),
    read: (topic: string) => clock.drive(fetchValues(peer, topic)),
    delete: async (topic: string) => {
      const request = createDeleteTopicsRequest({
        topics: [{ name: topic, topicId: ZERO_UUID, unknownTags: null }],
        timeoutMs: 1000,
      })
      await clock.drive(node.broker.controller.send(DeleteTopicsRequestType, request))
      await clock.drive(node.broker.metadata.caughtUp())
    },
    stop: () => clock.drive(node.stop()),
  }
}

it('CreateTopics rejects a name that differs only in case, until the other topic is deleted', async () => {
  const node = await start(new SimMachine(1), true)
  await node.create('orders')
  await node.write('orders', 'a')
  await expect(node.create('ORDERS')).rejects.toThrow(/existing topic: orders\. .* case-insensitive/)
  await expect(node.create('Users', 'users')).rejects.toThrow('existing topic: Users.')
  await expect(node.create('__CLUSTER_METADATA')).rejects.toThrow('existing topic: __cluster_metadata.')
  await node.create('orders')
  expect(await node.read('orders')).toEqual(['a'])
  await node.delete('orders')
  await node.create('ORDERS')
  await node.write('ORDERS', 'b')
  expect(await node.read('ORDERS')).toEqual(['b'])
  await node.stop()
})

it.each(['ORDERS', '__CLUSTER_METADATA'])(
  'if the controller has accepted %s, only its replica is offline',
  async (topic) => {
    const machine = new SimMachine(1)
    let node = await start(machine, false)
    await node.create('orders', topic)
    await node.write('orders', 'a')
    await node.stop()
    await machine.clock.drive(machine.disk.removeDir(`/kafka/${topic}-0`))

    node = await start(machine, true)
    await node.write('orders', 'b')
    await expect(node.write(topic, 'x')).rejects.toThrow('produce: error')
    await node.stop()

    node = await start(machine, true)
    expect(await node.read('orders')).toEqual(['a', 'b'])
    await node.delete(topic)
    await node.stop()

    node = await start(machine, true)
    expect(await node.read('orders')).toEqual(['a', 'b'])
    await node.stop()
  },
)

it('colliding partitions in separate log directories stay usable, and cannot be moved together', async () => {
  const machine = new SimMachine(1)
  const config = { 'log.dirs': '/a,/b' }
  let node = await start(machine, false, config)
  await node.create('orders', 'ORDERS')
  await node.stop()

  node = await start(machine, true, config)
  const topics = [{ name: 'ORDERS', partitions: [0], unknownTags: null }]
  const request = createAlterReplicaLogDirsRequest({
    dirs: [{ path: node.logs.dirOf('orders', 0)!.path, topics, unknownTags: null }],
  })
  const { results } = await machine.clock.drive(
    node.peer.request(AlterReplicaLogDirsRequestType, AlterReplicaLogDirsResponseType, 2, request),
  )
  expect(results[0]!.partitions[0]!.errorCode).toBe(ErrorCode.INVALID_TOPIC_EXCEPTION)
  await machine.clock.runFor(1000)
  for (const topic of ['orders', 'ORDERS']) {
    await node.write(topic, topic)
    expect(await node.read(topic)).toEqual([topic])
  }
  await node.stop()
})
