/** Sessions do not read idle partitions. These tests check that every kind of change reaches them nevertheless. */
import { sleep } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import * as protocol from '@ottla/protocol'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'
import { TestNode } from '../handler.test-support.ts'
import { batch } from '../replication/partition.test-support.ts'
import { ACKS_ALL } from '../replication/partition.ts'
import { Member, startShareGroup } from '../share/share-group.test-support.ts'
import { append, bumpEpoch, makeTopic, partitionOf } from '../topics.test-support.ts'
import { SessionConsumer } from './consumer.test-support.ts'
import { RACK_AWARE_SELECTOR } from './preferred-replica.ts'

const READ_COMMITTED = { isolationLevel: 1 }

async function idleConsumer(partitions = 1, defaults: Partial<protocol.FetchRequest> = {}) {
  const node = await TestNode.start({ 'max.incremental.fetch.session.cache.slots': '1' })
  await makeTopic(node, 'orders', { partitions })
  await append(node, 'orders', batch(['a']))
  const consumer = new SessionConsumer(node, defaults)
  await consumer.drain()
  return { node, consumer }
}

/** The test node's authorizer does not read ACLs, so this changes both. */
async function setTopicAccess(node: TestNode, isAllowed: boolean): Promise<void> {
  node.authorizer = {
    ...node.authorizer,
    authorize: (_who, _operation, kind) => ({ has: () => isAllowed || kind !== 'TOPIC' }),
  }
  const id = node.random.bytes(16).toString('base64url')
  const record = protocol.createAccessControlEntryRecord({
    id,
    resourceType: 2,
    resourceName: 'orders',
    patternType: 3,
    principal: `User:${id}`,
    host: '*',
    operation: 3,
    permissionType: 2,
  })
  await node.replay({ type: 'AccessControlEntryRecord', version: 0, record })
}

async function deleteTopic(node: TestNode): Promise<void> {
  const record = protocol.createRemoveTopicRecord({ topicId: partitionOf(node, 'orders').topicId })
  await node.replay({ type: 'RemoveTopicRecord', version: 0, record })
}

async function recreateTopic(node: TestNode): Promise<void> {
  await deleteTopic(node)
  await makeTopic(node, 'orders')
}

async function moveLeader(node: TestNode): Promise<void> {
  await node.join(2)
  const { topicId } = partitionOf(node, 'orders')
  const record = protocol.createPartitionChangeRecord({ topicId, partitionId: 0, leader: 2, replicas: [2], isr: [2] })
  await node.replay({ type: 'PartitionChangeRecord', version: 0, record })
}

function failDisk(node: TestNode): void {
  partitionOf(node, 'orders').log!.fail(new Error('EIO'))
}

async function expireRecords(node: TestNode): Promise<void> {
  const log = partitionOf(node, 'orders').log!
  log.updateConfig({ ...log.config, retentionBytes: 0 })
  await node.clock.drive(log.deleteOldSegments())
}

function transactional(producerId: number): Buffer {
  return batch(['t'], { producerId, producerEpoch: 0, baseSequence: 0, transactional: true })
}

function commit(node: TestNode, producerId: number, partition = 0): void {
  partitionOf(node, 'orders', partition).appendMarker({
    producerId,
    producerEpoch: 0,
    coordinatorEpoch: 0,
    committed: true,
  })
}

type Change = (node: TestNode) => unknown

describe("an idle partition in a consumer's session", () => {
  it.each<[string, Change, Partial<protocol.FetchResponsePartitionData>]>([
    ['new records', (node) => append(node, 'orders', batch(['b'])), { highWatermark: 2 }],
    ['a new leader epoch', (node) => bumpEpoch(node, 'orders'), { errorCode: ErrorCode.FENCED_LEADER_EPOCH }],
    ['a new leader', moveLeader, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }],
    ['a revoked ACL', (node) => setTopicAccess(node, false), { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED }],
    ['a deleted topic', deleteTopic, { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }],
    ['a recreated topic', recreateTopic, { errorCode: ErrorCode.INCONSISTENT_TOPIC_ID }],
    ['a failed disk', failDisk, { errorCode: ErrorCode.KAFKA_STORAGE_ERROR }],
    [
      'DeleteRecords',
      (node) => node.clock.drive(partitionOf(node, 'orders').deleteRecordsTo(1)),
      { logStartOffset: 1 },
    ],
    ['retention', expireRecords, { logStartOffset: 1 }],
  ])('reports %s', async (_name, change, expected) => {
    const { node, consumer } = await idleConsumer()
    await change(node)
    expect(await consumer.poll()).toMatchObject([expected])
  })

  it.each(['it commits', 'the isolation level changes'])('returns an open transaction when %s', async (event) => {
    const { node, consumer } = await idleConsumer(1, READ_COMMITTED)
    await append(node, 'orders', transactional(7))
    await consumer.drain()
    expect(consumer.offsets).toEqual([1])
    if (event === 'it commits') commit(node, 7)
    await consumer.poll(event === 'it commits' ? {} : { isolationLevel: 0 })
    expect(consumer.offsets[0]).toBeGreaterThan(1)
  })

  it('keeps unsent changes for a throttled consumer', async () => {
    const { node, consumer } = await idleConsumer(2)
    await expireRecords(node)
    await append(node, 'orders', batch(['b']), 1)
    vi.spyOn(node.broker.clientQuotas, 'recordFetchUnlessThrottled').mockReturnValueOnce(100)
    expect(await consumer.poll()).toEqual([])
    expect(await consumer.poll()).toMatchObject([{ logStartOffset: 1 }, { highWatermark: 1 }])
  })

  it('is not starved under maxBytes while others have a backlog', async () => {
    const { node, consumer } = await idleConsumer(3, { maxBytes: 1 })
    for (const partition of [0, 0, 0, 1, 1, 1, 2]) await append(node, 'orders', batch(['b']), partition)
    for (let n = 0; n < 3; n++) await consumer.poll()
    expect(consumer.offsets).toEqual([2, 1, 1])
  })

  it.each([true, false])('does not miss a record that arrives during a file read (session: %s)', async (hasSession) => {
    const { node, consumer } = await idleConsumer(2)
    await append(node, 'orders', batch(['b']), 1)
    const log = partitionOf(node, 'orders', 1).log!
    const read = log.read.bind(log)
    vi.spyOn(log, 'read').mockImplementationOnce((...args) => {
      partitionOf(node, 'orders').append(batch(['c']), ACKS_ALL, null)
      return new Promise((resolve) => node.clock.schedule(100, () => resolve(read(...args))))
    })
    consumer.seek(0, 1)
    const both = { minBytes: 2 * batch(['b']).length }
    const response = await (hasSession ? consumer.poll(both) : consumer.peek(both))
    expect(response).toMatchObject([{ highWatermark: 2 }, { highWatermark: 1 }])
  })

  it('is unsubscribed when it is forgotten, and when its session is evicted or closed', async () => {
    const { node, consumer } = await idleConsumer(3)
    const { fetchPurgatory } = node.broker
    const { topicId } = partitionOf(node, 'orders')
    await consumer.poll({
      forgottenTopicsData: [protocol.createFetchRequestForgottenTopic({ topicId, partitions: [2] })],
    })
    expect(fetchPurgatory.subscriptionCount).toBe(2)
    await node.clock.runFor(121_000)
    const successor = new SessionConsumer(node)
    await successor.drain()
    await expect(consumer.poll()).rejects.toThrow('FETCH_SESSION_ID_NOT_FOUND')
    expect(fetchPurgatory.subscriptionCount).toBe(3)
    await successor.poll({ sessionEpoch: -1 })
    expect(fetchPurgatory.subscriptionCount).toBe(0)
  })

  it.each([1, 2, 3, 4])('agrees with a full fetch after random changes (seed %i)', async (seed) => {
    const random = new SimRandom(seed)
    const { node, consumer } = await idleConsumer(6, { isolationLevel: seed % 2, maxWaitMs: 10 })
    const known = await consumer.peek()
    const transactions: [producerId: number, partition: number][] = []
    for (let step = 0; step < 300; step++) {
      const index = random.below(6)
      const log = partitionOf(node, 'orders', index).log!
      const changes = [
        () => append(node, 'orders', batch(['a']), index),
        () => append(node, 'orders', transactional(step), index).then(() => transactions.push([step, index])),
        () => transactions.length > 0 && commit(node, ...transactions.shift()!),
        () => node.clock.drive(log.deleteRecordsTo(Math.min(log.logStartOffset + 1, log.highWatermark))),
        () => consumer.seek(index, log.logStartOffset + random.below(3)),
        () => random.chance(0.2) && setTopicAccess(node, random.chance(0.8)),
      ]
      await changes[random.below(changes.length)]!()
      await node.settle()
      if (random.chance(0.3)) continue
      const expected = await consumer.peek()
      for (const data of known) data.records = Buffer.alloc(0)
      for (const data of await consumer.poll({ minBytes: random.below(200) })) known[data.partitionIndex] = data
      expect(known, `step ${step}`).toEqual(expected)
    }
  })
})

describe('an idle partition in a share session', () => {
  it.each<[string, Change, number]>([
    ['a new leader', moveLeader, ErrorCode.NOT_LEADER_OR_FOLLOWER],
    ['a revoked ACL', (node) => setTopicAccess(node, false), ErrorCode.TOPIC_AUTHORIZATION_FAILED],
    ['a recreated topic', recreateTopic, ErrorCode.UNKNOWN_TOPIC_ID],
    ['a failed disk', failDisk, ErrorCode.KAFKA_STORAGE_ERROR],
  ])('reports %s', async (_name, change, errorCode) => {
    const node = await startShareGroup()
    const member = new Member(node, 'a')
    await member.subscribe()
    await change(node)
    const [, { responses }] = await member.fetch({ topics: [] })
    expect(responses).toMatchObject([{ partitions: [{ errorCode }] }])
  })

  it('is authorized together with the other topics, so that the audit log gets one denial', async () => {
    const node = await startShareGroup()
    await makeTopic(node, 'payments')
    const partitions = [protocol.createShareFetchRequestFetchPartition()]
    const topics = ['orders', 'payments'].map((name) =>
      protocol.createShareFetchRequestFetchTopic({ topicId: partitionOf(node, name).topicId, partitions }),
    )
    const member = new Member(node, 'a')
    await member.fetch({ topics })
    await setTopicAccess(node, false)
    const authorize = vi.spyOn(node.authorizer, 'authorize')
    await member.fetch({ topics: [] })
    expect(authorize.mock.calls.map((call) => call[3].toSorted())).toEqual([['workers'], ['orders', 'payments']])
  })

  it('returns a transaction when it commits', async () => {
    const node = await startShareGroup({ 'share.isolation.level': 'read_committed' })
    const member = new Member(node, 'a')
    await append(node, 'orders', transactional(7))
    await member.subscribe()
    node.clock.schedule(100, () => commit(node, 7))
    expect((await member.fetch({ topics: [] }))[0]).toMatch(/^0-/)
  })

  it('is not starved under maxRecords while others have a backlog', async () => {
    const node = await startShareGroup({}, 0, 3)
    const member = new Member(node, 'a')
    await member.subscribe()
    for (const partition of [0, 0, 0, 1, 1, 1, 2]) await append(node, 'orders', batch(['b']), partition)
    for (const partitionIndex of [0, 1, 2, 0]) {
      const [, { responses }] = await member.fetch({ topics: [], maxRecords: 1 })
      expect(responses).toMatchObject([{ partitions: [{ partitionIndex }] }])
    }
  })
})

describe("a follower's session across a leader epoch", () => {
  const FOLLOWER = { replicaState: protocol.createFetchRequestReplicaState({ replicaId: 2 }) }

  async function followedTopic(): Promise<{ node: TestNode; follower: SessionConsumer }> {
    const node = await TestNode.start()
    await node.join(2)
    await makeTopic(node, 'orders')
    for (const value of ['a', 'b']) await append(node, 'orders', batch([value]))
    const replicas = [node.broker.id, 2]
    const { topicId } = partitionOf(node, 'orders')
    const record = protocol.createPartitionChangeRecord({ topicId, partitionId: 0, replicas, isr: replicas })
    await node.replay({ type: 'PartitionChangeRecord', version: 0, record })
    return { node, follower: new SessionConsumer(node, FOLLOWER) }
  }

  it('repeats the high watermark, because the follower may have dropped the last response', async () => {
    const { node, follower } = await followedTopic()
    await follower.drain()
    await bumpEpoch(node, 'orders')
    follower.leaderEpoch = 1
    follower.seek(0, 2)
    expect(await follower.poll()).toMatchObject([{ errorCode: ErrorCode.NONE, highWatermark: 2 }])
    expect(await follower.poll()).toEqual([])
  })

  it('does not count an offset of the old epoch after a slow file read', async () => {
    const { node, follower } = await followedTopic()
    const log = partitionOf(node, 'orders').log!
    const read = log.read.bind(log)
    vi.spyOn(log, 'read').mockImplementationOnce(async (...args) => {
      await sleep(node.clock, 100)
      const partition = partitionOf(node, 'orders')
      partition.becomeLeader({ ...partition.registration, leaderEpoch: 1 })
      return await read(...args)
    })
    follower.seek(0, 1)
    await follower.poll()
    expect(partitionOf(node, 'orders').leaderRole!.isr.followerEndOffset(2)).toBe(-1)
  })
})

describe('an idle replicated partition', () => {
  const LAG_MS = 2000

  async function idleCluster(): Promise<TestCluster> {
    const cluster = await TestCluster.start(2, {
      'replica.lag.time.max.ms': String(LAG_MS),
      'broker.session.timeout.ms': '600000',
      'replica.selector.class': RACK_AWARE_SELECTOR,
    })
    await cluster.createTopic('orders', [1, 2])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    await cluster.clock.runFor(5 * LAG_MS)
    return cluster
  }

  /** Opens a consumer's session at the end of the log. The returned function sends its next request. */
  async function idleSession(cluster: TestCluster, brokerId: number): Promise<() => Promise<unknown>> {
    const { topicId, highWatermark: fetchOffset } = cluster.partition(brokerId, 'orders')
    const partitions = [protocol.createFetchRequestFetchPartition({ fetchOffset })]
    const fetch = (fields: Partial<protocol.FetchRequest>) =>
      cluster.ask(brokerId, protocol.FetchRequestType, protocol.createFetchRequest({ rackId: 'rack-2', ...fields }))
    const { sessionId } = await fetch({
      sessionEpoch: 0,
      topics: [protocol.createFetchRequestFetchTopic({ topicId, partitions })],
    })
    let epoch = 1
    const poll = async () => (await fetch({ sessionId, sessionEpoch: epoch++ })).responses[0]?.partitions[0]
    expect(await poll()).toBeUndefined()
    return poll
  }

  it.each([
    [0, null],
    [2 * LAG_MS, [1]],
  ])(
    "counts a follower's lag from the last request of its session (stopped for %i ms)",
    async (stoppedMs, proposed) => {
      const cluster = await idleCluster()
      cluster.pause(2)
      await cluster.clock.runFor(stoppedMs)
      await cluster.produced(1, 'orders', 'b', { acks: 1 })
      const leader = cluster.partition(1, 'orders').leaderRole!
      leader.checkLag()
      expect(leader.isr.proposed).toEqual(proposed)
      await cluster.until('the ISR shrinks', () => cluster.registration('orders').isr.length === 1, 2 * LAG_MS)
    },
  )

  it('keeps its follower in the ISR after a delayed request with an old offset', async () => {
    const cluster = await idleCluster()
    const before = cluster.registration('orders')
    cluster.partition(1, 'orders').leaderRole!.followerFetched(2, 0, cluster.broker(2).brokerEpoch)
    await cluster.clock.runFor(3 * LAG_MS)
    expect(cluster.registration('orders')).toEqual(before)
  })

  it('passes a new log start to the follower, and on to its consumers', async () => {
    const cluster = await idleCluster()
    const poll = await idleSession(cluster, 2)
    await cluster.clock.drive(cluster.log(1, 'orders').deleteRecordsTo(1))
    await cluster.until('the leader hears of it', () => cluster.partition(1, 'orders').leaderRole!.lowWatermark === 1)
    expect(await poll()).toMatchObject({ logStartOffset: 1 })
  })

  it('names a preferred replica when that rejoins the ISR', async () => {
    const cluster = await idleCluster()
    cluster.pause(2)
    expect(await cluster.produced(1, 'orders', 'b', { timeoutMs: 20_000 })).toBe(0)
    const poll = await idleSession(cluster, 1)
    cluster.resume(2)
    await cluster.clock.runFor(LAG_MS)
    expect(await poll()).toMatchObject({ preferredReadReplica: 2 })
  })
})
