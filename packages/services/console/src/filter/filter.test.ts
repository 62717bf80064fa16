import { expect, it } from 'vitest'
import { compileColumns } from './columns.ts'
import { FilterError } from './expression.ts'
import { compileFilter } from './filter.ts'

const order = {
  partition: 3,
  offset: 1_048_577,
  timestamp: Date.parse('2026-02-14T12:00:00Z'),
  key: Buffer.from('c-48213'),
  value: Buffer.from(
    '{"id":9007199254740993,"status":"failed","total":1849.5,"coins":1.000000000000000001,"customer":{"country":"DE"},"items":[{"sku":"a b"}],"tags":["new","eu"],"city":"M\\u00fcnchen","ok":false,"note":null}',
  ),
  headers: [{ key: 'x-source', value: Buffer.from('web') }],
}

it.each([
  "status = 'failed' AND total > 1000",
  "status='failed'",
  "_value.status = 'failed'",
  'total between 1849.5 and 1849.5',
  "status <> 'paid'",
  "missing is distinct from 'paid'",
  'missing is null',
  "customer.country in ('DE', 'FR')",
  "items[1]->sku = 'a b'",
  "items[1]['sku'] like 'a%'",
  "array_contains(tags, 'eu')",
  "'failed' = status",
  "status like 'f_il%'",
  "status ilike 'FAILED'",
  "city = 'München'",
  "city like '%nchen'",
  'id = 9007199254740993',
  'coins = 1.0000000000000000010 and coins < 1.000000000000000002 and coins > 1',
  'id > 9007199254740992',
  "_key like 'c-48%'",
  "_headers['x-source'] = 'web'",
  '_partition = 3 and _offset = 1048577',
  "_time > '2026-02-14T11:59:59Z' and _time < now() + 5000 weeks",
  'ok = false and note is null',
  "not status = 'paid' and (total < 5 or total * 2 > 5)",
  '_size > 100',
  'status:"failed"',
  'status:failed',
  'status=failed',
  'total=1849.5',
  'total=1849.5 AND status=failed',
  '"status":"failed"',
  '{ "total": 1849.5, "status": "failed" }',
  'total:1849.5 customer:{country:"DE"}',
  'city:"München"',
  '"FAILED" and total > 1000',
  '"status:\\"failed\\"" and total > 1000',
  'failed',
  'FAILED',
  'münchen',
  'c-48213',
  'x-source',
  '"status\\":"',
])('a record matches %s', (filter) => {
  expect(compileFilter(filter)(order)).toBe(true)
})

it.each([
  "status = 'paid'",
  'total > 1849.5',
  "total < 'a'",
  'missing > 1',
  "missing <> 'paid'",
  'id = 9007199254740992',
  'coins = 1.000000000000000002',
  'toString is not null or constructor is not null',
  '_key is null',
  "_headers.other = 'web'",
  "customer = 'DE'",
  'something else',
  'status:"fail"',
  'total:1849',
  'total=1849',
  'total=1849.5 and status=paid',
  'status:"failed" country:"FR"',
  '"paid" and total > 1000',
  '"total > 1000"',
])('a record does not match %s', (filter) => {
  expect(compileFilter(filter)(order)).toBe(false)
})

it.each([
  ["'42'", Buffer.from('42')],
  [`'{"id": 7}'`, Buffer.from('{"id": 7}')],
  ["to_bytes('000000000000002a', 'hex')", Buffer.from('000000000000002a', 'hex')],
])('finds the key %s', (text, key) => {
  expect([key, order.key].map((one) => compileFilter(`_key = ${text}`)({ ...order, key: one }))).toEqual([true, false])
  expect(compileFilter(`_key <> ${text}`)({ ...order, key })).toBe(false)
})

it('an unspaced comparison also finds that text in a value that is not JSON', () => {
  expect(compileFilter('qty=5')({ ...order, value: Buffer.from('GET /cart?qty=5') })).toBe(true)
})

it('a value that is not JSON is a string', () => {
  const record = { ...order, value: Buffer.from('order 7 failed') }
  expect(compileFilter("_value like '%failed'")(record)).toBe(true)
  expect(compileFilter("status = 'failed'")(record)).toBe(false)
  expect(compileFilter('_value is null')({ ...order, value: null })).toBe(true)
})

it.each([
  ["status = 'failed", "Unterminated quote '"],
  ['status = "failed"', "single quotes, 'failed'"],
  ['status == "failed" && total > 5', 'A filter is an SQL condition'],
  ['status >', 'Expected an expression'],
  ['(a = 1', 'Expected ")"'],
  ['a = 1 b = 2', 'Expected "and", "or" or the end, but found "b"'],
  ['a = #', 'Unexpected character "#" (character 5)'],
  ['_key = 42', "_key = '42'"],
  ["_time > 'soon'", "'soon' is not a time"],
  ['array_length(generate_series(1, 1000000)) > 1', 'do not support generate_series'],
  [`${'('.repeat(10_000)}a > 1`, 'more than 100 levels'],
  [`${'not '.repeat(10_000)}a > 1`, 'more than 100 levels'],
])('says what is wrong with %s', (filter, message) => {
  expect(() => compileFilter(filter)).toThrow(FilterError)
  expect(() => compileFilter(filter)).toThrow(message)
})

it.each(['process.exit(1) = 1', "_value.constructor.constructor('return 1')() = 1", 'constructor(1) = 1', 'a = 1; b'])(
  'S56: a filter cannot run code: %s',
  (filter) => {
    expect(() => compileFilter(filter)).toThrow(FilterError)
  },
)

it('shows all digits in columns', () => {
  expect(compileColumns(['id', 'coins', 'coins.scale'])(order)).toEqual([
    '9007199254740993',
    '1.000000000000000001',
    null,
  ])
})

it.each(['_key->id = 1', '_key.id = 1', "_key['id'] = 1"])('refuses %s, because a key is a string', (filter) => {
  expect(() => compileFilter(filter)).toThrow('extractjsonfield')
})
