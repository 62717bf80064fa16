import {
  AlterPartitionReassignmentsRequestType,
  createAlterPartitionReassignmentsRequest,
  ErrorCode,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'

const QUICK = {
  'replica.lag.time.max.ms': '2000',
  'replica.fetch.wait.max.ms': '500',
  'broker.session.timeout.ms': '3000',
  'broker.heartbeat.interval.ms': '500',
}

async function expectEqualLogs(cluster: TestCluster, topic: string, ids: readonly number[]): Promise<void> {
  const first = await cluster.bytes(ids[0]!, topic)
  for (const id of ids.slice(1)) expect((await cluster.bytes(id, topic)).equals(first)).toBe(true)
}

/** Waits until this broker is the leader of the partition and knows it. */
async function movedTo(cluster: TestCluster, topic: string, id: number): Promise<void> {
  await cluster.until(`broker ${id} leads`, () => cluster.partition(id, topic).isLeader)
}

describe('replication', () => {
  it('copies records byte for byte, and acknowledges them when all replicas of the ISR have them', async () => {
    const cluster = await TestCluster.start(3)
    await cluster.createTopic('orders', [1, 2, 3])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    expect(await cluster.produced(1, 'orders', 'b')).toBe(0)
    for (const id of [2, 3]) expect(cluster.log(id, 'orders').storedOffset).toBe(2)
    await expectEqualLogs(cluster, 'orders', [1, 2, 3])
    await cluster.clock.runFor(1000)
    expect([1, 2, 3].map((id) => cluster.log(id, 'orders').highWatermark)).toEqual([2, 2, 2])
  })

  it('after a power cut of the leader, another replica leads without losing records, and the broker follows it later', async () => {
    const cluster = await TestCluster.start(3, QUICK)
    await cluster.createTopic('orders', [1, 2, 3])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    cluster.kill(1, { powerCut: true })
    await movedTo(cluster, 'orders', 2)
    expect(cluster.registration('orders')).toMatchObject({ leader: 2, isr: [2, 3] })
    expect(await cluster.produced(2, 'orders', 'b')).toBe(0)
    await cluster.startBroker(1)
    await cluster.until('broker 1 is in sync', () => cluster.registration('orders').isr.length === 3)
    expect(await cluster.produced(2, 'orders', 'c')).toBe(0)
    expect(cluster.log(1, 'orders').endOffset).toBe(3)
    await expectEqualLogs(cluster, 'orders', [1, 2, 3])
  })

  it('a new leader does not count records that a follower has not stored yet', async () => {
    const cluster = await TestCluster.start(3, { ...QUICK, 'replica.lag.time.max.ms': '60000' })
    await cluster.createTopic('orders', [1, 2, 3])
    cluster.slowFlushes(3, 10_000)
    expect(await cluster.produced(1, 'orders', 'a', { acks: 1 })).toBe(0)
    await cluster.until('broker 3 has the record', () => cluster.log(3, 'orders').endOffset === 1)
    cluster.kill(1)
    await movedTo(cluster, 'orders', 2)
    expect([cluster.registration('orders').isr, cluster.log(3, 'orders').storedOffset]).toEqual([[2, 3], 0])
    await cluster.until('the record is committed', () => cluster.log(2, 'orders').highWatermark === 1)
    expect(cluster.log(3, 'orders').storedOffset).toBe(1)
  })

  it('a leader that is reassigned away does not tell a waiting producer that the partition is unknown', async () => {
    const cluster = await TestCluster.start(2)
    await cluster.createTopic('orders', [1, 2])
    cluster.slowFlushes(2, 2000)
    const written = cluster.produce(1, 'orders', 'a', { timeoutMs: 20_000 })
    await cluster.until('broker 2 has the record', () => cluster.log(2, 'orders').endOffset === 1)
    const request = createAlterPartitionReassignmentsRequest({
      topics: [
        { name: 'orders', partitions: [{ partitionIndex: 0, replicas: [2], unknownTags: null }], unknownTags: null },
      ],
    })
    await cluster.ask(2, AlterPartitionReassignmentsRequestType, request)
    expect(await cluster.clock.drive(written)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    await cluster.until('the record is committed', () => cluster.log(2, 'orders').highWatermark === 1)
  })

  it('a follower that restarts keeps records above its high watermark (KIP-101)', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    // The follower does not know yet that the record is committed.
    expect([cluster.log(2, 'orders').endOffset, cluster.log(2, 'orders').highWatermark]).toEqual([1, 0])
    cluster.kill(2)
    await cluster.startBroker(2)
    expect(cluster.log(2, 'orders').endOffset).toBe(1)
    await cluster.until('broker 2 is in sync', () => cluster.registration('orders').isr.length === 2)
    cluster.kill(1)
    await movedTo(cluster, 'orders', 2)
    expect(cluster.log(2, 'orders').endOffset).toBe(1)
  })

  it('a leader without a connection acknowledges nothing with acks=all, and later removes its own records (KIP-101)', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    const heal = cluster.cutOff(1)
    expect(await cluster.produced(1, 'orders', 'lost', { acks: 1 })).toBe(0)
    expect(await cluster.produced(1, 'orders', 'refused', { timeoutMs: 4000 })).toBe(ErrorCode.REQUEST_TIMED_OUT)
    await movedTo(cluster, 'orders', 2)
    expect(await cluster.produced(2, 'orders', 'b')).toBe(0)
    expect([1, 2].map((id) => cluster.partition(id, 'orders').isLeader)).toEqual([true, true])
    expect([cluster.log(1, 'orders').endOffset, cluster.log(1, 'orders').highWatermark]).toEqual([3, 1])
    heal()
    await cluster.until('both are in sync', () => cluster.registration('orders').isr.length === 2)
    expect(cluster.log(1, 'orders').endOffset).toBe(2)
    await expectEqualLogs(cluster, 'orders', [1, 2])
  })

  it('a follower that has crashed saves a truncated tail, because its high watermark may be stale', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    for (const value of ['a', 'b']) await cluster.produced(1, 'orders', value)
    cluster.kill(2)
    cluster.stopReplication()
    await cluster.startBroker(2)
    const saved = await cluster.clock.drive(cluster.partition(2, 'orders').followerRole!.truncateTo(1))
    expect(saved).toMatchObject({ from: 1, to: 2, wereCommitted: false })
  })

  it('a follower that hangs leaves the ISR, and joins again later. The leader epoch stays the same', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    const { leaderEpoch } = cluster.registration('orders')
    cluster.pause(2)
    const written = cluster.produce(1, 'orders', 'a', { timeoutMs: 20_000 })
    await cluster.until('the ISR shrinks', () => cluster.registration('orders').isr.length === 1)
    expect(await cluster.clock.drive(written)).toBe(0)
    cluster.resume(2)
    await cluster.until('the ISR grows', () => cluster.registration('orders').isr.length === 2)
    expect(cluster.registration('orders').leaderEpoch).toBe(leaderEpoch)
    expect(cluster.log(2, 'orders').endOffset).toBe(1)
  })

  it('while the ISR is below min.insync.replicas, acks=all is rejected and consumers see no new records', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2], { 'min.insync.replicas': '2' })
    cluster.kill(2)
    await cluster.until('the ISR shrinks', () => cluster.registration('orders').isr.length === 1)
    expect(await cluster.produced(1, 'orders', 'a')).toBe(ErrorCode.NOT_ENOUGH_REPLICAS)
    expect(await cluster.produced(1, 'orders', 'b', { acks: 1 })).toBe(0)
    expect(cluster.log(1, 'orders').highWatermark).toBe(0)
    await cluster.startBroker(2)
    await cluster.until('the record is committed', () => cluster.log(1, 'orders').highWatermark === 1)
    expect(cluster.log(2, 'orders').endOffset).toBe(1)
  })

  it('a controlled shutdown moves the leaders first', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    await cluster.stopBroker(1)
    expect(cluster.partition(2, 'orders').isLeader).toBe(true)
    expect(await cluster.produced(2, 'orders', 'b')).toBe(0)
    await cluster.startBroker(1)
    await cluster.until('both are in sync', () => cluster.registration('orders').isr.length === 2)
    await expectEqualLogs(cluster, 'orders', [1, 2])
  })

  it('if the leader has deleted the next records, a replica continues at the start of the leader’s log', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    cluster.kill(2)
    await cluster.until('the ISR shrinks', () => cluster.registration('orders').isr.length === 1)
    for (const value of ['a', 'b', 'c']) expect(await cluster.produced(1, 'orders', value)).toBe(0)
    expect(await cluster.clock.drive(cluster.partition(1, 'orders').deleteRecordsTo(2))).toBe(0)
    await cluster.startBroker(2)
    await cluster.until('both are in sync', () => cluster.registration('orders').isr.length === 2)
    expect([cluster.log(2, 'orders').logStartOffset, cluster.log(2, 'orders').endOffset]).toEqual([2, 3])
  })

  it('a former leader catches up if its own records end where the leader’s log starts, inside a batch', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    const heal = cluster.cutOff(1)
    expect(await cluster.produced(1, 'orders', 'lost', { acks: 1 })).toBe(0)
    await movedTo(cluster, 'orders', 2)
    expect(await cluster.produced(2, 'orders', 'a', { copies: 3 })).toBe(0)
    expect(await cluster.clock.drive(cluster.partition(2, 'orders').deleteRecordsTo(1))).toBe(0)
    heal()
    await cluster.until('both are in sync', () => cluster.registration('orders').isr.length === 2)
    expect([cluster.log(1, 'orders').logStartOffset, cluster.log(1, 'orders').endOffset]).toEqual([1, 3])
    await expectEqualLogs(cluster, 'orders', [1, 2])
  })

  it('a replica catches up if the leader’s log starts in the middle of a batch', async () => {
    const cluster = await TestCluster.start(2, QUICK)
    await cluster.createTopic('orders', [1, 2])
    cluster.kill(2)
    await cluster.until('the ISR shrinks', () => cluster.registration('orders').isr.length === 1)
    for (const value of ['a', 'b', 'c']) expect(await cluster.produced(1, 'orders', value, { copies: 3 })).toBe(0)
    expect(await cluster.clock.drive(cluster.partition(1, 'orders').deleteRecordsTo(4))).toBe(0)
    await cluster.startBroker(2)
    await cluster.until('both are in sync', () => cluster.registration('orders').isr.length === 2)
    expect([cluster.log(2, 'orders').logStartOffset, cluster.log(2, 'orders').endOffset]).toEqual([4, 9])
    await expectEqualLogs(cluster, 'orders', [1, 2])
  })
})
