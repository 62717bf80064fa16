import { expect, it } from 'vitest'
import { lastSending, sendingsOf, withSending } from './sent-back.ts'

it('knows that a reason was sent back, until the records are deleted', () => {
  const one = { time: 1, sent: 4, reasons: ['a'], what: 'a', deleted: false }
  const stored = withSending('', one)
  expect(lastSending(sendingsOf(stored), ['a', 'b'])).toEqual(one)
  expect(lastSending(sendingsOf(stored), ['b'])).toBeUndefined()
  const later = withSending(stored, { ...one, time: 2, reasons: ['a', 'b'], deleted: true })
  expect(lastSending(sendingsOf(later), ['a'])).toBeUndefined()
})
