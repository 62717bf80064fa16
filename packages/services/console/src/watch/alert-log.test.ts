import { expect, it } from 'vitest'
import { SettledAlerts } from './alert-log.ts'

it('lists only problems that lasted long enough, with their latest text and end time', () => {
  const log = new SettledAlerts(30)
  const behind = (subject: string, text: string) =>
    ({ kind: 'behind', subject, text, since: 0, state: 'present' }) as const
  log.update([behind('billing', '15 s'), behind('short', '15 s')], 0)
  log.update([behind('billing', '45 s')], 30)
  log.update([behind('billing', '55 s')], 40)
  expect(log.list([]).alerts).toMatchObject([{ subject: 'billing', text: '55 s', since: 0, until: null }])
  log.update([], 50)
  expect(log.list([]).rules.find(({ kind }) => kind === 'behind')).toMatchObject({ active: 1, fired: 1 })
  log.update([], 70)
  expect(log.list([]).alerts).toMatchObject([{ subject: 'billing', text: '55 s', since: 0, until: 40 }])
  expect(log.list([]).rules.find(({ kind }) => kind === 'behind')).toMatchObject({ active: 0, fired: 1 })
})
