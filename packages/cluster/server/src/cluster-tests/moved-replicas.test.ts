/** AlterReplicaLogDirs: a client moves a partition to another log directory of its broker. */
import {
  AlterReplicaLogDirsRequestType,
  AlterReplicaLogDirsResponseType,
  createAlterReplicaLogDirsRequest,
  createAlterReplicaLogDirsRequestAlterReplicaLogDir,
  createAlterReplicaLogDirsRequestAlterReplicaLogDirTopic,
  ErrorCode,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { fetchValues, produce, SimMachine } from '../node.test-support.ts'

it('a partition moves to the directory that the client names, and the controller learns it', async () => {
  const machine = new SimMachine(1)
  const { clock, disk } = machine
  const node = await clock.drive(machine.start({ 'log.dirs': '/kafka,/second' }))
  const peer = await clock.drive(machine.connect())
  const move = async (name: string, path: string): Promise<number> => {
    const topics = [createAlterReplicaLogDirsRequestAlterReplicaLogDirTopic({ name, partitions: [0] })]
    const dirs = [createAlterReplicaLogDirsRequestAlterReplicaLogDir({ path, topics })]
    const request = createAlterReplicaLogDirsRequest({ dirs })
    const asked = peer.request(AlterReplicaLogDirsRequestType, AlterReplicaLogDirsResponseType, 2, request)
    return (await clock.drive(asked)).results[0]!.partitions[0]!.errorCode
  }
  const idOf = (path: string): string =>
    /directory\.id=(\S+)/.exec(disk.peek(`${path}/meta.properties`)!.toString())![1]!
  const create = async (name: string): Promise<void> => {
    await clock.drive(createTopics(node.broker, [{ name, partitions: 1 }]))
    await clock.drive(produce(peer, name, ['a', 'b'], clock.now()))
  }
  const directoriesOf = (name: string): readonly string[] =>
    node.broker.metadata.image.topics.topic(name)!.partitions.get(0)!.directories

  await create('orders')
  const old = node.broker.replicas.logs.dirOf('orders', 0)!.path
  const other = old === '/kafka' ? '/second' : '/kafka'
  expect(await move('orders', '/nowhere')).toBe(ErrorCode.LOG_DIR_NOT_FOUND)
  expect(await move('orders', other)).toBe(ErrorCode.NONE)
  await clock.runFor(5000)
  expect(directoriesOf('orders')).toEqual([idOf(other)])
  await clock.drive(produce(peer, 'orders', ['c'], clock.now()))
  expect(await clock.drive(fetchValues(peer, 'orders'))).toEqual(['a', 'b', 'c'])

  // The broker gets this partition later.
  for (const [name, path] of [
    ['new', other],
    ['newer', other],
  ] as const) {
    expect(await move(name, path)).not.toBe(ErrorCode.NONE)
    await create(name)
    expect(node.broker.replicas.logs.dirOf(name, 0)!.path).toBe(path)
  }
  await clock.drive(node.stop())
})
