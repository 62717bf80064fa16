import { expect, it, onTestFinished } from 'vitest'
import { isUtc } from '../format.ts'
import { timeItems } from './time-items.ts'

const NOON = Date.UTC(2026, 1, 14, 12)

it.each([
  [` ${NOON + 5}`, '2026-02-14T12:00:00.005Z'],
  [`${NOON / 1000}`, '2026-02-14T12:00:00.000Z'],
  ['2026-02-14 12:00', `${NOON}`],
  ['2026-02-14T13:00:00.5+01:00', `${NOON + 500}`],
  ['2026-02-14', `${NOON - 12 * 3_600_000}`],
  ['', '7'],
  ['2026-02-30', undefined],
  ['2026-02-14 25:00', undefined],
  ['99999999999999999999', undefined],
  ['orders 1', undefined],
])('"=%s" shows %s first', (text, expected) => {
  isUtc.value = true
  onTestFinished(() => {
    isUtc.value = false
  })
  expect(timeItems(text, 7, null)[0]?.name).toBe(expected)
})

it('offers the records of the open topic from this time on', () => {
  expect(timeItems(`${NOON}`, 0, 'orders').at(-1)!.href).toBe(`/topics/orders?start=time&at=${NOON}`)
})
