import { expect, it } from 'vitest'
import { changesValue, roundsValue } from './lossy-columns.ts'

it.for([
  ['timestamp without time zone', '2024-03-04 05:06:07+00:00', '2024-03-04 05:06:07-00:30'],
  ['timestamp without time zone', '2024-03-04 05:06 PM', '2024-03-04 05:06 Europe/Oslo'],
  ['timestamp with time zone', '2024-03-04 05:06:07.123456000+02', '2024-03-04 05:06:07.1234567+02'],
  ['double precision', '0.30000000000000004', '9007199254740993'],
  ['interval(1)', '00:00:01.500000', '00:00:01.550000'],
  ['name', 'x'.repeat(63), 'é'.repeat(32)],
  ["set('5','7')", '7', '2'],
] as const)('a column of type %s keeps %s, but changes %s', ([fullType, kept, changed]) => {
  const flags = { isRequired: false, isGenerated: false, isCounter: false, hasZone: fullType.includes(' with ') }
  const column = { name: 'v', type: fullType.replace(/\(.*/, ''), fullType, ...flags }
  expect([kept, changed].map((value) => changesValue(column, { type: 'string' }, value))).toEqual([false, true])
})

it.each<[fullType: string, exact: unknown, rounded: unknown]>([
  ['integer', 2, 2.5],
  ['numeric(6,2)', '1.500', 1e-7],
  ['decimal(6,2)', 19.99, '19.995'],
  ['real', 19.99, 16_777_217],
  ['double precision', 0.1 + 0.2, 9_007_199_254_740_993n],
  ['date', '2026-03-01T00:00:00', new Date('2026-03-01T10:00:00Z')],
  ['datetime', new Date(1000), new Date(1001)],
  ['timestamp without time zone', '2026-03-01 10:00:00.123456', '2026-03-01 10:00:00.1234567'],
])('a column of type %s stores %s, but rounds %s', (fullType, exact, rounded) => {
  const column = { name: 'n', type: fullType.replace(/\(.*/, ''), fullType } as Parameters<typeof roundsValue>[0]
  expect([exact, rounded].map((value) => roundsValue(column, null, value))).toEqual([false, true])
})
