import { json, string, topic } from '@ottla/client'
import { expect, test } from 'vitest'
import { StreamsBuilder, TimeWindows, untilWindowCloses } from './index.ts'
import { TopologyTestDriver } from './testing.ts'

interface Order {
  readonly region: string
  readonly total: number
}

const orders = topic('orders', { key: string(), value: json<Order>() })
const sales = topic('sales', { key: string(), value: json<number>() })

function salesByRegion(): StreamsBuilder {
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .map((_id, order) => [order!.region, order!.total])
    .groupByKey({ name: 'region' })
    .windowedBy(new TimeWindows({ sizeMs: 60_000, graceMs: 10_000 }))
    .reduce((sum, total) => sum + total, { store: 'sales' })
    .toStream()
    .map(({ key, window }, sum) => [`${key} ${window.start / 60_000}`, sum])
    .to(sales)
  return builder
}

test('adds up the sales of each region and minute, and drops late orders', async () => {
  const driver = new TopologyTestDriver(salesByRegion().build())
  const input = driver.createInputTopic(orders)
  await input.pipeInput('1', { region: 'EU', total: 5 }, { timestamp: 1_000 })
  await input.pipeInput('2', { region: 'US', total: 7 }, { timestamp: 61_000 })
  await input.pipeInput('3', { region: 'EU', total: 2 }, { timestamp: 59_000 })
  await input.pipeInput('4', { region: 'EU', total: 1 }, { timestamp: 70_000 })
  await input.pipeInput('5', { region: 'EU', total: 9 }, { timestamp: 59_999 })
  expect(await driver.createOutputTopic(sales).readKeyValuesToList()).toEqual([
    ['EU 0', 5],
    ['US 1', 7],
    ['EU 0', 7],
    ['EU 1', 1],
  ])
  expect(driver.droppedRecords).toBe(1)
  expect(driver.producedTopicNames()).toEqual(['test-region-repartition', 'test-sales-changelog', 'sales'])
})

test('stops if more results wait than allowed', async () => {
  const builder = new StreamsBuilder()
  const windows = new TimeWindows({ sizeMs: 60_000 })
  builder
    .stream(orders)
    .groupByKey()
    .windowedBy(windows)
    .count()
    .suppress(untilWindowCloses({ maxRecords: 1 }))
  const input = new TopologyTestDriver(builder.build()).createInputTopic(orders)
  await input.pipeInput('1', { region: 'EU', total: 5 })
  await expect(input.pipeInput('2', { region: 'EU', total: 5 })).rejects.toThrow(/2 results, .* raise `maxRecords`/)
})

test('describes the topology with the words of Java', () => {
  expect(salesByRegion().build().describe()).toBe(`Topologies:
   Sub-topology: 0
    Source: KSTREAM-SOURCE-0000000000 (topics: [orders])
      --> KSTREAM-MAP-0000000001
    Processor: KSTREAM-MAP-0000000001 (stores: [])
      --> region-repartition-filter
      <-- KSTREAM-SOURCE-0000000000
    Processor: region-repartition-filter (stores: [])
      --> region-repartition-sink
      <-- KSTREAM-MAP-0000000001
    Sink: region-repartition-sink (topic: region-repartition)
      <-- region-repartition-filter

  Sub-topology: 1
    Source: region-repartition-source (topics: [region-repartition])
      --> KSTREAM-REDUCE-0000000002
    Processor: KSTREAM-REDUCE-0000000002 (stores: [sales])
      --> KTABLE-TOSTREAM-0000000006
      <-- region-repartition-source
    Processor: KTABLE-TOSTREAM-0000000006 (stores: [])
      --> KSTREAM-MAP-0000000007
      <-- KSTREAM-REDUCE-0000000002
    Processor: KSTREAM-MAP-0000000007 (stores: [])
      --> KSTREAM-SINK-0000000008
      <-- KTABLE-TOSTREAM-0000000006
    Sink: KSTREAM-SINK-0000000008 (topic: sales)
      <-- KSTREAM-MAP-0000000007

`)
})

test('names the step and the record if a function fails', async () => {
  const builder = new StreamsBuilder()
  builder.stream(orders).mapValues((order) => order!.region.toUpperCase(), { name: 'shout' })
  const input = new TopologyTestDriver(builder.build()).createInputTopic(orders)
  await input.pipeInput('1', { region: 'EU', total: 5 })
  await expect(input.pipeInput('2', {} as Order)).rejects.toThrow(
    /^"shout" failed for the record of "orders", partition 0, offset 1: /,
  )
})
