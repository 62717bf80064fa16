/** Producers that are faster than the disk. */
import { isDeepStrictEqual } from 'node:util'
import { PeerConnection } from '@ottla/net'
import {
  BatchBuilder,
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ErrorCode,
  OffsetCommitRequestType,
  OffsetCommitResponseType,
  type ProduceRequest,
  ProduceRequestType,
  ProduceResponseType,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { hostOf, type Roles, SimCluster } from './cluster.test-support.ts'

const BUDGET_BYTES = 200_000
/** Large enough to bypass the write-ahead log. */
const RECORD_BYTES = 70_000
const PARTITIONS = 10
const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

function produceRequest(name: string, index: number, acks: number, bytes = RECORD_BYTES): ProduceRequest {
  const builder = new BatchBuilder()
  builder.append(0, null, Buffer.alloc(bytes))
  const partitionData = [createProduceRequestPartitionProduceData({ index, records: builder.build() })]
  const topicData = [createProduceRequestTopicProduceData({ name, partitionData })]
  return createProduceRequest({ acks, timeoutMs: 5000, topicData })
}

/** Broker 1 leads all partitions of `orders`. */
async function start(ids = [1]) {
  const roles = new Map(ids.map((id): [number, Roles] => [id, 'broker,controller']))
  const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1' })
  cluster.tailBytes = BUDGET_BYTES
  await cluster.startAll()
  const { clock } = cluster
  const admin = cluster.client().admin()
  await clock.drive(admin.topics.create({ name: 'orders', assignments: range(PARTITIONS).map(() => ids) }))
  await clock.runFor(1000)
  const connect = (): Promise<PeerConnection> => {
    const address = { host: hostOf(1), port: 9092 }
    return clock.drive(
      PeerConnection.connect({ network: cluster.network.host('client'), address, clock, clientId: 'c' }),
    )
  }
  return {
    cluster,
    clock,
    admin,
    connect,
    metric: (name: string, id = 1) => cluster.metrics(id).sample({ group: 'ottla', type: 'Disk', name })!.value,
    endOffset(id = 1): number {
      const tags = { topic: 'orders', partition: '0' }
      const ends = [...cluster.metrics(id).samples()].filter((sample) => sample.id.name === 'LogEndOffset')
      return ends.find((sample) => isDeepStrictEqual(sample.id.tags, tags))!.value
    },
    hang: (id = 1) => cluster.disk(id).faults.hang(/orders-\d+\/\d+\.log$/),
    /** Pipelines the requests on a new connection. Each result is a base offset, or null if the connection closed. */
    async send(requests: readonly ProduceRequest[]) {
      const connection = await connect()
      const results = requests.map((request) =>
        connection.request(ProduceRequestType, ProduceResponseType, 9, request).then(
          ({ responses }) => responses[0]!.partitionResponses[0]!.baseOffset,
          () => null,
        ),
      )
      await clock.runFor(100)
      return { connection, results: Promise.all(results) }
    },
  }
}

const orders = (count: number, acks = -1): ProduceRequest[] => range(count).map(() => produceRequest('orders', 0, acks))

describe('a disk that falls behind', () => {
  it('holds producers back, and then appends and replicates their requests in order', async () => {
    const t = await start([1, 2, 3])
    const heal = t.hang()
    const { results } = await t.send(orders(20))
    expect([t.endOffset(), t.metric('WaitingRequests')]).toEqual([3, 1])
    heal()
    expect(await t.clock.drive(results)).toEqual(range(20))
    expect([t.endOffset(3), t.metric('UnwrittenBytes')]).toEqual([20, 0])
  })

  it('admits only as many waiting requests as fit', async () => {
    const t = await start()
    t.cluster.disk(1).faults.add({ operation: 'write', path: /orders.*\.log$/, delayMs: 2000, times: Infinity })
    for (const request of orders(15)) await t.send([request])
    await t.cluster.until(() => t.endOffset() > 3)
    expect(t.metric('UnwrittenBytes')).toBeLessThan(BUDGET_BYTES + RECORD_BYTES)
  })

  it('drops the waiting requests of producers that have disconnected', async () => {
    const t = await start()
    const heal = t.hang()
    for (const request of orders(10)) (await t.send([request])).connection.close()
    await t.clock.runFor(100)
    heal()
    await t.clock.runFor(1000)
    expect(t.endOffset()).toBe(3)
  })

  it('closes the connection after the request timeout, so that no later batch overtakes', async () => {
    const t = await start()
    const heal = t.hang()
    const { results } = await t.send(orders(5))
    await t.clock.runFor(6000)
    heal()
    expect(await t.clock.drive(results)).toEqual([0, 1, 2, null, null])
    expect(t.endOffset()).toBe(3)
  })

  it('keeps requests with acks=0 beyond their timeout and their connection, up to a limit', async () => {
    const t = await start()
    const heal = t.hang()
    const request = produceRequest('orders', 0, 0, 1_000_000)
    for (const _ of range(140)) {
      const connection = await t.connect()
      connection.send(ProduceRequestType, 9, request)
      await t.clock.runFor(50)
      connection.close()
    }
    await t.clock.runFor(100)
    expect([t.endOffset(), t.metric('WaitingRequests')]).toEqual([1, 134])
    heal()
    await t.cluster.until(() => t.endOffset() === 135)
  })

  it('does not hold up another log directory', async () => {
    const t = await start()
    await t.cluster.addLogDir(1, '/fast')
    await t.clock.drive(t.admin.topics.create({ name: 'payments', assignments: [[1]] }))
    t.cluster.disk(1).faults.add({ operation: 'sync', path: /orders.*\.log$/, delayMs: Infinity, times: Infinity })
    for (const index of range(2 * PARTITIONS)) await t.send([produceRequest('orders', index % PARTITIONS, 1)])
    expect(t.metric('WaitingRequests')).toBeGreaterThan(0)
    await t.send([produceRequest('payments', 0, 1)])
    expect(t.cluster.disk(1).peek('/fast/payments-0/00000000000000000000.log')!.length).toBeGreaterThan(RECORD_BYTES)
  })

  it('makes a follower stop fetching', async () => {
    const t = await start([1, 2, 3])
    t.hang(2)
    for (const request of orders(10, 1)) await t.send([request])
    expect([t.endOffset(1), t.endOffset(2)]).toEqual([10, 1])
  })

  it('accepts offset commits until their own partition is far behind', async () => {
    const t = await start()
    await t.clock.drive(t.admin.groups.committed('billing'))
    const committed = { committedOffset: 0n, committedMetadata: 'x'.repeat(4000) }
    const partitions = range(PARTITIONS).map((partitionIndex) =>
      createOffsetCommitRequestPartition({ partitionIndex, ...committed }),
    )
    const topics = [createOffsetCommitRequestTopic({ name: 'orders', partitions })]
    const request = createOffsetCommitRequest({ groupId: 'billing', topics })
    const errorCodes: number[] = []
    const commit = async (): Promise<void> => {
      void (await t.connect())
        .request(OffsetCommitRequestType, OffsetCommitResponseType, 8, request)
        .then((response) => errorCodes.push(response.topics[0]!.partitions[0]!.errorCode))
      await t.clock.runFor(50)
    }
    t.hang()
    await t.send(orders(5))
    await commit()
    expect(errorCodes).toEqual([ErrorCode.NONE])
    t.cluster.disk(1).faults.hang(/\.wal$|__consumer_offsets/)
    for (const _ of range(50)) await commit()
    expect(errorCodes.at(-1)).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    expect(t.metric('UnwrittenBytes')).toBeLessThan(1_400_000)
  })
})
