import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { silentLogger } from '@ottla/base'
import {
  ErrorCode,
  FindCoordinatorRequestType,
  ListGroupsRequestType,
  ListOffsetsRequestType,
  MetadataRequestType,
} from '@ottla/protocol'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { nodeWorld } from '../node-world.ts'
import { callLeaders } from './call-leaders.ts'
import { parseAddress } from './channels.ts'
import { anyBroker, controller, groupCoordinator, leaderOf } from './destination.ts'
import { Engine } from './engine.ts'

describe('the engine with a real node', () => {
  let kafka: RunningKafka
  const engines: Engine[] = []
  const connect = (options: Partial<ConstructorParameters<typeof Engine>[0]> = {}): Engine => {
    const engine = new Engine({ brokers: kafka.brokers, ...options }, nodeWorld({ logger: silentLogger }))
    engines.push(engine)
    return engine
  }
  beforeAll(async () => {
    kafka = await startKafka({ topics: [{ name: 'orders', partitions: 3 }] })
  })
  afterAll(async () => {
    for (const engine of engines) engine.close()
    await kafka.stop()
  })

  it('sends requests to any broker, the controller, a leader and a coordinator', async () => {
    const engine = connect()
    const all = await engine.call(MetadataRequestType, MetadataRequestType.create({ topics: null }), anyBroker)
    expect(all.topics.map((topic) => topic.name)).toContain('orders')
    const found = await engine.call(
      ListOffsetsRequestType,
      ListOffsetsRequestType.create({
        replicaId: -1,
        topics: [
          {
            name: 'orders',
            partitions: [{ partitionIndex: 2, currentLeaderEpoch: -1, timestamp: -2n, unknownTags: null }],
            unknownTags: null,
          },
        ],
      }),
      leaderOf('orders', 2),
    )
    expect(found.topics[0]!.partitions[0]).toMatchObject({ errorCode: 0, offset: 0 })
    const groups = await engine.call(ListGroupsRequestType, ListGroupsRequestType.create(), groupCoordinator('g'))
    expect(groups.errorCode).toBe(0)
    await engine.call(
      FindCoordinatorRequestType,
      { ...FindCoordinatorRequestType.create(), coordinatorKeys: ['g'] },
      controller,
    )
  })

  it('sends requests to many leaders concurrently, and returns an error for each failed partition', async () => {
    const engine = connect({ missingTopicTimeoutMs: 100 })
    const partitions = [0, 1, 2, 7].map((partition) => ({ topic: 'orders', partition }))
    const results = await callLeaders(
      engine,
      ListOffsetsRequestType,
      [...partitions, { topic: 'gone', partition: 0 }],
      {
        body: (topics) =>
          ListOffsetsRequestType.create({
            replicaId: -1,
            topics: Array.from(topics, ([name, asked]) => ({
              name,
              partitions: asked.map(({ partition }) => ({
                partitionIndex: partition,
                currentLeaderEpoch: -1,
                timestamp: -1n,
                unknownTags: null,
              })),
              unknownTags: null,
            })),
          }),
        *partitionResponses(response) {
          for (const { name, partitions } of response.topics) {
            for (const one of partitions) yield { topic: name, partition: one.partitionIndex, partitionResponse: one }
          }
        },
      },
    )
    expect(results.map((result) => ('code' in result ? result.code : result.offset))).toEqual([
      0,
      0,
      0,
      'UNKNOWN_TOPIC_OR_PARTITION',
      'UNKNOWN_TOPIC_OR_PARTITION',
    ])
  })

  it('throws an error for a missing topic after some time', async () => {
    const engine = connect({ missingTopicTimeoutMs: 200 })
    await expect(engine.topics(['ordres'])).rejects.toMatchObject({
      code: 'UNKNOWN_TOPIC_OR_PARTITION',
      errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      message: expect.stringContaining('"ordres"') as string,
    })
  })

  it('names an address that refuses connections', async () => {
    const engine = connect({ brokers: ['127.0.0.1:1'], callTimeoutMs: 300 })
    await expect(engine.topics(['orders'])).rejects.toMatchObject({
      code: 'NETWORK_EXCEPTION',
      message: expect.stringMatching(/127\.0\.0\.1:1.*ECONNREFUSED.*Nothing is listening/) as string,
    })
  })

  it('names the other unreachable addresses, also in the reason', async () => {
    const engine = connect({ brokers: ['127.0.0.1:1', '127.0.0.1:2'], callTimeoutMs: 2000 })
    const text: unknown = expect.stringMatching(/ Also unreachable: 127\.0\.0\.1:[12]\.$/)
    await engine.topics(['orders']).catch(() => {})
    expect(engine.problem('Metadata')).toMatchObject({ message: text, reason: text })
  })

  it('continues with the next address when the first one does not work', async () => {
    const engine = connect({ brokers: ['127.0.0.1:1', ...kafka.brokers], callTimeoutMs: 10_000 })
    expect((await engine.topics(['orders']))[0]?.name).toBe('orders')
    expect(engine.channel(parseAddress('127.0.0.1:1')).failures).toBe(1)
  })

  it('switches to another broker after a timeout', async () => {
    let connections = 0
    await using silent = createServer((socket) => {
      connections++
      socket.on('error', () => {}).resume()
    })
    await once(silent.listen(0, '127.0.0.1'), 'listening')
    const brokers = [`127.0.0.1:${(silent.address() as AddressInfo).port}`, ...kafka.brokers]
    const engine = connect({ brokers, requestTimeoutMs: 500 })
    await expect(engine.attempt(ListGroupsRequestType, ListGroupsRequestType.create(), anyBroker)).rejects.toThrow()
    // After its pause, the silent broker would be the first choice again.
    await expect.poll(() => engine.channel(parseAddress(brokers[0]!)).failing, { timeout: 30_000 }).toBe(false)
    expect((await engine.channelTo(anyBroker)).address.port).toBe(kafka.port)
    expect(connections).toBe(1)
  })

  it('uses the configured addresses again when no known broker can be reached', async () => {
    let server = await startKafka({ topics: ['a'] })
    const engine = connect({ brokers: () => server.brokers })
    await engine.topics(['a'])
    await server.stop()
    server = await startKafka({ topics: ['b'] })
    expect((await engine.topics(['b']))[0]?.name).toBe('b')
    expect(engine.metadata.clusterId).toBe(server.clusterId)
    await server.stop()
  })

  it('stops when the signal aborts', async () => {
    const engine = connect({ brokers: ['127.0.0.1:1'] })
    const controller = new AbortController()
    const work = engine.topics(['orders'], { signal: controller.signal })
    setTimeout(() => controller.abort(), 20)
    await expect(work).rejects.toMatchObject({ code: 'ABORTED' })
  })
})
