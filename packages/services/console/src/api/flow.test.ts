import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka, NonRetriableError } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { serveConsole } from '../console.test-support.ts'

it('includes edges for connectors, topologies, retry topics and dead letters', async () => {
  const topics = [
    'orders',
    'old',
    'products',
    'sums',
    'pay.dead',
    'file.dlq',
    'connect-configs',
    'app-topology-reports',
  ]
  await using server = await startKafka({ topics })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  for (const group of ['connect-file', 'app']) {
    await kafka.admin().groups.commit(group, { topic: 'orders', partition: 0, offset: 0 })
  }
  await kafka.admin().groups.commit('pay', { topic: 'old', partition: 0, offset: 0 })
  const step = {
    name: 'out',
    type: 'sink',
    parents: [],
    topics: ['sums'],
    stores: [],
    records: 0,
    rate: 0,
    dropped: 0,
    lag: 0,
  }
  const report = JSON.stringify({ version: 1, intervalMs: 5000, tasks: [], steps: [step] })
  await kafka.producer().send('app-topology-reports', { key: 'thread', value: report })
  await kafka.producer().send('orders', { value: 'blocked' })
  const retry = { delaysMs: [60_000], deadLetterTopic: 'pay.dead' }
  void kafka
    .consumer({ groupId: 'pay', topics: ['orders'], autoOffsetReset: 'earliest', retry })
    .run(() => Promise.reject(new NonRetriableError('card is blocked')))
  const running = { connector: { state: 'RUNNING', worker_id: 'worker:8083' }, tasks: [] }
  const responses: Readonly<Record<string, unknown>> = {
    '/connectors': {
      pg: { status: { ...running, name: 'pg', type: 'source' }, info: { config: {} } },
      file: {
        status: { ...running, name: 'file', type: 'sink' },
        info: { config: { topics: 'orders', 'errors.deadletterqueue.topic.name': 'file.dlq' } },
      },
    },
    '/connectors/pg/topics': { pg: { topics: ['products'] } },
  }
  await using worker = createServer(({ url }, response) => response.end(JSON.stringify(responses[url!.split('?')[0]!])))
  await once(worker.listen(0, '127.0.0.1'), 'listening')
  const base = await serveConsole(
    server.bootstrapServers,
    undefined,
    `http://127.0.0.1:${(worker.address() as AddressInfo).port}`,
  )
  const flow = async (): Promise<unknown> => await (await fetch(`${base}/api/flow`)).json()
  await expect.poll(flow, { timeout: 50_000 }).toMatchObject({
    producers: [{ id: 'pg', kind: 'connector', writes: ['products'] }],
    groups: [
      { id: 'app', kind: 'streams', reads: ['orders'], writes: ['sums'] },
      { id: 'connect-file', kind: 'sink', connector: 'file', reads: ['orders'], writes: ['file.dlq'] },
      { id: 'pay', kind: 'consumer', reads: ['orders', 'pay.retry.60000'], writes: ['pay.dead', 'pay.retry.60000'] },
    ],
    gaps: [],
  })
})
