import { expect, it } from 'vitest'
import { parseScript } from './statements.ts'

/** In these scripts, `#` stands for the dollar sign. */
const texts = (script: string, values?: Map<string, string>): string[] =>
  parseScript(script.replaceAll('#', '$'), values).map(({ text }) => text.replaceAll('$', '#'))

it('replaces variables in names, numbers and strings', () => {
  const values = new Map([['N', '-5']])
  const script = `define t = 'orders'; define Who = 'o''neil';
    select 1-#{n}, \`#{t}-id\` from #{T} where name = '#{who} #{other}' /* #{none} */ limit 1; undefine who`
  expect(texts(script, values)).toEqual([
    "select 1- -5, `orders-id` from orders where name = 'o''neil #{other}' /* #{none} */ limit 1",
  ])
  expect([...values.keys()]).toEqual(['N', 'T'])
})

it.each([
  [
    'show streams;\nselect * from #{t}',
    "variable t is not defined. Define it with: define t = '...' (line 2, character 15)",
  ],
  ["define t = 'a; drop stream b'; select * from #{t}", 'the value of t is neither a name nor a number'],
  ["define t = 'a` join `b'; select * from `#{t}`", 'the value of t is neither a name nor a number'],
  ['define t = 5', 'expected a value in quotes'],
  [`define a = 'aa';${" define a = '#{a}#{a}';".repeat(40)}`, 'can add at most 1048576 characters'],
])('rejects script %#', (script, message) => {
  expect(() => texts(script)).toThrow(message)
})

it.each([
  ['select #{long}, #{s} from t where and', 'and'],
  ["select '#{long}',\n #{long} from t limit #{long}", '#{long}'],
  ['explain select #{s}, #{s}, from t', 'from'],
  ['select #{long} from', ''],
])('locates the error in %j before substitution', (statement, culprit) => {
  const script = `define long = 'a_rather_long_name'; define s = 'x'; ${statement}`
  expect(() => texts(script)).toThrow(expect.objectContaining({ offset: script.lastIndexOf(culprit) }) as Error)
})
