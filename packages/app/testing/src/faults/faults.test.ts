import { inspect } from 'node:util'
import { ZERO_UUID } from '@ottla/base'
import { Kafka, string, topic } from '@ottla/client'
import {
  ApiKey,
  apiInfo,
  contains,
  decodeMessage,
  ErrorCode,
  encodeMessage,
  type Field,
  messageSchema,
  type Struct,
} from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { type RunningKafka, startKafka } from '../index.ts'
import { errorResponse } from './error-response.ts'
import type { Message } from './requests.ts'

const orders = topic('orders', { key: string(), value: string() })

function clientOf({ brokers }: RunningKafka, clientId = 'app'): Kafka {
  return new Kafka({ brokers, clientId, logger: 'error' })
}

it('fails only the requests that match, and they have no effect', async () => {
  await using cluster = await startKafka({ topics: [orders, 'other'] })
  await using kafka = clientOf(cluster)
  await using bystander = clientOf(cluster, 'bystander')
  const fault = cluster.faults.fail('Produce', 'TOPIC_AUTHORIZATION_FAILED', { topic: orders, clientId: 'app' })
  await kafka.producer().send('other', { value: 'a' })
  await bystander.producer().send(orders, { value: 'b' })
  expect(fault.hits).toBe(0)
  await expect(kafka.producer().send(orders, { value: 'c' })).rejects.toMatchObject({
    code: 'TOPIC_AUTHORIZATION_FAILED',
  })
  const retried = cluster.faults.fail('Produce', 'NOT_LEADER_OR_FOLLOWER', { times: 2 })
  await kafka.producer().send(orders, { value: 'd' })
  expect(retried.hits).toBe(2)
  expect((await cluster.waitForRecords(orders)).map(({ value }) => value)).toEqual(['b', 'd'])
})

it('fails a fetch within a session, and requests of the admin client', async () => {
  await using cluster = await startKafka({ topics: [orders] })
  await using kafka = clientOf(cluster)
  const producer = kafka.producer()
  await producer.send(orders, { value: 'a' })
  const running = kafka.consumer({ topics: [orders], autoOffsetReset: 'earliest' }).run({
    eachRecord: async ({ offset }) => {
      if (offset === 0) cluster.faults.fail('Fetch', 'TOPIC_AUTHORIZATION_FAILED', { topic: orders })
    },
  })
  await expect(running).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
  const { topics } = kafka.admin()
  cluster.faults.fail('CreateTopics', 'POLICY_VIOLATION')
  await expect(topics.create('new')).rejects.toMatchObject({ code: 'POLICY_VIOLATION' })
  cluster.faults.fail('Metadata', 'TOPIC_AUTHORIZATION_FAILED', { topic: 'orders' })
  await expect(topics.describe('orders')).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
})

/** A request with one element in each array. */
function sampleOf({ fields }: Struct, version: number): Message {
  const valueOf = (type: Field['type']): unknown => {
    if (type.kind !== 'primitive') {
      return type.kind === 'array' ? [valueOf(type.element)] : sampleOf(type.struct, version)
    }
    return type.name === 'string' ? 'a' : type.name === 'uuid' ? ZERO_UUID : 1
  }
  const present = fields.filter(({ versions }) => contains(versions, version))
  return { ...Object.fromEntries(present.map(({ jsonName, type }) => [jsonName, valueOf(type)])), unknownTags: null }
}

it('has an error response for each version of each API', () => {
  for (const key of Object.values(ApiKey)) {
    const { broker, request, response } = apiInfo(key) ?? {}
    if (broker == null) continue
    for (let version = request!.minVersion; version <= broker.max; version++) {
      const built = errorResponse(
        key,
        version,
        sampleOf(messageSchema(request!.name)!.root, version),
        ErrorCode.REQUEST_TIMED_OUT,
      )
      const sent = (): unknown => decodeMessage(response!, encodeMessage(response!, built, version), version)
      const name = `${response!.name} ${version}`
      expect(sent, name).not.toThrow()
      expect(inspect(sent(), { depth: 9 }), name).toMatch(/rrorCode: 7\b/)
    }
  }
  const offsets = { groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [2] }] }] }
  expect(errorResponse(ApiKey.OffsetFetch, 8, offsets, 14)).toMatchObject({
    groups: [
      { groupId: 'g', errorCode: 14, topics: [{ name: 't', partitions: [{ partitionIndex: 2, errorCode: 14 }] }] },
    ],
  })
  expect(errorResponse(ApiKey.FindCoordinator, 4, { coordinatorKeys: ['g'] }, 15)).toMatchObject({
    coordinators: [{ key: 'g', errorCode: 15, nodeId: -1 }],
  })
})

it('loses a response after the request has taken effect', async () => {
  await using cluster = await startKafka({ topics: [orders] })
  await using kafka = clientOf(cluster)
  cluster.faults.loseResponse('Produce')
  await kafka.producer().send(orders, { value: 'idempotent' })
  cluster.faults.loseResponse('Produce')
  await kafka.producer({ idempotent: false }).send(orders, { value: 'plain' })
  expect((await cluster.waitForRecords(orders)).map(({ value }) => value)).toEqual(['idempotent', 'plain', 'plain'])
})

it('delays a request on the clock of the cluster, and holds the traffic of a client that is cut off', async () => {
  await using cluster = await startKafka({ topics: [orders] })
  await using kafka = clientOf(cluster)
  const producer = kafka.producer()
  const delay = cluster.faults.delay('Produce', '1h')
  const delayed = producer.send(orders, { value: 'a' })
  await vi.waitFor(() => expect(delay.hits).toBe(1), 10_000)
  expect(await cluster.waitForRecords(orders, { count: 0 })).toEqual([])
  await cluster.clock.advance('1h')
  await delayed
  const cut = cluster.network.cut('clients')
  const held = producer.send(orders, { value: 'b' })
  await cluster.clock.advance('1m')
  expect(await cluster.waitForRecords(orders)).toHaveLength(1)
  cut.heal()
  await held
  expect((await cluster.waitForRecords(orders)).map(({ value }) => value)).toEqual(['a', 'b'])
})

it('fences a broker that is cut off, and removes a follower that is cut off from the ISR', async () => {
  await using cluster = await startKafka({ brokers: 3, topics: [orders] })
  await using kafka = clientOf(cluster)
  const state = async () => (await kafka.admin().topics.describe('orders'))[0]!.partitions[0]!
  const producer = kafka.producer()
  await producer.send(orders, { value: 'a' })
  const { leader, replicas } = await state()
  const follower = replicas.find((id) => id !== leader)!
  const cut = cluster.network.cut(leader, follower)
  await kafka.producer({ acks: 1, idempotent: false }).send(orders, { value: 'b' })
  await cluster.clock.advance('31s')
  await vi.waitFor(async () => expect((await state()).isr).not.toContain(follower), 10_000)
  expect((await state()).isr).toHaveLength(2)
  cut.heal()
  await vi.waitFor(async () => expect((await state()).isr).toHaveLength(3), 10_000)
  cluster.network.cut(leader, 'nodes')
  await cluster.clock.advance('10s')
  await producer.send(orders, { value: 'c' })
  expect((await state()).leader).not.toBe(leader)
  expect(await cluster.waitForRecords(orders, { count: 3 })).toHaveLength(3)
})

it('reports a fault that was never hit, and rejects wrong names', async () => {
  const cluster = await startKafka()
  cluster.faults.fail('Produce', 'REQUEST_TIMED_OUT', { topic: 'odrers' })
  cluster.faults.loseResponse('EndTxn').cancel()
  expect(() => cluster.faults.fail('Prodcue' as never, 'REQUEST_TIMED_OUT')).toThrow('unknown API "Prodcue"')
  expect(() => cluster.faults.fail('Produce', 'TIMEOUT' as never)).toThrow('not a Kafka error name')
  expect(() => cluster.faults.delay('Produce', 1, { broker: 2 })).toThrow('broker 2 does not exist. Valid ids are')
  expect(() => cluster.network.cut(1, 'controller')).toThrow('this cluster has one node')
  await expect(cluster.stop()).rejects.toThrow(
    /never matched.*\n {2}fail Produce with REQUEST_TIMED_OUT, topic odrers$/,
  )
  await cluster.stop()
})
