import { createPartitionChangeRecord, createPartitionRecord } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { append, makeTopic, partitionOf } from '../topics.test-support.ts'
import { batch, registration } from './partition.test-support.ts'
import { mayOpenLater } from './waiting-replicas.ts'

describe('partitions', () => {
  it('a directory with another topic id is renamed and kept, and the topic begins empty', async () => {
    const node = await TestNode.start()
    const logs = node.broker.replicas.logs
    const old = await node.clock.drive(logs.create('orders', 0, node.random.bytes(16).toString('base64url')))
    old.append(batch(['of another topic']), { origin: 'coordinator', leaderEpoch: 0 })
    await node.clock.drive(old.flush())
    await makeTopic(node, 'orders')
    expect(partitionOf(node, 'orders').log!.endOffset).toBe(0)
    await node.clock.runFor(10 * 60_000)
    const { disk } = node
    const dirs = (await disk.list('/logs')).filter(({ isDirectory }) => isDirectory).map(({ name }) => name)
    expect(dirs).toEqual(['orders-0', expect.stringMatching(/^orders-0\.[0-9a-f]{32}-stray$/), 'ottla.wal'])
    expect((await disk.stat(`/logs/${dirs[1]}/00000000000000000000.log`))!.size).toBeGreaterThan(60)
  })
})

it('creates no empty log in place of one that may be in an offline directory', async () => {
  const node = await TestNode.start()
  await makeTopic(node, 'orders')
  const { logs } = node.broker.replicas
  const online = logs.dirs[0]!
  const failed = { online: false, directoryId: node.random.bytes(16).toString('base64url') }
  vi.spyOn(logs, 'dirs', 'get').mockReturnValue([online, failed as typeof online])
  const { topicId } = partitionOf(node, 'orders')
  for (const [index, { directoryId }] of [online, failed].entries()) {
    const assignment = { replicas: [1], isr: [1], leader: 1, directories: [directoryId!] }
    const record = createPartitionRecord({ ...assignment, topicId, partitionId: index + 1 })
    await node.replay({ type: 'PartitionRecord', version: 1, record })
  }
  expect([1, 2].map((index) => partitionOf(node, 'orders', index).log !== null)).toEqual([true, false])
})

it.for([true, false])('truncates and resumes as the leader only if it leads: %s', async (isLeader) => {
  const node = await TestNode.start()
  await makeTopic(node, 'orders')
  await append(node, 'orders', batch(['a']))
  const partition = partitionOf(node, 'orders')
  if (!isLeader) partition.becomeFollower(registration({ replicas: [1, 2], leader: 2, partitionEpoch: 9 }))
  await node.clock.drive(node.broker.replicas.truncateAsLeader(partition, (log) => log.truncateTo(0)))
  expect([partition.isLeader, partition.log!.endOffset]).toEqual([isLeader, isLeader ? 0 : 1])
})

it.for<[string, number]>([
  ['has not registered', -1],
  ['has not replayed its registration', 1_000_000],
])('resumes the leadership only of unreplicated partitions while the process %s', async ([, brokerEpoch]) => {
  const node = await TestNode.start()
  await makeTopic(node, 'orders')
  const { topicId } = partitionOf(node, 'orders')
  node.broker.brokerEpoch = brokerEpoch
  for (const [index, replicas] of [[1], [1, 2]].entries()) {
    const directories = replicas.map(() => node.broker.replicas.logs.dirs[0]!.directoryId!)
    const assignment = { replicas, isr: replicas, leader: 1, directories }
    const record = createPartitionRecord({ ...assignment, topicId, partitionId: index + 1 })
    await node.replay({ type: 'PartitionRecord', version: 1, record })
  }
  expect([1, 2].map((index) => partitionOf(node, 'orders', index).isLeader)).toEqual([true, false])
})

it('opens a log at startup if an election or a coordinator depends on it', () => {
  expect(mayOpenLater('orders', registration(), 1)).toBe(true)
  expect(mayOpenLater('orders', registration({ replicas: [1, 2], isr: [2] }), 1)).toBe(true)
  expect(mayOpenLater('orders', registration({ replicas: [1, 2], isr: [], elr: [1] }), 1)).toBe(false)
  expect(mayOpenLater('orders', registration({ leaderRecoveryState: 1 }), 1)).toBe(false)
  expect(mayOpenLater('__consumer_offsets', registration(), 1)).toBe(false)
})

it('sets aside only the directory of an older topic, and no other log', async () => {
  const node = await TestNode.start()
  const { logs } = node.broker.replicas
  await makeTopic(node, 'bystander')
  await node.clock.drive(logs.create('orders', 0, node.random.bytes(16).toString('base64url')))
  await makeTopic(node, 'orders')
  expect(logs.get('bystander', 0)?.state).toBe('online')
})

it('deletes only the partition that was reassigned', async () => {
  const node = await TestNode.start()
  await makeTopic(node, 'orders', { partitions: 2 })
  const { topicId } = partitionOf(node, 'orders')
  const record = createPartitionChangeRecord({ topicId, partitionId: 0, replicas: [2], isr: [2], leader: 2 })
  await node.replay({ type: 'PartitionChangeRecord', version: 0, record })
  expect([node.broker.replicas.logs.get('orders', 0), partitionOf(node, 'orders', 1).isLeader]).toEqual([null, true])
})

it('tells the coordinators once about the start and the end of each leader epoch', async () => {
  const node = await TestNode.start()
  const events: string[] = []
  vi.spyOn(node.broker.stateLossGuard, 'elected').mockImplementation(
    ({ leaderEpoch }) => void events.push(`+${leaderEpoch}`),
  )
  vi.spyOn(node.broker.coordinators, 'resigned').mockImplementation(
    ({ leaderEpoch }) => void events.push(`-${leaderEpoch}`),
  )
  await makeTopic(node, 'orders')
  const { topicId } = partitionOf(node, 'orders')
  for (const change of [{ replicas: [1, 2] }, { leader: 1 }, { leader: 2 }, { isr: [1, 2] }, { leader: 1 }]) {
    const record = createPartitionChangeRecord({ topicId, partitionId: 0, ...change })
    await node.replay({ type: 'PartitionChangeRecord', version: 0, record })
  }
  node.broker.replicas.close()
  expect(events).toEqual(['+0', '-0', '+1', '-1', '+3', '-3'])
})

it('does not replace a log whose topic id is unreadable with an empty one', async () => {
  const node = await TestNode.start()
  const log = await node.clock.drive(
    node.broker.replicas.logs.create('orders', 0, node.random.bytes(16).toString('base64url')),
  )
  vi.spyOn(log, 'topicId', 'get').mockReturnValue(null)
  await makeTopic(node, 'orders')
  expect(partitionOf(node, 'orders').log === log).toBe(true)
})
