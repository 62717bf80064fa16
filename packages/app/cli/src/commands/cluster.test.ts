import { expect, it } from 'vitest'
import { collapseProblems } from './cluster.ts'

it('collapses partitions of a topic with the same problem, and keeps other problems', () => {
  const of = (subject: string, problem: string) => ({ kind: 'partition', subject, problem, details: '' }) as const
  const many = Array.from({ length: 50 }, (_, at) => of(`offsets-${at}`, at === 7 ? 'no leader' : 'under-replicated'))
  const rows = collapseProblems([
    { ...of('broker 3', 'fenced'), kind: 'broker' },
    ...many,
    of('orders-0', 'under-replicated'),
  ])
  expect(rows.map(({ subject }) => subject)).toEqual(['broker 3', 'offsets-0', 'and 48 more', 'offsets-7', 'orders-0'])
})

it('keeps a partition whose replica has another condition', () => {
  const problems = Array.from({ length: 50 }, (_, at) => {
    const outOfSync = [{ brokerId: 3, condition: at === 7 ? 'damaged' : 'lagging' }] as const
    return { kind: 'partition', subject: `orders-${at}`, problem: 'under-replicated', details: '', outOfSync } as const
  })
  expect(collapseProblems(problems).map(({ subject }) => subject)).toEqual(['orders-0', 'and 48 more', 'orders-7'])
})
