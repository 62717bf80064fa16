import { expect, it } from 'vitest'
import { trendOf } from './trend.ts'

/** Ten minutes of looks, of which the last `seconds` are known. */
function looks(seconds: number, unreadAt: (second: number) => number): (number | null)[] {
  return Array.from({ length: 300 }, (_, at) => (2 * at < 600 - seconds ? null : unreadAt(2 * at - 600 + seconds)))
}

it.each([60, 62, 64, 66, 68])('sees no change in a group that commits every five seconds, after %i s', (seconds) => {
  const unread = looks(seconds, (second) => 100 * (second % 5))
  expect(trendOf(unread, 100, 15_000, false).direction).toBe('steady')
})

it('measures how fast a group works through old records', () => {
  const unread = looks(12, (second) => 3000 - 5 * second)
  expect(trendOf(unread, 0, 15_000, false)).toEqual({ direction: 'shrinks', perSecond: -5 })
})

it('sees that the lag grows before the group is late', () => {
  const unread = looks(20, (second) => 5 * second)
  expect(trendOf(unread, 16, 15_000, false).direction).toBe('grows')
})

it('sees a slow growth of a late group', () => {
  const unread = looks(300, (second) => 9000 + 3 * second)
  expect(trendOf(unread, 100, 15_000, true)).toEqual({ direction: 'grows', perSecond: 3 })
})

it('reports no trend after only two samples', () => {
  const unread = looks(4, (second) => 5 * second)
  expect(trendOf(unread, 0, 15_000, false).direction).toBeNull()
})
