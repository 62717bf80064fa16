/** Unusual arguments give the right value or an error, never a plausible wrong value. */
import { expect, it } from 'vitest'
import { askDeclared } from '../ask.test-support.ts'
import { jsonText } from './json.ts'

const ask = (expression: string, rest = '') =>
  askDeclared(
    "create stream s (x int, text string, items array<int>) with (kafka_topic = 's', value_format = 'json')",
    `select ${expression} as result from s ${rest}`,
    [1, 2].map((x) => ['s', { x, text: '[1]' }] as const),
  )

it.each([
  ['generate_series(1, 2, 0.5)', '[1.0,1.5,2.0]'],
  ['generate_series(0.0, 0.3, 0.1)', '[0.0,0.1,0.2,0.3]'],
  ['generate_series(2147483647, 2147483648)', '[2147483647,2147483648]'],
  ['reduce(items, 0.5, (state, item) => item)', '0.5'],
  ["instr('abc', 'z', 3, 0)", '0'],
  ["instr('abc', 'z', -1, -1)", '0'],
  ['round(correlation(x * 1e100, x * 1e100), 9)', '1'],
  ['round(correlation(x * 1e-100, x * -1e-100), 9)', '-1'],
])('%s is %s', async (expression, expected) => {
  expect(jsonText((await ask(expression)).rows[0]!['RESULT'])).toBe(expected)
})

it.each(['YQ==YQ==', 'YWJjZ'])('reports the malformed base64 %s instead of truncating it', async (text) => {
  const { rows, problems } = await ask(`to_bytes('${text}', 'base64')`)
  expect([rows[0], problems[0]]).toEqual([{ RESULT: null }, expect.stringContaining('is not valid base64')])
})

it.each([
  ['struct(a := 1, A := 2)', 'duplicate struct field A'],
  ['cast(text as array<int>)', 'STRING cannot be cast to ARRAY<INTEGER>'],
  ['cast(text as bytes)', 'to_bytes'],
  ['cast(items as int)', 'ARRAY<INTEGER> cannot be cast to INTEGER'],
  ['dateadd(months, 1, now())', 'unknown time unit months'],
  ["date_diff('year', now(), now())", "unknown unit 'year'"],
  ["date_trunc('quarter', now())", "unknown unit 'quarter'"],
  ["date_part('doy', now())", "'doy'"],
  ["from_bytes(null, 'utf-16')", 'unknown encoding'],
  ["to_bytes(text, 'utf-16')", 'unknown encoding'],
  ['rowkey_1', 'always called ROWKEY'],
])('refuses %s before reading a record', async (expression, message) => {
  await expect(ask(expression)).rejects.toThrow(message)
})

it('accepts a window bound that is qualified by its source', async () => {
  const { rows } = await ask('s.WindowEnd', 'window tumbling (size 1 hour) group by text')
  expect(rows).toEqual([{ RESULT: 3_600_000 }])
})

it('selects the key of a full join although one source has a ROWKEY column', async () => {
  const { columns } = await askDeclared(
    `create table a (rowkey int primary key, x int) with (kafka_topic = 'a', value_format = 'json');
    create table b (id int primary key, y int) with (kafka_topic = 'b', value_format = 'json')`,
    'select rowkey as k, a.rowkey from a full join b on a.rowkey = b.id',
    [],
  )
  expect(columns.map(({ role }) => role)).toEqual(['key', 'value'])
})
