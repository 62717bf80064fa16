import { describe, expect, it } from 'vitest'
import { durationOf, parsePosition, parseTime } from './offset-position.ts'

const NOW = Date.UTC(2026, 1, 14, 12)

describe('positions and times', () => {
  it.each([
    ['-1h', '2026-02-14T11:00:00.000Z'],
    ['-1d12h', '2026-02-13T00:00:00.000Z'],
    ['2026-02-14', '2026-02-14T00:00:00.000Z'],
    ['2026-02-14T08:00', '2026-02-14T08:00:00.000Z'],
    ['2026-02-14T08:00:00+02:00', '2026-02-14T06:00:00.000Z'],
    ['1700000000', '2023-11-14T22:13:20.000Z'],
    ['1700000000123', '2023-11-14T22:13:20.123Z'],
  ])('%s is %s', (text, expected) => {
    expect(parseTime(text, NOW).toISOString()).toBe(expected)
  })

  it('rejects other texts', () => {
    expect(() => parsePosition('begin', NOW)).toThrow('"begin" is not a position. Write start, end')
    expect(() => parseTime('yesterday', NOW)).toThrow('"yesterday" is not a time')
    expect(() => durationOf('5')).toThrow('"5" is not a duration')
    expect(parsePosition('42', NOW)).toEqual({ offset: 42 })
  })
})
