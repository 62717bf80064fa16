import { forEachConcurrently, silentLogger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { nodeWorld, transactionCoordinator } from '@ottla/client/internal'
import { AddOffsetsToTxnRequestType, InitProducerIdRequestType } from '@ottla/protocol'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { FreezingNetwork } from '../brokers/freezing-network.test-support.ts'
import { openConsole, serveConsole } from '../console.test-support.ts'
import { openGuardedConsole } from '../team/team.test-support.ts'
import type { TransactionList, TransactionPage } from '../transaction-types.ts'

const POLL = { timeout: 50_000, interval: 250 }
const TIMEOUT_MS = 600_000

const list = async (url: string) => (await (await fetch(`${url}/api/transactions`)).json()) as TransactionList
const detail = async (url: string, id: string) =>
  (await (await fetch(`${url}/api/transaction?id=${encodeURIComponent(id)}`)).json()) as TransactionPage
const begin = (kafka: Kafka, transactionalId: string) =>
  kafka.producer({ transactionalId, transactionTimeoutMs: TIMEOUT_MS }).beginTransaction()

it('lists the transactions of three coordinators, and names a broker that hangs', async () => {
  await using server = await startKafka({ brokers: 3, config: { 'transaction.state.log.num.partitions': '3' } })
  await using kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  await kafka.admin().topics.create({ name: 'orders', assignments: [[1], [2], [3]] })
  // These ids hash to different coordinators.
  for (const id of ['a', 'b', 'c']) {
    const transaction = await begin(kafka, id)
    for (const partition of [0, 1, 2]) await transaction.send('orders', { partition, value: id })
  }
  const world = nodeWorld({ logger: silentLogger })
  const network = new FreezingNetwork(world.network)
  const url = await serveConsole(server.bootstrapServers, undefined, undefined, { ...world, network })
  await expect
    .poll(() => list(url), POLL)
    .toMatchObject({
      transactions: ['a', 'b', 'c'].map((id) => ({ id, state: 'Ongoing', timeoutMs: TIMEOUT_MS, partitionCount: 3 })),
      failures: [],
    })
  expect((await detail(url, 'b')).partitions[2]).toMatchObject({ firstOffset: '1', blockedRecords: '2' })

  network.freeze(Number(server.broker(3).address.split(':')[1]))
  await expect
    .poll(() => list(url), POLL)
    .toMatchObject({ total: 2, failures: [{ broker: 3, reason: 'not responding' }] })
  const { partitions } = await detail(url, (await list(url)).transactions[0]!.id)
  expect(partitions.map(({ problem }) => problem)).toEqual([null, null, 'leader unavailable'])

  network.thaw()
  await server.broker(3).kill()
  await expect.poll(() => list(url), POLL).toMatchObject({ total: 3, failures: [] })
  await server.broker(3).start()
})

it('names a broker that is down only if a coordinator is missing', async () => {
  const config = {
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'transaction.state.log.num.partitions': '3',
  }
  await using server = await startKafka({ brokers: 3, config })
  await using kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  await (await begin(kafka, 'a')).abort()
  const url = await serveConsole(server.bootstrapServers)
  await server.broker(3).kill()
  await expect.poll(() => list(url), POLL).toMatchObject({ failures: [{ broker: 3, reason: 'down' }] })
})

it('shows only what the ACLs allow', async () => {
  const topics = ['described', 'hidden', 'readable']
  const { url, kafka, allowOnly } = await openGuardedConsole(topics)
  for (const id of ['visible', 'secret']) {
    const transaction = await begin(kafka, id)
    for (const topic of topics) await transaction.send(topic, { partition: 0, value: id })
  }
  await kafka
    .admin()
    .acls.create({ principal: 'User:other', operation: 'all', resource: 'transactional-id', name: 'secret' })
  await allowOnly('described', 'describe')
  await allowOnly('hidden')
  expect(await list(url)).toMatchObject({
    total: 1,
    transactions: [{ id: 'visible', topics: ['described', 'readable'] }],
  })
  expect((await detail(url, 'visible')).partitions).toMatchObject([
    { topic: 'described', firstOffset: null, problem: 'requires READ' },
    { topic: 'readable', firstOffset: '0', problem: null },
  ])
  expect(await detail(url, 'secret')).toMatchObject({ error: { code: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED' } })
  // Closing the client aborts the transaction, which requires access.
  await kafka.admin().acls.delete({ resource: 'transactional-id', name: 'secret' })
  await expect.poll(() => list(url), POLL).toMatchObject({ total: 2 })
})

it('keeps the oldest of thousands of transactions', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await (await begin(kafka, 'oldest')).send('orders', { value: 'a' })
  const ids = Array.from({ length: 5100 }, (_, index) => `id-${index}`)
  // Raw requests avoid creating a producer for each id.
  await forEachConcurrently(ids, 50, async (transactionalId) => {
    const to = transactionCoordinator(transactionalId)
    const init = InitProducerIdRequestType.create({ transactionalId, transactionTimeoutMs: TIMEOUT_MS })
    const { producerId, producerEpoch } = await kafka.engine.call(InitProducerIdRequestType, init, to)
    const add = AddOffsetsToTxnRequestType.create({ transactionalId, producerId, producerEpoch, groupId: 'billing' })
    await kafka.engine.call(AddOffsetsToTxnRequestType, add, to)
  })
  const { transactions, total, failures } = await list(url)
  expect([total, transactions.length, transactions[0]?.id, failures]).toEqual([5101, 5000, 'oldest', []])
})
