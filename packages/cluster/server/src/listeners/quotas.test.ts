/** Clients above their quota get a time to wait, and the broker reads nothing from them before that. */
import {
  AlterClientQuotasRequestType,
  CreateTopicsRequestType,
  createAlterClientQuotasRequest,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createMetadataRequestTopic,
  ErrorCode,
  FetchRequestType,
  MetadataRequestType,
} from '@ottla/protocol'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { createTopics } from '../lifecycle/create-topics.ts'
import { produce, SimMachine } from '../node.test-support.ts'

let machine: SimMachine
let node: KafkaNode

beforeEach(async () => {
  machine = new SimMachine(41)
  node = await machine.clock.drive(machine.start())
  await machine.clock.drive(createTopics(node.broker, [{ name: 't', partitions: 1 }]))
})

afterEach(async () => await machine.clock.drive(node.stop()))

async function limit(entity: Readonly<Record<string, string | null>>, key: string, value: number): Promise<void> {
  const peer = await machine.clock.drive(machine.connect())
  const parts = Object.entries(entity).map(([entityType, entityName]) => ({
    entityType,
    entityName,
    unknownTags: null,
  }))
  const ops = [{ key, value, remove: false, unknownTags: null }]
  const request = createAlterClientQuotasRequest({ entries: [{ entity: parts, ops, unknownTags: null }] })
  const type = AlterClientQuotasRequestType
  const { entries } = await machine.clock.drive(peer.request(type, type.response, 1, request))
  expect(entries).toMatchObject([{ errorCode: 0 }])
  peer.close()
}

/** Runs `work` and returns how many seconds it took. */
async function secondsFor(work: () => Promise<unknown>): Promise<number> {
  const beganMs = machine.clock.monotonic()
  await machine.clock.drive(work())
  return (machine.clock.monotonic() - beganMs) / 1000
}

it('holds a producer at its rate after the first burst', async () => {
  await limit({ 'client-id': null }, 'producer_byte_rate', 10_000)
  const peer = await machine.clock.drive(machine.connect())
  const write = async (times: number): Promise<void> => {
    for (let at = 0; at < times; at++) await produce(peer, 't', ['x'.repeat(10_000)], machine.clock.now())
  }
  expect(await secondsFor(() => write(9))).toBeLessThan(1)
  // One request of 10 kB each second.
  const seconds = await secondsFor(() => write(40))
  expect(seconds).toBeGreaterThan(35)
  expect(seconds).toBeLessThan(45)
  peer.close()
})

it('gives a consumer above its rate empty responses, and its records later', async () => {
  const peer = await machine.clock.drive(machine.connect())
  for (let at = 0; at < 3; at++) {
    await machine.clock.drive(produce(peer, 't', ['x'.repeat(60_000)], machine.clock.now()))
  }
  await limit({ user: 'ANONYMOUS' }, 'consumer_byte_rate', 10_000)
  const beganMs = machine.clock.monotonic()
  const answers: string[] = []
  for (let fetchOffset = 0; fetchOffset < 3;) {
    const partition = createFetchRequestFetchPartition({ partition: 0, fetchOffset, partitionMaxBytes: 1000 })
    const topics = [createFetchRequestFetchTopic({ topic: 't', partitions: [partition] })]
    const request = createFetchRequest({ maxWaitMs: 500, minBytes: 1, maxBytes: 1 << 24, topics })
    const asked = peer.request(FetchRequestType, FetchRequestType.response, 12, request)
    const { throttleTimeMs, responses } = await machine.clock.drive(asked)
    expect(throttleTimeMs > 0).toBe(responses.length === 0)
    answers.push(responses.length === 0 ? 'wait' : `record ${fetchOffset}`)
    fetchOffset += responses.length
  }
  expect(answers.slice(0, 2)).toEqual(['record 0', 'wait'])
  expect(answers.filter((response) => response !== 'wait')).toEqual(['record 0', 'record 1', 'record 2'])
  // 180 kB at 10 kB/s, and the first 110 kB may come at once.
  expect(machine.clock.monotonic() - beganMs).toBeGreaterThan(7000)
  peer.close()
})

it('rejects new topics above the rate, and tells the client when to retry', async () => {
  await limit({ user: 'ANONYMOUS', 'client-id': 'test' }, 'controller_mutation_rate', 1)
  const peer = await machine.clock.drive(machine.connect())
  const create = async (name: string, numPartitions: number) => {
    const topics = [createCreateTopicsRequestCreatableTopic({ name, numPartitions, replicationFactor: 1 })]
    const type = CreateTopicsRequestType
    const response = await machine.clock.drive(
      peer.request(type, type.response, 7, createCreateTopicsRequest({ topics })),
    )
    return [response.topics[0]!.errorCode, response.throttleTimeMs] as const
  }
  expect(await create('a', 21)).toEqual([0, 0])
  const [errorCode, throttleTimeMs] = await create('b', 1)
  expect(errorCode).toBe(ErrorCode.THROTTLING_QUOTA_EXCEEDED)
  expect(throttleTimeMs).toBeGreaterThan(9000)
  expect(throttleTimeMs).toBeLessThanOrEqual(10_000)
  expect(await create('b', 1)).toEqual([0, 0])
  peer.close()
})

it('charges automatically created topics to the client', async () => {
  await limit({ user: 'ANONYMOUS', 'client-id': 'test' }, 'controller_mutation_rate', 1)
  const peer = await machine.clock.drive(machine.connect())
  const topics = Array.from({ length: 300 }, (_, at) => createMetadataRequestTopic({ name: `new-${at}` }))
  const type = MetadataRequestType
  const request = type.create({ topics, allowAutoTopicCreation: true })
  const response = await machine.clock.drive(peer.request(type, type.response, 12, request))
  // The burst of 11 partitions, and the one that exceeds it.
  expect(response.topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE)).toHaveLength(12)
  peer.close()
})

it('closes connections from an address that opens too many', async () => {
  await limit({ ip: null }, 'connection_creation_rate', 1)
  const outcomes: string[] = []
  for (let at = 0; at < 14; at++) {
    const peer = await machine.clock.drive(machine.connect())
    const asked = peer.apiVersions('test', '1').then(
      () => 'served',
      () => 'closed',
    )
    outcomes.push(await machine.clock.drive(asked))
    peer.close()
  }
  expect(outcomes.slice(0, 9)).toEqual(Array.from({ length: 9 }, () => 'served'))
  expect(outcomes).toContain('closed')
})

it('creates internal topics even if a throttled client requests them first', async () => {
  await limit({ 'client-id': null }, 'controller_mutation_rate', 1)
  const peer = await machine.clock.drive(machine.connect())
  const names = [...Array.from({ length: 20 }, (_, at) => `new-${at}`), '__consumer_offsets']
  const type = MetadataRequestType
  const request = type.create({
    topics: names.map((name) => createMetadataRequestTopic({ name })),
    allowAutoTopicCreation: true,
  })
  await machine.clock.drive(peer.request(type, type.response, 12, request))
  expect(node.broker.metadata.image.topics.names()).toContain('__consumer_offsets')
  peer.close()
})
