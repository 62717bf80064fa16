/**
 * Many clients with one broker: the memory for idle connections, and the latency while many clients write and read a
 * little.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BufferPool } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { nodeWorld } from '@ottla/client/internal'
import { PeerConnection, ReadBuffer } from '@ottla/net'
import {
  BatchBuilder,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  FetchRequestType,
  nextBatch,
  ProduceRequestType,
  RecordCursor,
  toSingleBuffer,
} from '@ottla/protocol'
import { inTurn } from './in-turn.ts'
import type { Row } from './report.ts'
import { type RunningServer, startServer } from './servers.ts'

const IDLE = 10_000
/** More would overflow the queue of connections that a server has not accepted yet. */
const OPENED_AT_ONCE = 40
const TOPIC = 'slow'
const PARTITIONS = 250
/** Each partition has so many producers, and so many consumers. Each of them has a connection of its own. */
const CLIENTS_OF_A_PARTITION = 4
/** Each producer sends one record in this time. */
const PERIOD_MS = 4_000
const WARM_UP_PERIODS = 3
const PERIODS = 3

export async function manyConnections(work: string, pairs: number): Promise<Row[]> {
  const both = await inTurn('connections', pairs, async (kind, run) => {
    const server = await startServer(kind, join(work, run), false)
    try {
      await using kafka = new Kafka({ brokers: [server.bootstrap], logger: 'error' })
      await kafka.admin().topics.create({ name: TOPIC, partitions: PARTITIONS })
      await kafka.admin().offsets.list(TOPIC, 'end')
      const megabytes = await withConnections(server, IDLE, () => sleep(1000).then(() => server.memoryMegabytes()))
      return { megabytes, p99: await withConnections(server, 2 * CLIENTS_OF_A_PARTITION * PARTITIONS, slowClients) }
    } finally {
      await server.stop()
      rmSync(join(work, run), { recursive: true, force: true })
    }
  })
  const less = { policy: 'os on both sides', better: 'less' } as const
  return [
    { what: '10,000 idle connections: memory, MB', ...less, goal: 1 / 3, ...both(({ megabytes }) => megabytes) },
    {
      what: '2,000 connections that write and read slowly: end to end, p99, ms',
      ...less,
      goal: 0.7,
      ...both(({ p99 }) => p99),
    },
  ]
}

export async function withConnections<T>(
  { bootstrap }: Pick<RunningServer, 'bootstrap'>,
  count: number,
  work: (connections: readonly PeerConnection[]) => Promise<T>,
): Promise<T> {
  const [host, port] = bootstrap.split(':')
  const shared = { ...nodeWorld(), pool: new BufferPool(), readBuffer: new ReadBuffer(), clientId: 'bench' }
  const connections: PeerConnection[] = []
  const open = async (): Promise<void> => {
    const connection = await PeerConnection.connect({ ...shared, address: { host: host!, port: Number(port) } })
    connections.push(connection)
    await connection.apiVersions('bench', '1')
  }
  try {
    while (connections.length < count) await Promise.all(Array.from({ length: OPENED_AT_ONCE }, open))
    return await work(connections)
  } finally {
    for (const connection of connections) connection.close()
  }
}

/** Half of the connections write, and the others read. Returns the p99 of the ms from a producer to a consumer. */
async function slowClients(connections: readonly PeerConnection[]): Promise<number> {
  const half = connections.length / 2
  const began = performance.now()
  const latencies: number[] = []
  const onRecord = (sentAt: number): void => {
    if (sentAt >= began + WARM_UP_PERIODS * PERIOD_MS) latencies.push(performance.now() - sentAt)
  }
  await Promise.all(
    connections.map((connection, n) =>
      n < half
        ? write(connection, n % PARTITIONS, began + (PERIOD_MS * n) / half)
        : read(connection, n % PARTITIONS, onRecord),
    ),
  )
  return latencies.sort((a, b) => a - b)[Math.floor(latencies.length * 0.99)]!
}

/** Each record contains the time at which it was sent. */
async function write(connection: PeerConnection, index: number, firstAt: number): Promise<void> {
  for (let period = 0; period < WARM_UP_PERIODS + PERIODS; period++) {
    await sleep(Math.max(0, firstAt + period * PERIOD_MS - performance.now()))
    const value = Buffer.alloc(100)
    value.writeDoubleBE(performance.now())
    const builder = new BatchBuilder()
    builder.append(Date.now(), null, value)
    const partitionData = [createProduceRequestPartitionProduceData({ index, records: builder.build() })]
    const topicData = [createProduceRequestTopicProduceData({ name: TOPIC, partitionData })]
    const request = createProduceRequest({ acks: -1, timeoutMs: 30_000, topicData })
    const response = await connection.request(ProduceRequestType, ProduceRequestType.response, 9, request)
    const { errorCode } = response.responses[0]!.partitionResponses[0]!
    if (errorCode !== 0) throw new Error(`Produce has the error ${errorCode}`)
  }
}

async function read(connection: PeerConnection, partition: number, onRecord: (sentAt: number) => void): Promise<void> {
  const cursor = new RecordCursor()
  for (let fetchOffset = 0; fetchOffset < CLIENTS_OF_A_PARTITION * (WARM_UP_PERIODS + PERIODS);) {
    const partitions = [createFetchRequestFetchPartition({ partition, fetchOffset, partitionMaxBytes: 1 << 20 })]
    const topics = [createFetchRequestFetchTopic({ topic: TOPIC, partitions })]
    const request = createFetchRequest({ maxWaitMs: PERIOD_MS, minBytes: 1, topics })
    const response = await connection.request(FetchRequestType, FetchRequestType.response, 12, request)
    const { errorCode, records } = response.responses[0]!.partitions[0]!
    if (errorCode !== 0) throw new Error(`Fetch has the error ${errorCode}`)
    const bytes = toSingleBuffer(records ?? [])
    for (let at = 0; nextBatch(bytes, at) > 0; at += nextBatch(bytes, at)) {
      for (cursor.open(bytes, at); cursor.next(); fetchOffset++) onRecord(cursor.value!.readDoubleBE())
    }
  }
}
