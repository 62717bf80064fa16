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
  ['nothing = 1 or nothing <> 1', 'null', 'BOOLEAN'],
  ['not nothing = 1', 'null', 'BOOLEAN'],
  ['nothing is distinct from n', 'true', 'BOOLEAN'],
  ["day = '2026-02-14T00:00:00Z'", 'true', 'BOOLEAN'],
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
  ["array[n, '2.5']", '[7.0,2.5]', 'ARRAY<DECIMAL(11, 1)>'],
  ["greatest('2026-03-01', day::date)", '"2026-03-01"', 'DATE'],
  ["map('a' := n > 1, 'b' := 'no')", '{"a":true,"b":false}', 'MAP<STRING, BOOLEAN>'],
  [
    'array[struct(a := 1), struct(b := n)]',
    '[{"A":1,"B":null},{"A":null,"B":7}]',
    'ARRAY<STRUCT<`A` INTEGER, `B` INTEGER>>',
  ],
  ["concat(to_bytes('ff', 'hex'), null, to_bytes('00', 'hex'))", '{"base64":"/wA="}', 'BYTES'],
  ["split(to_bytes('ff00fe', 'hex'), to_bytes('00', 'hex'))", '[{"base64":"/w=="},{"base64":"/g=="}]', 'ARRAY<BYTES>'],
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
  ["array[n in ('7.0'), n in ('7.5'), '1.50' in (1.50), array[n] in (array['7'])]", [true, false, true, true]],
  ["from_bytes(lpad(substring(to_bytes('c3a9ff', 'hex'), 2), 3, to_bytes('80', 'hex')), 'hex')", '80A9FF'],
  ["array[encode('né', 'ascii', 'utf8'), encode('X''6ee9''', 'hex', 'ascii')]", ['n?', 'n\uFFFD']],
  [
    "to_json_string(struct(b := to_bytes('ff', 'hex'), t := at::time, at := at))",
    '{"B":"/w==","T":"00:30:00","AT":"2026-03-29T00:30:00.000"}',
  ],
  ["array[at::time::string, '01:02:03.5'::time::string]", ['00:30', '01:02:03.500']],
  ['array_join(array[2e0, rate], null)', '2.00.1'],
  ['reduce(cast(null as array<int>), n, (s, x) => s + x)', 7],
  ['array[round(geo_distance(0, 0, 0, 90, null)), geo_distance(nothing, 0, 0, 90)]', [10_008, null]],
  ['array[log(0, 8), round(cot(pi() / 4))]', [Number.NaN, 1]],
  ["array_distinct(array[counts, map('y' := 2, 'x' := 1)])", [{ x: 1, y: 2 }]],
  ['json_records(to_json_string(buyer))', { NAME: 'Ann', HOME: '{"CITY":"Oslo"}' }],
  [
    `array[json_concat('{"a":1,"b":1}', '{"b":2}'), json_concat('[[1]]', 'null'), json_concat('1', null)]`,
    ['{"a":1,"b":2}', '[[1],null]', null],
  ],
  ["array[url_extract_path('https://a.example?q=/'), url_extract_path('https://a.example/')]", ['', '/']],
  ["array[elt(field('b', null, 'b'), 'x', 'y'), elt(0, 'x'), chr('\\u00e9')]", ['y', null, 'é']],
  ["split('', '')", ['']],
  ["md5('abc')", '900150983cd24fb0d6963f7d28e17f72'],
])('%s is %j', async (expression, value) => {
  const { rows, problems } = await ask(expression)
  expect([rows, problems]).toEqual([[{ IT: value }], []])
})

it.each([
  ["parse_date('2026-02-30', 'yyyy-MM-dd')", 'does not match the pattern'],
  ["format_timestamp(at, 'Q' + 'Q')", 'contains the unsupported token QQ'],
  ['2147483647 + n', 'which is not a valid INTEGER'],
  ["lpad(note, 1000000000, 'x')", 'would exceed'],
  ['from_unixtime(rate / 0)', 'Infinity'],
  ['generate_series(1, 2000000000)', 'must reach its end'],
  ["regexp_extract('(?=a)', note)", 'is null for a row'],
])('%s is null, and is reported', async (expression, message) => {
  const { rows, problems } = await ask(expression)
  expect([rows, problems]).toEqual([[{ IT: null }], [expect.stringContaining(message)]])
})

it.each([
  ['note * 2', '`note` has type STRING, but * requires a number'],
  ["n = '7'", 'INTEGER cannot be compared with STRING'],
  ['n->a', 'n has type INTEGER, and only a struct has fields'],
  ['buyer->age', 'unknown field `age`. buyer has: NAME, HOME'],
  ["case when n > 1 then 1 else 'a' end", 'have different types'],
  ['n and true', 'but and requires a boolean'],
  ['transform(tags, 1)', 'invalid arguments for transform'],
  ['sum(note)', 'but sum requires a number'],
  ["format_timestamp(at, 'zzz')", 'unsupported token zzz'],
  ["array[n, 'seven']", 'no common type: INTEGER, STRING'],
  ['n in (note)', 'INTEGER cannot be compared with STRING'],
  ["concat(note, to_bytes('ff', 'hex'))", 'concat requires bytes'],
  ['stddev_samp(n)', 'Use stddev_sample'],
  ['sum_list(tags)', 'an array of numbers'],
  ['correlation(n, note)', 'correlation requires a number'],
])('%s is rejected before the first record', async (expression, message) => {
  await expect(askDeclared(SALES, `select ${expression} from sales`, [])).rejects.toThrow(message)
})

it.each([
  ["ifnull(parse_date(note, 'yyyy')::string, 'unknown')", 'unknown'],
  ['array[n, big::int]', [7, null]],
  ["transform(array['1970', note], x => stringtodate(x, 'yyyy'))", [0, null]],
])('only the failed part of %s is null', async (expression, value) => {
  const { rows, problems } = await ask(expression)
  expect([rows, problems]).toEqual([[{ IT: value }], [expect.stringContaining('is null for a row')]])
})

it('cube_explode emits each combination once, within the work limit', async () => {
  const { rows } = await ask('cube_explode(array[1, nothing, n])')
  expect(jsonText(rows.map((row) => row['IT']))).toBe('[[null,null,null],[null,null,7],[1,null,null],[1,null,7]]')
  expect((await ask('cube_explode(generate_series(1, 40))')).problems).toEqual([
    expect.stringContaining('exceeded the work limit'),
  ])
})

it('topk ranks rows with additional columns', async () => {
  const sales = [2, null, 9, 4].map((n, id) => ['sales', { ...SALE, id, n }] as const)
  const { rows } = await askDeclared(SALES, 'select topk(n, id, 2) as it from sales group by (note, day)', sales)
  expect(rows).toEqual([
    {
      IT: [
        { sort_col: 9, col0: 2 },
        { sort_col: 4, col0: 3 },
      ],
    },
  ])
})

it('attr, sum_list and correlation follow the updates of a table', async () => {
  const table =
    "create table t (id int primary key, x bigint, y int, unit string) with (kafka_topic = 't', format = 'json')"
  const updates = [
    [1, 5, 'g'],
    [2, 3, 'kg'],
    [3, 2, 'kg'],
    [4, null, 'kg'],
    [1, 1, 'kg'],
  ] as const
  const { rows, changes } = await askDeclared(
    table,
    'select attr(unit) as unit, sum_list(array[y, 10]) as total, correlation(x, y) as r from t',
    updates.map(([id, y, unit]) => ['t', { id, x: 1e9 + id, y, unit }]),
  )
  expect(changes[1]).toEqual({ UNIT: null, TOTAL: 28, R: -1 })
  expect(rows).toEqual([{ UNIT: 'kg', TOTAL: 46, R: expect.closeTo(0.5, 6) as number }])
})
