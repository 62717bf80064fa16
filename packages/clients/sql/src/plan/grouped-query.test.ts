import { expect, it } from 'vitest'
import { ask as askTopics } from '../ask.test-support.ts'
import type { Value } from '../language/syntax.ts'
import type { JsonObject } from './row.ts'

/** A record every minute, from 08:00 on. */
const ORDERS: readonly Value[] = [
  { region: 'EU', total: 0.1, customer: 'ann' },
  { region: 'US', total: 5, customer: 'bob' },
  { region: 'EU', total: 0.2, customer: 'carl' },
  { region: 'EU', total: null, customer: 'ann' },
]

async function ask(query: string): Promise<JsonObject[]> {
  return await askTopics(query, { orders: ORDERS })
}

const at = (minute: number): string => `2026-02-14T08:0${minute}:00.000Z`

it('adds up groups', async () => {
  const query = `select region, count(*), count(total) as paid, count(distinct customer) as customers, sum(total), avg(total),
      min(total), max(total), first(customer), last(customer), round(sum(total) * 100) as cents
    from orders group by region`
  expect(await ask(query)).toEqual([
    {
      region: 'EU',
      'count(*)': 4 - 1,
      paid: 2,
      customers: 2,
      'sum(total)': 0.3,
      'avg(total)': 0.15,
      'min(total)': 0.1,
      'max(total)': 0.2,
      'first(customer)': 'ann',
      'last(customer)': 'ann',
      cents: 30,
    },
    expect.objectContaining({ region: 'US', 'count(*)': 1, 'sum(total)': 5 }),
  ])
  expect(await ask('select count(*) as n from orders where total > 100')).toEqual([])
  expect(await ask('select count(*) as n from orders')).toEqual([{ n: 4 }])
})

it('chooses and sorts groups', async () => {
  expect(await ask('select lower(region) as r, count(*) as n from orders group by r order by n desc limit 1')).toEqual([
    { r: 'eu', n: 3 },
  ])
  expect(await ask('select region from orders group by 1 having count(*) < 2')).toEqual([{ region: 'US' }])
  expect(await ask('select distinct region from orders order by region desc')).toEqual([
    { region: 'US' },
    { region: 'EU' },
  ])
})

it('divides groups by time', async () => {
  expect(await ask('select region, count(*) as n from orders window tumbling (2 minutes) group by region')).toEqual([
    { window_start: at(0), region: 'EU', n: 1 },
    { window_start: at(0), region: 'US', n: 1 },
    { window_start: at(2), region: 'EU', n: 2 },
  ])
  expect(
    await ask(
      "select count(*) as n, window_end from orders where region = 'US' window hopping (2 minutes, advance by 1 minute)",
    ),
  ).toEqual([
    { window_start: at(0), n: 1, window_end: at(2) },
    { window_start: at(1), n: 1, window_end: at(3) },
  ])
  // The third order of EU makes one session of two minutes.
  expect(
    await ask('select region, count(*) as n, window_end from orders window session (2 minutes) group by region'),
  ).toEqual([
    { window_start: at(0), region: 'EU', n: 3, window_end: at(3) },
    { window_start: at(1), region: 'US', n: 1, window_end: at(1) },
  ])
  expect(
    await ask('select count(*) as n from orders window tumbling (1 minute, grace 0 seconds) emit final'),
  ).toHaveLength(3)
})

it.each([
  [
    'select region, total from orders group by region',
    '`total` is neither grouped nor aggregated. Use an aggregate such as latest_by_offset(total), or add it to "group by" (character 16)',
  ],
  [
    'select * from orders group by region',
    '`*` is not allowed in a grouped query. List the GROUP BY columns and aggregates such as count(*)',
  ],
  [
    'select region from orders where count(*) > 1',
    'aggregate count is not allowed in WHERE or inside another aggregate. To filter groups, use HAVING (character 33)',
  ],
  ['select sum(_value.region) from orders', /cannot sum the text 'EU'/],
  [
    'select total from orders order by total',
    'a stream is unbounded, so "order by" requires "group by". Or omit "emit changes" to sort the existing rows (character 35)',
  ],
  ['select count(*) from orders emit final', '"emit final" requires a window, for example: window tumbling (1 minute)'],
  ['select count(*) from orders window tumbling (1 moon)', /^expected a unit of time, but found "moon"/],
  ['select sum(total, 2) from orders', 'sum requires one argument, for example sum(total) (character 8)'],
])('explains what is wrong in: %s', async (query, message) => {
  await expect(ask(query)).rejects.toThrow(message)
})
