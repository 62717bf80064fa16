import { expect, it } from 'vitest'
import { describeCatchUp } from './caught-up.ts'

it.each([
  ['0', 'steady', null, 'nothing left to read'],
  ['2955', 'shrinks', 591_000, 'in 10 min'],
  ['80', 'grows', null, 'never at this rate'],
  ['80', 'steady', null, 'stays about 12 s behind'],
  ['80', null, null, 'not measured yet'],
] as const)(
  'tells when a group that is not late has read %s records, if the trend is %s',
  (unread, trend, inMs, words) => {
    expect(describeCatchUp({ unread, members: 1, lagMs: 12_000, trend }, inMs)).toBe(words)
  },
)
