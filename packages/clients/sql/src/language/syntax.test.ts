import { expect, it } from 'vitest'
import { parse } from './statements.ts'
import { type InsertSelect, mentionsColumn } from './syntax.ts'

it.each([
  ['select ucase(t._Key) from t', true],
  ['select _key->* from t', true],
  ['select a from t join u on t.a = u._key', true],
  ["select a from t where case when a then _key else 'x' end = 'x'", true],
  ['select count(*) from t group by _key', true],
  ['select a from t group by a having count(_key) > 1', true],
  ['select a from t partition by _key', true],
  ['select a from t order by _key', true],
  ["select api_key, '_key' as _key from by_key -- _key", false],
])('finds _key in `%s`: %s', (text, expected) => {
  expect(mentionsColumn((parse(text) as InsertSelect).select, ['_KEY'])).toBe(expected)
})
