import { expect, it } from 'vitest'
import { staleReason } from './staleness.ts'

it('a healthy overview is stale once the console stops responding', () => {
  const healthy = { time: 0, outage: null }
  expect(staleReason(healthy, false)).toBeNull()
  expect(staleReason(healthy, true)).toContain('no update since')
  expect(staleReason({ time: 0, outage: { since: 0, message: '' } }, false)).toContain('No broker has responded')
})
