import { Kafka } from 'ottla/client'
import { KafkaStreams } from 'ottla/streams'
import { startKafka } from 'ottla/testing'
import { Gateway } from 'ottla/web'
import { expect, it, vi } from 'vitest'
import type { Row } from '../live-page/page.ts'
import { rowOf } from './row.ts'
import { orders, type Sales, sales, salesByRegion } from './sales.ts'

it('shows the sales of each region', async () => {
  await using server = await startKafka({ gateway: true, topics: [{ name: orders.name, partitions: 3 }, sales.name] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await using streams = new KafkaStreams(salesByRegion(), { kafka, applicationId: 'sales-by-region' })
  const running = streams.run()
  const values = [3, 4, 5, 6].map((total) => ({ region: total % 2 === 0 ? 'Asia' : 'Europe', total }))
  await kafka.producer().sendBatch(
    orders,
    values.map((value, n) => ({ key: `${n}`, value })),
  )
  const stop = new AbortController()
  let rows = new Set<Row>()
  const following = new Gateway({ url: server.gatewayUrl })
    .topic<string, Sales>(sales.name)
    .table((table) => (rows = new Set(Array.from(table, (entry) => rowOf(...entry)))), { signal: stop.signal })
  const expected = [
    { name: 'Asia', size: 10, text: '€ 10 from 2 orders' },
    { name: 'Europe', size: 8, text: '€ 8 from 2 orders' },
  ]
  await vi.waitFor(() => expect(rows).toEqual(new Set(expected)), { timeout: 30_000 }).finally(() => stop.abort())
  await following
  await streams.close()
  await running
})
