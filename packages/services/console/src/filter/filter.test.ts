import { expect, it } from 'vitest'
import { columnsOf } from './columns.ts'
import { FilterError, filterOf } from './filter.ts'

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
  'status == "failed" && total > 1000',
  'status = "failed"',
  'status="failed"',
  'value.status == "failed"',
  'total >= 1849.5 and total <= 1849.5',
  'status != "paid"',
  'missing != "paid"',
  'customer.country == "DE"',
  'items[0].sku == "a b"',
  'items[0]["sku"] startsWith "a"',
  'tags contains "eu"',
  '"failed" == status',
  '"failed or lost" contains status',
  '"failed or lost" startsWith status',
  '"lost or failed" endsWith status',
  'city == "München"',
  'city contains "nchen"',
  'id == 9007199254740993',
  'coins == 1.0000000000000000010 && coins < 1.000000000000000002 && coins > 1',
  'id > 9007199254740992',
  'key startsWith "c-48"',
  'headers["x-source"] == "web"',
  'headers.x-source == "web"',
  'partition == 3 && offset == 1048577',
  'timestamp > "2026-02-14T11:59:59Z"',
  '!(status == "paid") && !missing',
  'ok == false && note == null',
  'not status == "paid" and (total < 5 or total > 5)',
  'size > 100',
  'status == failed',
  'customer.country == DE && key startsWith c-48',
  'status == value.status',
  'status:"failed"',
  'status:failed',
  '"status":"failed"',
  '{ "total": 1849.5, "status": "failed" }',
  'total:1849.5 customer:{country:"DE"}',
  'city:"München"',
  '"FAILED" && total > 1000',
  '"status:\\"failed\\"" && total > 1000',
  'failed',
  'FAILED',
  'münchen',
  'c-48213',
  'x-source',
  '"status\\":"',
])('a record fits %s', (filter) => {
  expect(filterOf(filter)(order)).toBe(true)
})

it.each([
  'status == "paid"',
  'total > 1849.5',
  'total < "a"',
  'missing > 1',
  'missing == null',
  'id == 9007199254740992',
  'coins == 1.000000000000000002',
  'toString == "x" || constructor',
  'key == null',
  'headers.other == "web"',
  'customer == "DE"',
  'something else',
  'status != failed',
  'status == paid',
  'status:"fail"',
  'total:1849',
  'status:"failed" country:"FR"',
  '"paid" && total > 1000',
  '"total > 1000"',
])('a record does not fit %s', (filter) => {
  expect(filterOf(filter)(order)).toBe(false)
})

it('finds keys that look like numbers', () => {
  expect(filterOf('key == 42')({ ...order, key: Buffer.from('42') })).toBe(true)
  expect(filterOf('key == "42"')({ ...order, key: Buffer.from('42') })).toBe(true)
})

it.each([
  ['{"id": 7}', Buffer.from('{"id": 7}')],
  ['1.0', Buffer.from('1.0')],
  ['0x000000000000002a', Buffer.from('000000000000002a', 'hex')],
])('finds the key %s', (text, key) => {
  expect([key, order.key].map((one) => filterOf(`key == '${text}'`)({ ...order, key: one }))).toEqual([true, false])
  expect(filterOf(`key != '${text}'`)({ ...order, key })).toBe(false)
})

it('a value that is not JSON is a string', () => {
  const record = { ...order, value: Buffer.from('order 7 failed') }
  expect(filterOf('value endsWith "failed"')(record)).toBe(true)
  expect(filterOf('status == "failed"')(record)).toBe(false)
  expect(filterOf('value == null')({ ...order, value: null })).toBe(true)
})

it.each([
  ['status == "failed', 'no closing "'],
  ['status == failed"', 'no closing "'],
  ['status ==', 'ends too early'],
  ['(a == 1', ') is missing'],
  ['a == 1 b == 2', 'Expected && or || before b at character 8'],
  ['a > > 2', 'Expected a field'],
  ['status:"failed" && total > 5', 'Compare a field like this'],
  ['a == #', 'unexpected #'],
  ['timestamp > "soon"', 'soon is not a time'],
  [`${'('.repeat(10_000)}a > 1`, 'more than 100 brackets'],
  [`${'!'.repeat(10_000)}a`, 'more than 100 brackets'],
])('says what is wrong with %s', (filter, message) => {
  expect(() => filterOf(filter)).toThrow(FilterError)
  expect(() => filterOf(filter)).toThrow(message)
})

it.each(['process.exit(1) == 1', 'value.constructor.constructor("return 1")() == 1', 'a = 1; b'])(
  'S56: a filter cannot run code: %s',
  (filter) => {
    expect(() => filterOf(filter)).toThrow(FilterError)
  },
)

it('shows all digits in columns', () => {
  expect(columnsOf(['id', 'coins', 'coins.scale'])(order)).toEqual(['9007199254740993', '1.000000000000000001', null])
})
