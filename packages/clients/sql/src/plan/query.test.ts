import { expect, it } from 'vitest'
import { ask as askTopics } from '../ask.test-support.ts'
import type { Value } from '../language/syntax.ts'
import type { JsonObject } from './row.ts'

const ORDERS: readonly Value[] = [
  { region: 'EU', total: 12.5, note: null, customer: { name: 'Ann', vip: true }, items: [{ product: 'mug' }] },
  { region: 'US', total: 200, customer: { name: 'Bob', vip: false }, items: [] },
  { region: 'EU', total: 99, customer: { name: 'Carl_1', vip: true }, items: [{ product: 'pot' }, { product: 'mug' }] },
]

async function ask(query: string, values: readonly Value[] = ORDERS): Promise<JsonObject[]> {
  return await askTopics(query, { orders: values, lines: values })
}

/** Computes one expression. */
async function value(expression: string): Promise<Value> {
  return (await ask(`select ${expression} as it from orders`, [ORDERS[0]!]))[0]!['it']!
}

it.each<[string, Value]>([
  ['1 + 2 * 3 - -4', 11],
  ['(1 + 2) * 3', 9],
  ['total / 0', null],
  ['round(1.005, 2) = 1.01', true],
  ['round(-2.5) = -2', true],
  ["9007199254740993 || ''", '9007199254740993'],
  ['9007199254740991 + 2 - 9007199254740000', 993],
  ['9007199254740993 * 2 % 10', 6],
  ["'9007199254740993'::bigint || ''", '9007199254740993'],
  ['9007199254740993 = 9007199254740992', false],
  ['round(1798070400123456789 / 1000000)', 1798070400123],
  ['total / 5', 2.5],
  ["'it''s ' || region || total", "it's EU12.5"],
  ["upper(trim(' a ')) = 'A' and not 1 > 2", true],
  ["region in ('US', 'EU')", true],
  ["region not in ('US', null)", null],
  ['total between 12 and 13', true],
  ["region like 'E_' and region not like '%S'", true],
  ["region ilike 'e%'", true],
  ['note is null', true],
  ['null = null', null],
  ['null or true', true],
  ["case when total > 100 then 'large' else 'small' end", 'small'],
  ["case region when 'EU' then 1 end", 1],
  ["coalesce(note, 'none')", 'none'],
  ["cast('12' as number) + '1'::int", 13],
  ["try_cast('many' as number)", null],
  ['customer.name', 'Ann'],
  ['items[1].product', 'mug'],
  ['items[7].product', null],
  ['length(items)', 1],
  ['CUSTOMER.Vip', true],
  ['orders.total', 12.5],
  ["substring('kafka', 2, 3)", 'afk'],
  ["split_part('a-b-c', '-', 2)", 'b'],
  ['greatest(1, 3, 2)', 3],
  ['_time', '2026-02-14T08:00:00.000Z'],
  ['now() - 1 hour', '2026-02-14T07:10:00.000Z'],
  ["_time > now() - interval '5 minutes'", false],
  ["_time >= '2026-02-14'", true],
  ["date_trunc('hour', now())", '2026-02-14T08:00:00.000Z'],
  ["date_trunc('week', now())", '2026-02-09T00:00:00.000Z'],
  ['extract(minute from now())', 10],
  ["date_diff('minute', _time, now())", 10],
  ['_key || _partition || _offset', '000'],
  ['_value.region', 'EU'],
])('%s is %j', async (expression, expected) => {
  expect(await value(expression)).toEqual(expected)
})

it('filters records, and chooses columns', async () => {
  expect(await ask("select _key, total * 2 as double, customer.name from orders o where o.region = 'EU';")).toEqual([
    { _key: '0', double: 25, name: 'Ann' },
    { _key: '2', double: 198, name: 'Carl_1' },
  ])
  expect(await ask('SELECT *, _key FROM orders WHERE total > 100')).toEqual([
    { ...(ORDERS[1] as JsonObject), _key: '1' },
  ])
})

it('reads values that are not JSON, and records without a value', async () => {
  expect(await ask("select * from lines where _value like '%failed%'", ['it failed', 'fine', null])).toEqual([
    { _value: 'it failed' },
  ])
  expect(await ask('select _key from lines where _value is null', ['fine', null])).toEqual([{ _key: '1' }])
})

it('shows the newest record of each key', async () => {
  const topics = { sales: [{ sum: 1 }, { sum: 5 }, { sum: 3 }] }
  expect(await askTopics('select _key, sum from table sales where sum > 1 order by sum limit 1', topics)).toEqual([
    { _key: '2', sum: 3 },
  ])
  expect(await askTopics('select count(*) as n from table sales where sum > 1', topics)).toEqual([{ n: 2 }])
})

it.each([
  [
    'select totl from orders',
    'unknown column `totl`. orders has: region, total, note, customer, items. If only some records have it, write _value.totl (character 8)',
  ],
  [
    'select customer.nme from orders',
    'unknown field `nme`. customer has: name, vip. If only some records have it, write _value.customer.nme (character 8)',
  ],
  [
    'select * from orders where region = "EU"',
    'unknown column "EU". If it is a string, write it in single quotes: \'EU\' (character 37)',
  ],
  [
    'selct * from orders',
    'expected "select", "create", "insert", "show", "describe", "explain", "drop", "pause", "resume" or "terminate", but found "selct". Example: select region, total from orders where total > 100 (character 1)',
  ],
  [
    'select * orders',
    'expected "from", but found "orders". Example: select region, total from orders where total > 100 (character 10)',
  ],
  [
    'select total,\n  from orders',
    'expected an expression, but found "from". Example: select total * 2 from orders (line 2, character 3)',
  ],
  ["select * from orders where region = 'EU", "unterminated quote ' (character 37)"],
  ['select total, total from orders', 'duplicate column name total. Add an alias: total as other (character 15)'],
  [
    'select uper(region) from orders',
    /^function uper does not exist\. Similar functions: upper\. List functions with SHOW FUNCTIONS/,
  ],
  ['select round() from orders', 'invalid arguments for round. Expected round(number, [number]) (character 8)'],
  ['select * from orders limit 0', 'LIMIT must be a positive integer (character 28)'],
  ['select * from orders where total > 1 where total < 2', 'duplicate "where" clause (character 38)'],
  [
    'select region * 2 from orders',
    '`region` has type STRING, but * requires a number. For example, use cast(region as number)',
  ],
  ['select _value.region * 2 from orders', "`_value.region` is the text 'EU', but * requires a number"],
  ["select * from orders where total = '12'", 'DECIMAL cannot be compared with STRING'],
])('explains what is wrong in: %s', async (query, message) => {
  await expect(ask(query)).rejects.toThrow(message)
})
