import type { ManifestPart } from '@ottla/platform/manifest'
import { expect, test } from 'vitest'
import { type KStream, StreamsBuilder, TimeWindows } from '../index.ts'
import { declarationOf } from './declaration.ts'
import { matchParts } from './matching.ts'

type Build = (orders: KStream<string, unknown>, builder: StreamsBuilder) => unknown

function partsOf(build: Build) {
  const builder = new StreamsBuilder()
  build(builder.stream('orders'), builder)
  return declarationOf(builder.build()).parts
}

/** For each store of the new version, the position of the old store that it continues, or -1. */
function continued(before: Build, after: Build): number[] {
  const recorded = partsOf(before).map((part): ManifestPart => ({ ...part, storedName: part.name, partitions: 1 }))
  const declared = partsOf(after)
  const matches = matchParts(declared, recorded)
  const stores = recorded.filter(({ type }) => type === 'store')
  return declared.filter(({ type }) => type === 'store').map((part) => stores.indexOf(matches.get(part)!))
}

const all = (): boolean => true
const countTo = (stream: KStream<string, unknown>, topic: string): void =>
  stream.groupByKey().count().toStream().to(topic)
const countOnly = (stream: KStream<string, unknown>): unknown => stream.groupByKey().count()

test.each<[string, Build, Build, number[]]>([
  ['a filter is added', (s) => countTo(s, 'a'), (s) => countTo(s.filter(all), 'a'), [0]],
  ['the store gets a name', (s) => countOnly(s), (s) => s.filter(all).groupByKey().count({ store: 'n' }), [0]],
  [
    'two aggregations swap places',
    (s) => [countTo(s, 'a'), countTo(s, 'b')],
    (s) => [countTo(s, 'b'), countTo(s, 'a')],
    [1, 0],
  ],
  [
    'an aggregation is added before its twin',
    (s) => countTo(s, 'a'),
    (s) => [countTo(s, 'b'), countTo(s, 'a')],
    [-1, 0],
  ],
  ['both the steps and the output differ', (s) => countTo(s, 'a'), (s) => countTo(s.filter(all), 'b'), [-1]],
  ['twins stay as they are', (s) => [countOnly(s), countOnly(s)], (s) => [countOnly(s), countOnly(s)], [0, 1]],
  [
    'one twin takes the shape of the other',
    (s) => [countOnly(s), countOnly(s.filter(all))],
    (s) => [countOnly(s.filter(all)), countOnly(s.filter(all).filter(all))],
    [-1, -1],
  ],
  [
    'branches are reordered, and one is replaced',
    (s) => Object.values(s.split({ large: all, small: all })).map(countOnly),
    (s) => Object.values(s.split({ medium: all, large: all })).map(countOnly),
    [-1, 0],
  ],
  [
    'another operator takes over',
    (s) => s.groupByKey().reduce((_, next) => next),
    (s) =>
      s.groupByKey().aggregate(
        () => 0,
        (_key, _value, n) => n + 1,
      ),
    [-1],
  ],
  [
    'a named store is renamed',
    (s) => s.groupByKey().count({ store: 'a' }),
    (s) => s.groupByKey().count({ store: 'b' }),
    [-1],
  ],
  [
    'a second join reads a table',
    (s, b) => s.join(b.table('customers'), all),
    (s, b) =>
      [b.table('customers')].map((table) => [s.filter(all).join(table, all), b.stream('refunds').join(table, all)]),
    [0],
  ],
  [
    'a window changes, which the comparison then reports',
    (s) =>
      s
        .groupByKey()
        .windowedBy(new TimeWindows({ sizeMs: 1000 }))
        .count(),
    (s) =>
      s
        .groupByKey()
        .windowedBy(new TimeWindows({ sizeMs: 5000 }))
        .count(),
    [0],
  ],
])('finds the state to continue if %s', (_change, before, after, expected) => {
  expect(continued(before, after)).toEqual(expected)
})

test('declares the role of each input, and the stores that depend on its partitions', () => {
  const builder = new StreamsBuilder()
  builder
    .stream('orders')
    .join(builder.table('customers', { store: 'customers' }), all)
    .join(builder.globalTable('rates', { store: 'rates' }), (key) => key, all)
    .groupBy((key) => key)
    .count({ store: 'counts' })
  builder
    .stream('prices')
    .selectKey((key) => key)
    .toTable({ store: 'prices' })
  expect(declarationOf(builder.build()).inputs).toMatchObject([
    { topic: 'orders', roles: ['stream'], stores: ['counts'], keyedStores: ['customers'] },
    { topic: 'customers', roles: ['table'], stores: ['customers'], keyedStores: ['customers'] },
    { topic: 'rates', roles: ['global'], stores: ['rates'], keyedStores: ['rates'] },
    { topic: 'prices', roles: ['table'], stores: ['prices'], keyedStores: [] },
  ])
})

test('declares which stores need the order of a key across a repartition topic', () => {
  const builder = new StreamsBuilder()
  const spread = builder.stream('orders').repartition()
  spread.groupByKey().count({ store: 'count' })
  spread.groupByKey().reduce((_, next) => next, { store: 'last' })
  spread.toTable({ store: 'table' })
  spread.groupBy((_key, value) => value).reduce((_, next) => next, { store: 'regrouped' })
  expect(declarationOf(builder.build()).inputs).toMatchObject([{ keyedStores: ['table'], orderedStores: ['last'] }])
})
