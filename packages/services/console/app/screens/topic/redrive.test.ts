import { expect, it } from 'vitest'
import type { Redrive } from '../../../src/team-types.ts'
import { lastRedrive } from './redrive.ts'

const ONE: Redrive = {
  id: '1',
  time: 1,
  user: null,
  state: 'done',
  sent: 4,
  what: 'a',
  reasons: ['a'],
  isStillHere: true,
}

it('knows that a reason was redriven, until the records are deleted', () => {
  expect(lastRedrive([ONE], ['a', 'b'])).toEqual(ONE)
  expect(lastRedrive([ONE], ['b'])).toBeUndefined()
  expect(lastRedrive([{ ...ONE, isStillHere: false }], ['a'])).toBeUndefined()
})

it('warns for each reason if the reasons of a sending are not known', () => {
  expect(lastRedrive([{ ...ONE, reasons: null }], ['b'])).toBeDefined()
})
