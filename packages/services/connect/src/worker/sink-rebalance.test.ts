import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { startConnect, WAIT } from '../connect.test-support.ts'
import { sinkConnector } from '../connector.ts'

const WORKER = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }

it('the HTTP sink gives up its partition during an outage', async () => {
  const { kafka, ask } = await startConnect(WORKER)
  let requests = 0
  const server = createServer((_, response) => {
    requests++
    response.writeHead(503).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  await kafka.producer().send('t', { value: 'old' })
  await ask('PUT', '/connectors/c/config', {
    'connector.class': 'HttpSink',
    topics: 't',
    'http.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'retry.backoff.ms': '1',
    'consumer.override.group.protocol': 'classic',
    'consumer.override.heartbeat.interval.ms': '100',
    'consumer.override.partition.assignment.strategy': 'org.apache.kafka.clients.consumer.RangeAssignor',
  })
  await expect.poll(() => requests, WAIT).toBeGreaterThan(0)
  // The range assignor prefers a static member.
  await using next = kafka.consumer({
    groupId: 'connect-c',
    groupInstanceId: 'a',
    groupProtocol: 'classic',
    partitionAssignors: ['range'],
    topics: ['t'],
    autoOffsetReset: 'earliest',
  })
  const received: string[] = []
  void next.run({ eachRecord: ({ value }) => void received.push(String(value)) })
  await expect.poll(() => received, WAIT).toEqual(['old'])
  const status = async (): Promise<string> => JSON.stringify(await ask('GET', '/connectors/c/status'))
  await expect.poll(status, WAIT).not.toMatch(/FAILED|responded with/)
})

it('a sink writes no further slice of a stale batch, and commits those that it has written', async () => {
  const written: unknown[] = []
  const closed = Promise.withResolvers<void>()
  const sink = sinkConnector({
    class: 'Slow',
    version: '1',
    config: {},
    open: ({ signal }) => ({
      write: async (records) => {
        written.push(...records.map(({ value }) => value))
        await expect.poll(() => signal.aborted, WAIT).toBe(true)
      },
      close: () => closed.resolve(),
    }),
  })
  const { kafka, ask } = await startConnect(WORKER, [sink])
  await kafka.producer().sendBatch(
    't',
    ['a', 'b', 'c'].map((value) => ({ partition: 0, value })),
  )
  await ask('PUT', '/connectors/c/config', {
    'connector.class': 'Slow',
    topics: 't',
    'consumer.override.max.poll.records': '2',
  })
  await expect.poll(() => written, WAIT).toHaveLength(2)
  await ask('PUT', '/connectors/c/stop')
  await closed.promise
  expect(written).toEqual(['a', 'b'])
  expect(await kafka.admin().groups.committed('connect-c')).toMatchObject([{ offset: 2 }])
})

it('a sink commits the `latest` start offset of a new group before any record arrives', async () => {
  const sink = sinkConnector({ class: 'Idle', version: '1', config: {}, open: () => ({ write: async () => {} }) })
  const { kafka, ask } = await startConnect(WORKER, [sink])
  await kafka.producer().send('t', { partition: 0, value: 'old' })
  await ask('PUT', '/connectors/c/config', {
    'connector.class': 'Idle',
    topics: 't',
    'consumer.override.auto.offset.reset': 'latest',
  })
  await expect
    .poll(() => kafka.admin().groups.committed('connect-c'), WAIT)
    .toContainEqual(expect.objectContaining({ partition: 0, offset: 1 }))
})
