/** A short statement must not stop the process that it shares with others. */
import { expect, it } from 'vitest'
import { ask, askDeclared } from '../ask.test-support.ts'

const notes = [{ s: 'a'.repeat(200_000), n: 1 }]
const nested = (count: number, inner: string, wrap: (inner: string) => string): string =>
  Array.from({ length: count }).reduce<string>(wrap, inner)
const many = (count: number, text: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => text(at)).join(', ')
const each = (body: string): string => `transform(generate_series(1, 100000), x => ${body})`

it.each([
  ['a value that doubles', 'reduce(generate_series(1, 60), array[], (all, x) => array[all, all])'],
  ['a struct that doubles', 'reduce(generate_series(1, 60), null, (all, x) => struct(a := all, b := all))'],
  ['a value that gets deeper', 'reduce(generate_series(1, 100000), null, (all, x) => array[all])'],
  ['large arguments in a lambda', each('len(s)')],
  ['large results in a lambda', each('array_length(generate_series(1, 1000000))')],
  ['comparisons in a lambda', each('_value = _value')],
  ['casts in a lambda', each('cast(_value as string) is null')],
  ['a long lambda', each(`case ${'when false then 1 '.repeat(20_000)} end`)],
  ['many columns', many(5000, (at) => `generate_series(1, 1000000) as c${at}`)],
  ['many copies', many(5000, (at) => `s as c${at}`)],
  ['copies by explode', 's, explode(generate_series(1, 100000))'],
  ['LIKE', "s like '%' || lpad('b', 100000, 'a_') || '%'"],
  ['a search for a long part', "instr(lpad('', 4000000, 'a'), lpad('b', 2000000, 'a'), -1)"],
  ['many searches', "instr(s, lpad('', 200, 'a'), 1, 1000000) + instr(s, lpad('', 100000, 'a'), 1, 1000000)"],
  ['many replacements', "replace(lpad('', 6000000, 'a'), 'a', '')"],
  ['many parts', "split_part(lpad('', 6000000, 'a'), 'a', 1)"],
  ['a large pattern', "regexp_extract('(?:a?){1000}(?:a?){1000}[bc]', s)"],
  ['a pattern that looks far for each match', "regexp_extract_all('a*b|a', s)"],
  ['a huge host name', "url_extract_host('http://' || s)"],
  ['huge decimals', each("cast(lpad('', 100000, '7') as decimal) % 3")],
])('limits the work for a row: %s', async (_name, items) => {
  await expect(ask(`select ${items} from notes`, { notes })).rejects.toThrow(/work limit|levels/)
})

it('limits the copies of a match', async () => {
  const query = "select regexp_replace(s, '.+', lpad('', 20000, '$0')) from notes"
  await expect(ask(query, { notes })).rejects.toThrow('would exceed')
})

it.each([
  ['reduce in reduce', nested(40, '1', (inner) => `reduce(array[1], 0, (a, x) => ${inner})`)],
  ['a type that doubles', nested(40, 'array[1]', (inner) => `transform(${inner}, x => struct(a := x, b := x))`)],
  [
    'many large columns',
    many(500, (at) => `${nested(14, 'true', (inner) => `(${inner} between true and true)`)} as c${at}`),
  ],
])('limits the work for a plan: %s', async (_name, items) => {
  await expect(ask(`select ${items} from notes`, { notes })).rejects.toThrow('the query is too large')
})

it('limits the windows of a record, and they share its steps', async () => {
  const query = (item: string, advance: string): string =>
    `select count(*), ${item} from notes window hopping (size 1 day, advance by ${advance})`
  await expect(ask(query('1', '1 millisecond'), { notes })).rejects.toThrow('at most 10000 windows')
  const heavy = query('array_length(generate_series(1, 1000000))', '1 minute')
  await expect(ask(heavy, { notes })).rejects.toThrow('work limit')
  expect(await ask(query('1', '1 minute'), { notes })).toHaveLength(1440)
})

it('skips a row of a declared stream that exceeds the work limit', async () => {
  const { rows, problems } = await askDeclared(
    "create stream sizes (n int) with (kafka_topic = 'sizes', value_format = 'json')",
    "select explode(generate_series(1, n)) as at, lpad('', 1000, 'a') = '' as it from sizes",
    [
      ['sizes', { n: 1_000_000 }],
      ['sizes', { n: 1 }],
    ],
  )
  expect(rows).toEqual([{ AT: 1, IT: false }])
  expect(problems).toEqual([expect.stringContaining('skipped a row')])
})
