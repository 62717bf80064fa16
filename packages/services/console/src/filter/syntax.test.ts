import { expect, it, onTestFinished, vi } from 'vitest'
import { compileColumns } from './columns.ts'
import { addCondition, pathTo, withUtcOffsets } from './syntax.ts'

it.each([
  [' ', 'n <> 1'],
  ['a = 1', 'a = 1 and n <> 1'],
  ['(a = 1) OR (b = 2)', '((a = 1) OR (b = 2)) and n <> 1'],
  ["(a = 1 or b = 2) and c = 'x or y'", "(a = 1 or b = 2) and c = 'x or y' and n <> 1"],
  ["name like '%x'", "name like '%x' and n <> 1"],
  ['card declined', '"card declined" and n <> 1'],
  ['"a > b"', '"a > b" and n <> 1'],
  ['"card" and a = 1 or b = 2', '"card" and (a = 1 or b = 2) and n <> 1'],
  ['currency:"EUR"', '"currency:\\"EUR\\"" and n <> 1'],
])('a comparison narrows the filter %s', (filter, expected) => {
  expect(addCondition(filter, 'n <> 1')).toBe(expected)
})

it.each(['total', 'from', 'array', 'rowtime', '_key', "it's-", '$ref', 'order', 'date'])(
  'finds the field %s',
  (name) => {
    const value = Buffer.from(JSON.stringify({ [name]: [{ [name]: 7 }] }))
    const path = pathTo(pathTo(pathTo('', name, false), '0', true), name, false)
    expect(compileColumns([path])({ partition: 0, offset: 0, timestamp: 0, key: null, value, headers: [] })).toEqual([
      '7',
    ])
  },
)

it.each([
  ["_time >= '2027-01-03 09:00'", "_time >= '2027-01-03 09:00-05:00'"],
  [
    "_time between '2027-01-03' and '2027-07-03T09:00:30'",
    "_time between '2027-01-03 00:00-05:00' and '2027-07-03 09:00:30-04:00'",
  ],
  ["timestamp '2027-01-03 09:00' < _time", "timestamp '2027-01-03 09:00-05:00' < _time"],
  ["_time > '2027-01-03 09:00Z' and day = '2027-01-03'", null],
  ["start_time > '2027-01-03' and _time > '2027-13-45'", null],
  [`"_time > '2027-01-03'" and a = 1`, null],
])('the times in %s get the offset of the page', (filter, expected) => {
  vi.stubEnv('TZ', 'America/New_York')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(withUtcOffsets(filter, Date.parse)).toBe(expected ?? filter)
})
