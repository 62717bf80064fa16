import { json, string, topic } from '@ottla/client'
import { expect, expectTypeOf, it } from 'vitest'
import { type KStream, type KTable, SessionWindows, StreamsBuilder } from '../index.ts'
import { TopologyTestDriver } from '../testing.ts'

interface Order {
  readonly region: string
}

const orders = topic('orders', { key: string(), value: json<Order>() })

it('never passes a tombstone to a function whose type excludes it', async () => {
  const builder = new StreamsBuilder()
  const stream = builder.stream(orders)
  const seen: unknown[] = []
  const regionOf = (_id: string, { region }: Order): string => region
  stream
    .groupBy(regionOf)
    .count()
    .toStream()
    .forEach((region, count) => seen.push(`${region}: ${count}`))
  stream.skipTombstones().forEach((_id, { region }) => seen.push(region))
  stream.join(builder.globalTable('regions'), regionOf, () => 1)
  const input = new TopologyTestDriver(builder.build()).createInputTopic(orders)
  await input.pipeInput('a', null)
  await input.pipeInput('a', { region: 'EU' })
  expect(seen).toEqual(['EU', 'EU: 1'])
})

it('keeps the generated names of stores when tombstones are skipped', () => {
  const storesOf = (skips: boolean): string[] => {
    const builder = new StreamsBuilder()
    const stream = builder.stream(orders)
    if (skips) stream.skipTombstones().groupByKey().count()
    else stream.groupByKey().count()
    return [...builder.build().stores.keys()]
  }
  expect(storesOf(true)).toEqual(storesOf(false))
})

it('has null in the type of each stream that can contain tombstones', () => {
  const builder = new StreamsBuilder()
  const stream = builder.stream(orders)
  const counts = stream.groupByKey().count()
  expectTypeOf(stream).toEqualTypeOf<KStream<string, Order | null>>()
  expectTypeOf(stream.filter((_id, order) => order !== null)).toEqualTypeOf<KStream<string, Order>>()
  expectTypeOf(stream.toTable().toStream()).toEqualTypeOf<KStream<string, Order | null>>()
  expectTypeOf(counts).toExtend<KTable<string, number>>()
  expectTypeOf(counts.toStream()).toEqualTypeOf<KStream<string, number>>()
  expectTypeOf(counts.filter(() => true).toStream()).toEqualTypeOf<KStream<string, number | null>>()
  const sessions = stream.groupByKey().windowedBy(new SessionWindows({ gapMs: 1 }))
  expectTypeOf(sessions.count().toStream(() => 'all')).toEqualTypeOf<KStream<string, number | null>>()
})
