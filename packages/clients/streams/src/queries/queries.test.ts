import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, type QueryHandler, SessionWindows, StreamsBuilder, TimeWindows } from '../index.ts'

const orders = topic('orders', { key: string(), value: json<number>() })
const regions = ['EU', 'US', 'Asia', 'Africa', 'the Antarctic']

function topology() {
  const builder = new StreamsBuilder()
  const grouped = builder.stream(orders).groupByKey()
  grouped.count({ store: 'counts' })
  grouped.windowedBy(new TimeWindows({ sizeMs: 10 })).count({ store: 'windows', retentionMs: 2000 })
  grouped.windowedBy(new SessionWindows({ gapMs: 20 })).count({ store: 'sessions' })
  return builder.build()
}

/** Starts a process of the application with its own HTTP server. */
async function start(kafka: Kafka) {
  let handler: QueryHandler
  const server: Server = createServer((request, response) => handler(request, response))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const streams = new KafkaStreams(topology(), { kafka, applicationId: 'app', applicationServer: address })
  handler = streams.queryHandler()
  const running = streams.run()
  const get = async (path: string) => {
    const answer = await fetch(`http://${address}${path}`)
    return { status: answer.status, body: (await answer.json()) as unknown }
  }
  const close = async (): Promise<void> => {
    await streams.close()
    await running
    server.closeAllConnections()
    server.close()
  }
  const keys = (): string[] => Array.from(streams.store<string, number>('counts').all(), ({ key }) => key)
  return { streams, get, keys, [Symbol.asyncDispose]: close }
}

test('a query waits for the first process of the application', async () => {
  await using cluster = await startKafka({ topics: ['orders', 'app-counts-changelog'] })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  const asking = new KafkaStreams(topology(), { kafka, applicationId: 'app' }).query('counts', 'EU')
  await using _ = await start(kafka)
  expect(await asking).toBeNull()
})

test('each process serves queries about all keys', async () => {
  await using cluster = await startKafka({ topics: [{ name: 'orders', partitions: 4 }] })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  await using one = await start(kafka)
  await using other = await start(kafka)
  await kafka.producer().sendBatch(
    orders,
    regions.map((key) => ({ key, value: 1, timestamp: 5 })),
  )
  const waitOptions = { timeout: 30_000 }
  await vi.waitFor(() => {
    expect([...one.keys(), ...other.keys()].sort()).toEqual([...regions].sort())
    expect(one.keys()).not.toEqual([])
    expect(other.keys()).not.toEqual([])
  }, waitOptions)

  for (const region of regions) {
    expect(await one.streams.query('counts', region)).toBe(1)
    const answer = await other.get(`/stores/counts/keys/${encodeURIComponent(region)}`)
    expect(answer).toEqual({ status: 200, body: { key: region, value: 1, timestamp: 5 } })
  }
  const all = (await one.get('/stores/counts')).body as { readonly key: string }[]
  expect(all.map(({ key }) => key).sort()).toEqual([...regions].sort())
  expect(await one.get('/stores')).toEqual({ status: 200, body: ['counts', 'windows', 'sessions'] })
  expect(await one.streams.query('counts', 'Mars')).toBeNull()
  expect((await one.get('/stores/counts/keys/Mars')).status).toBe(404)
  expect((await one.get('/stores/sums/keys/EU')).status).toBe(404)
  await expect(one.streams.query('sums', 'EU')).rejects.toThrow(
    expect.objectContaining({
      code: 'UNKNOWN_STORE',
      message: 'queryable store "sums" does not exist. Available stores: counts, windows, sessions',
    }),
  )

  // These times are in two segments of the store. The window at 0 is older than its retention.
  const times = [1995, 2001, 2002, 2030]
  await kafka.producer().sendBatch(
    orders,
    times.flatMap((timestamp) => regions.map((key) => ({ key, value: 1, timestamp }))),
  )
  const windows = [
    { window: { start: 1990, end: 2000 }, value: 1 },
    { window: { start: 2000, end: 2010 }, value: 2 },
    { window: { start: 2030, end: 2040 }, value: 1 },
  ]
  const session = { window: { start: 2030, end: 2030 }, value: 1 }
  for (const key of regions) {
    await vi.waitFor(async () => expect(await one.streams.queryWindows('windows', key)).toEqual(windows), waitOptions)
    expect(await other.streams.queryWindows('windows', key, { fromMs: 2000, toMs: 2029 })).toEqual([windows[1]])
    const answer = await other.get(`/stores/sessions/keys/${encodeURIComponent(key)}`)
    expect(answer.body).toEqual([{ key, ...session, timestamp: 2030 }])
  }
  const { body } = await one.get('/stores/windows?fromMs=2000&toMs=2000')
  expect(new Set(body as object[])).toEqual(new Set(regions.map((key) => ({ key, ...windows[1], timestamp: 2002 }))))
  expect((await one.get('/stores/windows?limit=2')).body).toHaveLength(2)
  expect(await one.get('/stores/windows/keys/Mars')).toEqual({ status: 200, body: [] })
  expect((await one.get('/stores/windows?fromMs=today')).status).toBe(400)
  await expect(one.streams.query('windows', 'EU')).rejects.toThrow('use `queryWindows`')
  await expect(one.streams.queryWindows('counts', 'EU')).rejects.toThrow('use `query`')
  expect(() => one.streams.store('sessions')).toThrow('use `queryWindows`')
}, 60_000)

test('the retention of a store cannot be shorter than its windows', () => {
  const windows = new TimeWindows({ sizeMs: 10, graceMs: 5 })
  const windowed = new StreamsBuilder().stream(orders).groupByKey().windowedBy(windows)
  expect(() => windowed.count({ store: 'windows', retentionMs: 14 })).toThrow('at least 15')
})
