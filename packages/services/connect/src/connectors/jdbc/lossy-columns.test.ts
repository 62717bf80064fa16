import { expect, it } from 'vitest'
import { changesValue } from './lossy-columns.ts'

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
