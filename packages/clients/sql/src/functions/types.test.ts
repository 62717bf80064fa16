import { Decimal } from '@ottla/base'
import { expect, it } from 'vitest'
import { ask } from '../ask.test-support.ts'
import { jsonText } from './json.ts'
import { Time } from './time.ts'

/** Its time is 2026-02-14T08:00:00Z. */
const sale = {
  at: '2026-02-14T10:00:00+02:00',
  paid: new Time('timestamp', 1_717_200_000_000_001_000n),
  sold: new Time('date', -86_400_000_000_000n),
  price: Decimal.of('9.00'),
  id: 9007199254740993n,
  raw: Buffer.from([0, 0, 0, 200]),
  took: new Time('time', -100n * 3_600_000_000_000n),
  odd: Number.NaN,
}
const valueOf = async (expression: string): Promise<string> =>
  jsonText((await ask(`select ${expression} as it from sales`, { sales: [sale] }))[0]!['it'])

it.each([
  "_time >= '2026-02-14T08:00:00Z'",
  "_time between '2026-02-14 07:00:00' and '2026-02-14 09:00'",
  "_time > '2026-02-14T09:00:00+02:00'",
  "_time in ('2026-02-14 08:00:00')",
  "at = _time and at < '2026-02-14 09:00:00'",
  "_time::date = date '2026-02-14' and _time::time < '09:00'",
  "paid > '2024-06-01' and paid > 1717200000000",
  "_time like '2026-02%'",
  'price = 9 and price < 17.13 and id > 9007199254740992',
  '0.1 + 0.2 = 0.3',
  'odd > id',
  "raw <> to_bytes('abcd', 'utf8')",
])('%s', async (condition) => {
  expect(await valueOf(condition)).toBe('true')
})

it.each([
  ['paid', '"2024-06-01T00:00:00.000001Z"'],
  ['paid + 1 hour', '"2024-06-01T01:00:00.000001Z"'],
  ["date_trunc('month', sold)", '"1969-12-01"'],
  ['extract(year from paid)', '2024'],
  ["try_cast('2026-02-30' as date)", 'null'],
  ['price * 1.19', '10.7100'],
  ['price / 8', '1.125'],
  ["'0.000000000000000001'::decimal / 4", '2.5e-19'],
  ['took', '"-100:00:00.000"'],
  ['cast(1717200000000001001::decimal / 1000000 as timestamp)', '"2024-06-01T00:00:00.000001001Z"'],
  ['id / 1', '9007199254740993'],
  ['greatest(price, 10.5)', '10.5'],
  ["cast('1.005' as decimal(10, 2))", '1.01'],
  ["'0.12345678901234567890123'::number", '0.12345678901234567890123'],
  ['round(-price / 2)', '-4'],
  ['raw', '{"base64":"AAAAyA=="}'],
  ['int_from_bytes(raw)', '200'],
  ['odd', '"NaN"'],
])('%s is %s', async (expression, json) => {
  expect(await valueOf(expression)).toBe(json)
})

it.each([
  ["_time > 'yesterday'", 'Use a timestamp such as'],
  ['sold > 19875', 'the date 1969-12-31 cannot be compared with the number 19875'],
  ['cast(id as decimal(10, 2))', 'is out of range for decimal(10, 2)'],
  ["timestamp 'noon'", "'noon' is not a valid time"],
])('%s is an error', async (expression, message) => {
  await expect(valueOf(expression)).rejects.toThrow(message)
})
