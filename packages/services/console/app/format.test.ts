import { expect, it } from 'vitest'
import {
  formatAgo,
  formatBytes,
  formatCount,
  formatDuration,
  formatExact,
  formatExactDuration,
  formatRate,
} from './format.ts'

it('formats numbers compactly', () => {
  expect([0, 1819, 402_116, 1_100_000, 86_120_000, 248_000_000, 1_710_000_000].map(formatCount)).toEqual([
    '0',
    '1,819',
    '402,116',
    '1.1 M',
    '86.1 M',
    '248 M',
    '1.71 B',
  ])
  expect(['0', '900', '9000', '96000000', '1100000000'].map(formatBytes)).toEqual([
    '0 B',
    '900 B',
    '9 KB',
    '96 MB',
    '1.1 GB',
  ])
  expect([0, 0.01, 0.3, 3.14, 142, 2781].map(formatRate)).toEqual(['0', '<0.1', '0.3', '3.14', '142', '2,781'])
  expect([0, 400, 2100, 38_000, 60_000, 300_000, 604_800_000].map(formatDuration)).toEqual([
    '0 s',
    '0.4 s',
    '2.1 s',
    '38 s',
    '1 min',
    '5 min',
    '7 days',
  ])
  expect(formatAgo(0, 1000)).toBe('now')
  expect(formatAgo(0, 4400)).toBe('4 s ago')
})

it('keeps all digits of an int64', () => {
  expect(formatExact('9223372036854775807')).toBe('9,223,372,036,854,775,807')
})

it.each([
  [0, '0 s'],
  [552_310, '9 min 12.31 s'],
  [93_600_000, '1 day 2 h'],
  [604_800_400, '7 days 0.4 s'],
])('writes %d ms exactly', (ms, expected) => {
  expect(formatExactDuration(ms)).toBe(expected)
})
