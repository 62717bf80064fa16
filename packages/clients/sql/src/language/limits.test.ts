import { expect, it } from 'vitest'
import { ask } from '../ask.test-support.ts'
import { SqlError } from '../errors.ts'
import { parse } from './statements.ts'

const notes = [{ s: 'a'.repeat(200) }]

it('matches LIKE without backtracking', async () => {
  const query = `select s like '%a%a%a%a%a%a%a%a%b' as no, s ilike '%A%a_a%' as yes, s like '_' as short from notes`
  expect(await ask(query, { notes })).toEqual([{ no: false, yes: true, short: false }])
})

it.each([
  `${'('.repeat(20_000)}1${')'.repeat(20_000)}`,
  `${'not '.repeat(20_000)}true`,
  `${'- '.repeat(20_000)}s`,
  `1${' + 1'.repeat(20_000)}`,
  `${'('.repeat(40)}1${' between 0 and 2)'.repeat(40)}`,
])('rejects an expression that is too deep or too large: %#', async (expression) => {
  await expect(ask(`select ${expression} as x from notes`, { notes })).rejects.toThrow(SqlError)
})

it('treats the names of Object.prototype like other names', async () => {
  const row = '{"constructor":1,"__proto__":2}'
  const rows = await ask('select constructor, __proto__ from notes', { notes: [JSON.parse(row) as never] })
  expect(JSON.stringify(rows)).toBe(`[${row}]`)
})

it.each([
  ['unterminated comment', '/* '.repeat(10_000)],
  ['tokens', `select s in (${'1,'.repeat(60_000)}1) from notes`],
  ['parts', `select s${'.a'.repeat(5000)} from notes`],
  ['joins', `select * from notes ${'join notes on s = s '.repeat(100)}`],
  ['entries', `create stream s (${'a int,'.repeat(3000)} b int)`],
])('rejects a text that would be expensive to parse or plan: %s', (reason, text) => {
  expect(() => parse(text)).toThrow(reason)
})
