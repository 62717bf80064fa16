/** Consumers read from the replica in their rack (KIP-392), and limits on how fast replicas are copied (KIP-73). */
import {
  AlterPartitionReassignmentsRequestType,
  createAlterPartitionReassignmentsRequest,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createIncrementalAlterConfigsRequest,
  ErrorCode,
  FetchRequestType,
  type FetchResponsePartitionData,
  IncrementalAlterConfigsRequestType,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'
import { RACK_AWARE_SELECTOR } from './preferred-replica.ts'

const SELECTING = { 'replica.selector.class': RACK_AWARE_SELECTOR }

/** A consumer in a rack fetches from a broker. Broker n is in `rack-n`. */
async function fetch(
  cluster: TestCluster,
  brokerId: number,
  rackId: string,
  fetchOffset = 0,
  maxWaitMs = 0,
): Promise<FetchResponsePartitionData> {
  const partition = createFetchRequestFetchPartition({ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 })
  const topicId = cluster.broker(brokerId).metadata.image.topics.topic('orders')!.id
  const topics = [createFetchRequestFetchTopic({ topicId, partitions: [partition] })]
  const request = createFetchRequest({ rackId, maxWaitMs, minBytes: 1, topics })
  const { responses } = await cluster.ask(brokerId, FetchRequestType, request)
  return responses[0]!.partitions[0]!
}

describe('a consumer with a rack', () => {
  it('is sent to the replica in its rack, and reads there up to the high watermark', async () => {
    const cluster = await TestCluster.start(3, SELECTING)
    await cluster.createTopic('orders', [1, 2])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    await cluster.clock.runFor(1000)
    expect(await fetch(cluster, 1, 'rack-2')).toMatchObject({ errorCode: 0, preferredReadReplica: 2, highWatermark: 1 })
    const read = await fetch(cluster, 2, 'rack-2')
    expect(read).toMatchObject({ errorCode: 0, preferredReadReplica: -1, highWatermark: 1 })
    expect(read.records!.length).toBeGreaterThan(0)
    // The follower answers when it hears of a new high watermark.
    void cluster.produce(1, 'orders', 'b')
    expect((await fetch(cluster, 2, 'rack-2', 1, 10_000)).records!.length).toBeGreaterThan(0)
  })

  it('stays with the leader if no replica in its rack is in sync', async () => {
    const cluster = await TestCluster.start(3, { ...SELECTING, 'replica.lag.time.max.ms': '1000' })
    await cluster.createTopic('orders', [1, 2])
    expect(await cluster.produced(1, 'orders', 'a', { timeoutMs: 5000 })).toBe(0)
    for (const rack of ['rack-1', 'rack-3', '']) {
      expect(await fetch(cluster, 1, rack)).toMatchObject({ preferredReadReplica: -1, highWatermark: 1 })
    }
    cluster.pause(2)
    expect(await cluster.produced(1, 'orders', 'b', { timeoutMs: 20_000 })).toBe(0)
    await cluster.until('the ISR shrinks', () => cluster.registration('orders').isr.length === 1)
    expect(await fetch(cluster, 1, 'rack-2')).toMatchObject({ preferredReadReplica: -1 })
  })

  it('is not redirected without replica.selector.class, and a broker without a replica rejects it', async () => {
    const cluster = await TestCluster.start(3)
    await cluster.createTopic('orders', [1, 2])
    expect(await fetch(cluster, 1, 'rack-2')).toMatchObject({ preferredReadReplica: -1 })
    expect(await fetch(cluster, 3, 'rack-3')).toMatchObject({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER })
  })
})

describe('a replication quota', () => {
  const SIDES = ['leader', 'follower'] as const

  async function set(cluster: TestCluster, type: number, resource: string, name: string, value: string): Promise<void> {
    const configs = [{ name, value, configOperation: 0, unknownTags: null }]
    const resources = [{ resourceType: type, resourceName: resource, configs, unknownTags: null }]
    const request = createIncrementalAlterConfigsRequest({ resources })
    const { responses } = await cluster.ask(1, IncrementalAlterConfigsRequestType, request)
    expect(responses).toMatchObject([{ errorCode: 0 }])
  }

  /** Broker 2 begins to copy a partition with 570 bytes per record. Each fetch brings 2 kB. */
  async function addReplica(side: (typeof SIDES)[number], bytesPerSecond: string, records = 20): Promise<TestCluster> {
    const cluster = await TestCluster.start(2, { 'replica.fetch.max.bytes': '2000' })
    await cluster.createTopic('orders', [1])
    for (let at = 0; at < records; at++) expect(await cluster.produced(1, 'orders', 'x'.repeat(500))).toBe(0)
    await set(cluster, 4, '', `${side}.replication.throttled.rate`, bytesPerSecond)
    await set(cluster, 2, 'orders', `${side}.replication.throttled.replicas`, side === 'leader' ? '0:1' : '0:2')
    const partitions = [{ partitionIndex: 0, replicas: [1, 2], unknownTags: null }]
    const request = createAlterPartitionReassignmentsRequest({
      topics: [{ name: 'orders', partitions, unknownTags: null }],
    })
    await cluster.ask(1, AlterPartitionReassignmentsRequestType, request)
    return cluster
  }

  const inSync = (cluster: TestCluster): boolean => cluster.registration('orders').isr.length === 2

  it.each(SIDES)('slows a new replica down (on the %s)', async (side) => {
    const cluster = await addReplica(side, '1000')
    const before = cluster.clock.monotonic()
    await cluster.until('the new replica is in sync', () => inSync(cluster))
    expect(cluster.clock.monotonic() - before).toBeGreaterThan(5000)
  })

  it.each(SIDES)('allows the configured rate, even if that takes many fetches per second (on the %s)', async (side) => {
    const cluster = await addReplica(side, '100000', 600)
    await cluster.clock.runFor(2000)
    expect(inSync(cluster)).toBe(false)
    await cluster.clock.runFor(3000)
    expect(inSync(cluster)).toBe(true)
  })

  it.each(SIDES)('can be raised while a replica waits (on the %s)', async (side) => {
    const cluster = await addReplica(side, '1')
    await cluster.clock.runFor(5000)
    expect(inSync(cluster)).toBe(false)
    await set(cluster, 4, '', `${side}.replication.throttled.rate`, '1000000')
    await cluster.until('the new replica is in sync', () => inSync(cluster))
  })
})
