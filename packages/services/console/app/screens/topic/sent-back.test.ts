import { expect, it } from 'vitest'
import type { Sending } from '../../../src/team-types.ts'
import { lastSending } from './sent-back.ts'

const ONE: Sending = {
  id: '1',
  time: 1,
  user: null,
  state: 'done',
  sent: 4,
  what: 'a',
  reasons: ['a'],
  isStillHere: true,
}

it('knows that a reason was sent back, until the records are deleted', () => {
  expect(lastSending([ONE], ['a', 'b'])).toEqual(ONE)
  expect(lastSending([ONE], ['b'])).toBeUndefined()
  expect(lastSending([{ ...ONE, isStillHere: false }], ['a'])).toBeUndefined()
})

it('warns for each reason if the reasons of a sending are not known', () => {
  expect(lastSending([{ ...ONE, reasons: null }], ['b'])).toBeDefined()
})
