import { expect, it } from 'vitest'
import { parse } from './statements.ts'

it.each([
  ['select * from (select * from s)', 'subqueries'],
  ['select * from s where a in (select a from t)', 'subqueries'],
  ['select * from s where exists (select (1) from t)', 'subqueries'],
  ['with t as (select * from s) select * from t', '(WITH)'],
  ['select row_number() over (order by a) from s', '(OVER)'],
  ['select a from s where rank() over w = 1', '(OVER)'],
  ['select count(*) filter (where a > 1) from s', 'FILTER'],
  ['select a from s union all select a from t', 'UNION'],
  ['select a from s where a > 1 except select a from t', 'EXCEPT'],
  ['select a from s join t using (a)', 'USING'],
  ['select a as 1st from s', 'backquotes'],
])('%s names the missing feature', (text, feature) => {
  expect(() => parse(text)).toThrow(feature)
})

it.each(['select count(*) over, filter, union from s', 'select a from s group by (round(a, 1)) + 1, b'])(
  '%s is valid',
  (text) => {
    expect(parse(text).type).toBe('select')
  },
)
