/** A persistent query, its own `select` and a plain model must agree, whether or not the source is declared. */
import { SimRandom } from '@ottla/io-sim'
import { expect } from 'vitest'
import type { JsonObject } from '../plan/row.ts'
import { startScript } from '../script.test-support.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const START_MS = Date.UTC(2018, 0, 1)
const PARTITIONS = 2
const RECORD_COUNT = 160
/** Columns are inferred from the last 50 records of each partition, so these are older than the sample. */
const UNSAMPLED_COUNT = RECORD_COUNT - 50 * PARTITIONS

const DECLARATION = `create stream orders (id int, region string, vip boolean, total int, buyer struct<age int>)
  with (kafka_topic = 'orders', format = 'json')`

const MALFORMED_VALUES = [
  Buffer.from('{"id":1,"region":"EU","total":'),
  Buffer.from('{"id":1,"region":"K\xf6ln","total":1}', 'latin1'),
  Buffer.from('{"id":1,"region":"EU","total":NaN}'),
  Buffer.from('[1, 2]'),
  Buffer.from('{"id":1,"region":"EU","total":"n/a"}'),
]

interface Order {
  readonly id: number
  readonly region: string | null
  readonly vip: boolean | null
  readonly total: number | null
  readonly buyer: { readonly age: number | null } | null
  readonly time: number
}

type Tuple = readonly unknown[]

interface Property {
  readonly kind: 'stream' | 'table'
  /** Every query reads `total`, so that a mistyped one concerns it. */
  readonly select: string
  readonly columns: string
  readonly model: (orders: readonly Order[]) => Tuple[]
}

function generateOrders(random: SimRandom): Order[] {
  const orNull = <T>(value: T): T | null => (random.below(5) === 0 ? null : value)
  return Array.from({ length: RECORD_COUNT }, (_, id) => ({
    id,
    region: orNull(random.pick(['EU', 'US', 'null', ''])),
    vip: orNull(random.below(2) === 0),
    total: orNull(random.below(10)),
    buyer: orNull({ age: orNull(random.below(80)) }),
    // Whole hours in random order put many records on a boundary, and days behind their partition.
    time: START_MS + random.below(6 * 24) * HOUR_MS,
  }))
}

/** The count and the sum of each group. An order belongs to all the groups that `groupsOf` returns. */
function aggregate(orders: readonly Order[], groupsOf: (order: Order) => Tuple[]): Tuple[] {
  const members = orders.flatMap((order) => groupsOf(order).map((group) => ({ group, total: order.total })))
  return Array.from(Map.groupBy(members, ({ group }) => JSON.stringify(group)).values(), (all) => {
    const totals = all.flatMap(({ total }) => total ?? [])
    return [...all[0]!.group, all.length, totals.length === 0 ? null : totals.reduce((sum, total) => sum + total)]
  })
}

function sessionStart(order: Order, orders: readonly Order[], gapMs: number): number {
  const earlier = orders.find(
    ({ region, vip, time }) =>
      region === order.region && vip === order.vip && time < order.time && order.time - time <= gapMs,
  )
  return earlier === undefined ? order.time : sessionStart(earlier, orders, gapMs)
}

/** A declared key with a single column cannot store its null group. */
const BY_REGION: Property = {
  kind: 'table',
  select: 'select region, count(*) as n, sum(total) as v from orders group by region',
  columns: 'region, n, v',
  model: (orders) => aggregate(orders, ({ region }) => [[region]]),
}

function generateProperties(random: SimRandom): Property[] {
  const limit = random.below(10)
  const days = 1 + random.below(2)
  const sizeMs = days * DAY_MS
  const gapHours = 2 + random.below(8)
  const windowed = (window: string, startsOf: (order: Order, orders: readonly Order[]) => number[]): Property => ({
    kind: 'table',
    select: `select region, vip, windowstart as w, count(*) as n, sum(total) as v from orders window ${window} group by region, vip`,
    columns: 'region, vip, w, n, v',
    model: (orders) => aggregate(orders, (order) => startsOf(order, orders).map((w) => [order.region, order.vip, w])),
  })
  const startOf = ({ time }: Order): number => time - (time % sizeMs)
  return [
    {
      kind: 'stream',
      select: `select id, total * 2 as v, buyer->age as age from orders where not (total = ${limit}) or region not in ('EU', 'US')`,
      columns: 'id, v, age',
      model: (orders) =>
        orders
          .filter(({ total, region }) => (total !== null && total !== limit) || region === 'null' || region === '')
          .map(({ id, total, buyer }) => [id, total === null ? null : total * 2, buyer?.age ?? null]),
    },
    {
      kind: 'table',
      select: `select region, total > ${limit} as large, count(*) as n, sum(total) as v from orders group by region, total > ${limit} having count(*) <> 2`,
      columns: 'region, large, n, v',
      model: (orders) =>
        aggregate(orders, ({ region, total }) => [[region, total === null ? null : total > limit]]).filter(
          ([, , count]) => count !== 2,
        ),
    },
    windowed(`tumbling (size ${days} days)`, (order) => [startOf(order)]),
    windowed(`hopping (size ${2 * days} days, advance by ${days} days)`, (order) => [
      startOf(order) - sizeMs,
      startOf(order),
    ]),
    windowed(`session (${gapHours} hours)`, (order, orders) => [sessionStart(order, orders, gapHours * HOUR_MS)]),
  ]
}

/** A field that is null is sometimes omitted. */
function encode({ time: _time, ...fields }: Order, random: SimRandom): Buffer {
  return Buffer.from(
    JSON.stringify(fields, (_, value: unknown) => (value === null && random.below(2) ? undefined : value)),
  )
}

const sorted = (tuples: readonly Tuple[]): string[] => tuples.map((tuple) => JSON.stringify(tuple)).sort()

const tuplesOf = (rows: readonly JsonObject[]): string[] => sorted(rows.map((row) => Object.values(row)))

export interface Scenario {
  readonly seed: number
  readonly isDeclared: boolean
  /** What the queries do with malformed records, if there are any. */
  readonly badRecords: 'none' | 'skip' | 'fail'
}

export async function checkEquivalence({ seed, isDeclared, badRecords }: Scenario): Promise<void> {
  const random = new SimRandom(seed)
  const { kafka, script } = await startScript({ orders: PARTITIONS })
  const orders = generateOrders(random)
  const records = orders.map((order) => ({ value: encode(order, random), timestamp: order.time }))
  const badValues = { none: [], skip: MALFORMED_VALUES, fail: [MALFORMED_VALUES[seed % MALFORMED_VALUES.length]!] }
  let badIndex = 0
  for (const value of badValues[badRecords]) {
    badIndex = random.below(UNSAMPLED_COUNT)
    records.splice(badIndex, 0, { value, timestamp: START_MS })
  }
  await kafka.producer().sendBatch(
    'orders',
    records.map((record, index) => ({ ...record, partition: index % PARTITIONS })),
  )
  if (isDeclared) await script.run(DECLARATION)
  if (badRecords === 'skip') await script.run("set 'ottla.on.bad.record' = 'skip'")
  const properties = [...generateProperties(random), ...(isDeclared ? [] : [BY_REGION])]
  const create = ({ kind, select }: Property, name: string): string => `create ${kind} ${name} as ${select}`

  if (badRecords === 'fail') {
    const position = `orders, partition ${badIndex % PARTITIONS}, offset ${Math.floor(badIndex / PARTITIONS)}:`
    const error = new RegExp(`${position}.*'ottla.on.bad.record' = 'skip'`)
    for (const { select } of properties) await expect(script.run(select), select).rejects.toThrow(error)
    return await expect(script.run(create(random.pick(properties), 'result'))).rejects.toThrow(error)
  }
  await script.run(properties.map((property, index) => create(property, `result${index}`)).join(';'))
  for (const [index, { select, columns, model }] of properties.entries()) {
    const expected = sorted(model(orders))
    expect(tuplesOf(await script.run(select)), select).toEqual(expected)
    expect(tuplesOf(await script.run(`select ${columns} from result${index}`)), `stored: ${select}`).toEqual(expected)
  }
  expect(script.problems).toHaveLength(2 * properties.length * badValues[badRecords].length)
  if (isDeclared && badRecords === 'none') {
    await expect(script.run(create(BY_REGION, 'regions'))).rejects.toThrow('its key REGION is null')
  }
}

export function scenariosOf(seeds: readonly number[]): Scenario[] {
  return seeds.flatMap((seed) =>
    [true, false].flatMap((isDeclared) =>
      (['none', 'skip', 'fail'] as const).map((badRecords) => ({ seed, isDeclared, badRecords })),
    ),
  )
}
