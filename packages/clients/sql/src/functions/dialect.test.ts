/** Expressions over declared columns have the values that they have in ksqlDB. */
import { expect, it } from 'vitest'
import { askDeclared } from '../ask.test-support.ts'
import { typeText } from '../types/type.ts'
import { jsonText } from './json.ts'

const SALES = `create stream sales (
  id int key, n int, big bigint, price decimal(5, 2), rate double, note string, nothing int, at timestamp, day string,
  tags array<string>, counts map<string, int>, buyer struct<name string, home struct<city string>>, json string
) with (kafka_topic = 'sales', value_format = 'json')`

const SALE = {
  id: 1,
  n: 7,
  big: 9007199254740993n,
  price: 1.5,
  rate: 0.1,
  note: 'Ab-12 c',
  at: '2026-03-29T00:30:00Z',
  day: '2026-02-14',
  tags: ['a', 'b', 'a'],
  counts: { x: 1, y: 2 },
  buyer: { name: 'Ann', home: { city: 'Oslo' } },
  json: { items: [{ sku: 'mug', n: 2 }] },
}

const ask = (expression: string) => askDeclared(SALES, `select ${expression} as it from sales`, [['sales', SALE]])

it.each([
  ['n / 2', '3', 'INTEGER'],
  ['-n / 2', '-3', 'INTEGER'],
  ['n / 0', 'null', 'INTEGER'],
  ['n / 2.0', '3.500000', 'DECIMAL(17, 6)'],
  ['big / 2', '4503599627370496', 'BIGINT'],
  ['price * 2', '3.00', 'DECIMAL(16, 2)'],
  ['price + 0.125', '1.625', 'DECIMAL(7, 3)'],
  ['cast(1e18 as bigint) + 1', '1000000000000000001', 'BIGINT'],
  ['1 / cast(3 as decimal(20, 0))', '0.333333333333333333333', 'DECIMAL(31, 21)'],
  ['1 + 0.1234567890123456', '1.1234567890123456', 'DECIMAL(27, 16)'],
  ["cast('-Infinity' as double)", '"-Infinity"', 'DOUBLE'],
  ['generate_series(big, big + 1)', '[9007199254740993,9007199254740994]', 'ARRAY<BIGINT>'],
  ['slice(tags, 1, -1)', 'null', 'ARRAY<STRING>'],
  ["counts = map('y' := 2, 'x' := 1)", 'true', 'BOOLEAN'],
  ['array[1, 2] < array[1, 3] and not array[1] > array[2]', 'true', 'BOOLEAN'],
  ['rate + 0.2', '0.30000000000000004', 'DOUBLE'],
  ['rate / 0', '"Infinity"', 'DOUBLE'],
  ["note + '!'", '"Ab-12 c!"', 'STRING'],
  ['nothing = 1 or nothing <> 1', 'false', 'BOOLEAN'],
  ['not nothing = 1', 'true', 'BOOLEAN'],
  ['nothing is distinct from n', 'true', 'BOOLEAN'],
  ["day = '2026-02-14T00:00:00Z'", 'false', 'BOOLEAN'],
  ["rowtime < '1970-01-01T00:00:01'", 'true', 'BOOLEAN'],
  ["'5%' like '_!%' escape '!' and '5x' not like '_!%' escape '!'", 'true', 'BOOLEAN'],
  ['case when n > 5 then n else rate end', '7', 'DOUBLE'],
  ['array[tags[0], tags[1], tags[-2], tags[4]]', '[null,"a","b",null]', 'ARRAY<STRING>'],
  ["counts['y']", '2', 'INTEGER'],
  ['buyer->home->city', '"Oslo"', 'STRING'],
  ['struct(a := n, `b` := tags[1])', '{"A":7,"b":"a"}', 'STRUCT<`A` INTEGER, `b` STRING>'],
  ["map('k' := n)", '{"k":7}', 'MAP<STRING, INTEGER>'],
  ['cast(n as double)::string', '"7.0"', 'STRING'],
  ['cast(1e10 as string)', '"1.0E10"', 'STRING'],
  ['cast(at as string)', '"2026-03-29T00:30:00.000"', 'STRING'],
  ["cast(array['1', '2'] as array<int>)", '[1,2]', 'ARRAY<INTEGER>'],
  ['array[round(-2.5e0), round(2.5e0), round(-2.6e0)]', '[-2,3,-3]', 'ARRAY<BIGINT>'],
  ['round(price, 1)', '1.50', 'DECIMAL(6, 2)'],
  ['greatest(nothing, n, 3)', '7', 'INTEGER'],
  ['round(geo_distance(0, 0, 0, 90), 1)', '10007.5', 'DOUBLE'],
  ['transform(tags, t => ucase(t) + cast(n as string))', '["A7","B7","A7"]', 'ARRAY<STRING>'],
  ['filter(counts, (k, v) => v > 1)', '{"y":2}', 'MAP<STRING, INTEGER>'],
  ['reduce(array[1e0, 2e0], 0, (s, x) => s + x / 4)', '0.75', 'DOUBLE'],
  ['entries(counts, true)[2]->v', '2', 'INTEGER'],
  ["parse_date('14.02.26', 'dd.MM.yy')", '"2026-02-14"', 'DATE'],
])('%s is %s, of the type %s', async (expression, json, type) => {
  const { rows, columns, problems } = await ask(expression)
  expect([jsonText(rows[0]!['IT']), typeText(columns[0]!.type), problems]).toEqual([json, type, []])
})

it.each([
  ['array[substring(note, -4), substring(note, 2, 3), substring(note, 0, 2)]', ['12 c', 'b-1', 'Ab']],
  ["array[instr('a.b.c', '.'), instr('a.b.c', '.', -1), instr('a.b.c', '.', 1, 2), instr('a', 'x')]", [2, 4, 4, 0]],
  ["array[lpad('7', 3, '0'), rpad('abcd', 2, '-'), initcap('aNN lee')]", ['007', 'ab', 'Ann Lee']],
  ["array[split('a::b', '::')[2], split_part('a-b', '-', -1), concat_ws('/', 'a', null, 'b')]", ['b', 'b', 'a/b']],
  ["split_to_map('a=1,b=2', ',', '=')", { a: '1', b: '2' }],
  ["array[mask(note), mask_keep_right(note, 4), mask(note, '*', null, '#', null)]", ['Xx-nn-x', 'Xx-12 c', '*b-## c']],
  ["array[regexp_extract('(\\d)(\\d)', note, 2), regexp_replace(note, '(\\d+)', '<$1>')]", ['2', 'Ab-<12> c']],
  ["regexp_split_to_array(note, '[- ]')", ['Ab', '12', 'c']],
  ["regexp_extract_all('[a-z]', note)", ['b', 'c']],
  [
    "array[url_extract_host('https://a.example/x?q=b%20c'), url_extract_parameter('https://a.example/x?q=b%20c', 'q')]",
    ['a.example', 'b c'],
  ],
  [
    "array[extractjsonfield(json, '$.items[0].sku'), extractjsonfield(json, '$.items[0]'), extractjsonfield(json, '$.no')]",
    ['mug', '{"sku":"mug","n":2}', null],
  ],
  [
    'array[json_keys(json)[1], to_json_string(buyer->home), json_items(\'[1,"a"]\')[2]]',
    ['items', '{"CITY":"Oslo"}', '"a"'],
  ],
  ["array[from_bytes(to_bytes('hé', 'utf8'), 'hex'), encode('6869', 'hex', 'base64')]", ['68C3A9', 'aGk=']],
  [
    "array[array_distinct(tags), array_except(tags, array['a']), array_sort(tags, 'desc'), slice(tags, 2, 3)]",
    [['a', 'b'], ['b'], ['b', 'a', 'a'], ['b', 'a']],
  ],
  ['generate_series(5, 1, -2)', [5, 3, 1]],
  ["map_union(counts, as_map(array['y'], array[5]))", { x: 1, y: 5 }],
  ["format_timestamp(at, 'EEE, d MMM yyyy hh:mm a xxx', 'Europe/Berlin')", 'Sun, 29 Mar 2026 01:30 AM +01:00'],
  ["format_timestamp(timestampadd(hours, 1, at), 'HH:mm Z', 'Europe/Berlin')", '03:30 +0200'],
  [
    "parse_timestamp('2026-07-01 12:00:00.25', 'yyyy-MM-dd HH:mm:ss.SS', 'America/New_York')",
    '2026-07-01T16:00:00.250Z',
  ],
  ["stringtotimestamp('1970-01-01T02:00:01+02', 'yyyy-MM-dd''T''HH:mm:ssX')", 1000],
  ["convert_tz(at, 'UTC', 'Asia/Tokyo')", '2026-03-29T09:30:00.000Z'],
  ['unix_timestamp(from_unixtime(1500))', 1500],
])('%s is %j', async (expression, value) => {
  const { rows, problems } = await ask(expression)
  expect([rows, problems]).toEqual([[{ IT: value }], []])
})

it.each([
  ["parse_date('2026-02-30', 'yyyy-MM-dd')", 'does not fit the pattern'],
  ["format_timestamp(at, 'QQ')", 'contains the unsupported token QQ'],
  ['2147483647 + n', 'which is not a valid INTEGER'],
  ["lpad(note, 1000000000, 'x')", 'would have more than'],
  ['from_unixtime(rate / 0)', 'Infinity'],
  ['generate_series(1, 2000000000)', 'must reach its end'],
  ["regexp_extract('(?=a)', note)", 'is null for a row'],
])('%s is null, and is reported', async (expression, message) => {
  const { rows, problems } = await ask(expression)
  expect([rows, problems]).toEqual([[{ IT: null }], [expect.stringContaining(message)]])
})

it.each([
  ['note * 2', '`note` has the type STRING, but * needs a number'],
  ["n = '7'", 'INTEGER cannot be compared with STRING'],
  ['n->a', 'n has the type INTEGER, and only a struct has fields'],
  ['buyer->age', 'unknown field `age`. buyer has: NAME, HOME'],
  ["case when n > 1 then 1 else 'a' end", 'have different types'],
  ['n and true', 'but and needs a boolean'],
  ['transform(tags, 1)', 'invalid arguments for transform'],
  ['sum(note)', 'but sum needs a number'],
])('%s is rejected before the first record', async (expression, message) => {
  await expect(askDeclared(SALES, `select ${expression} from sales`, [])).rejects.toThrow(message)
})
