import type { GroupMember } from '@ottla/client'
import { expect, it } from 'vitest'
import { RebalanceLog } from './rebalances.ts'

type Groups = Parameters<RebalanceLog['update']>[0]['groups']

function member(name: string, ...partitions: number[]): GroupMember {
  const assignment = partitions.map((partition) => ({ topic: 'orders', partition }))
  return { memberId: `id of ${name}`, instanceId: null, clientId: name, host: '/10.0.0.1', assignment }
}

function group(state: string, ...members: GroupMember[]): Groups {
  return new Map([['billing', { state, members, isDescribed: true }]])
}

/** The rounds are one second apart. */
function watch(...rounds: Groups[]): RebalanceLog {
  const log = new RebalanceLog()
  for (const [at, groups] of rounds.entries()) log.update({ time: at * 1000, groups, unresponsiveBrokers: new Map() })
  return log
}

const ALONE = group('Stable', member('a', 0, 1))
const BOTH = group('Stable', member('a', 0), member('b', 1))
const PREPARING = group('PreparingRebalance', member('a'), member('b'))

it('records one entry for a rebalance that spans several polls', () => {
  expect(watch(ALONE, PREPARING).of('billing').rebalances).toMatchObject([{ isOver: false, atMostMs: null }])
  expect(watch(ALONE, ALONE, PREPARING, PREPARING, BOTH, BOTH).of('billing')).toEqual({
    since: 0,
    rebalances: [
      {
        time: 2000,
        isOver: true,
        atLeastMs: 1000,
        atMostMs: 3000,
        joined: { count: 1, names: ['b'] },
        left: { count: 0, names: [] },
        members: 2,
        moved: 1,
      },
    ],
  })
})

it('detects a rebalance between two polls by its result', () => {
  expect(watch(new Map(), BOTH, ALONE).of('billing').rebalances).toMatchObject([
    { left: { names: ['b'] }, atLeastMs: 0, atMostMs: 1000, moved: 1 },
    { joined: { names: ['a', 'b'] }, moved: 2 },
  ])
})

it('does not guess the start of a rebalance that was running at the first poll', () => {
  expect(watch(PREPARING, BOTH).of('billing').rebalances).toMatchObject([{ isOver: true, atMostMs: null, moved: null }])
})

const UNKNOWN: Groups = new Map([['billing', { state: 'Stable', members: [], isDescribed: false }]])
const fixed = (memberId: string): Groups => group('Stable', { ...member('a', 0), instanceId: 'one', memberId })

it.each<[string, Groups[]]>([
  ['a coordinator that does not respond', [BOTH, UNKNOWN, BOTH]],
  ['a late first response', [UNKNOWN, BOTH]],
  ['a group that is missing for a moment', [BOTH, new Map(), BOTH]],
  ['another order of the members', [BOTH, group('Stable', member('b', 1), member('a', 0))]],
  ['a restart of a member with an instance id', [fixed('old'), fixed('new')]],
])('%s is no rebalance', (_, rounds) => {
  expect(watch(...rounds).of('billing').rebalances).toEqual([])
})

it('keeps a limited number of rebalances, and says since when the list is complete', () => {
  const rounds = Array.from({ length: 151 }, (_, at) => (at % 2 === 0 ? ALONE : BOTH))
  const one = watch(...rounds).of('billing')
  expect([one.rebalances.length, one.since]).toEqual([100, 50_000])
  const ids = Array.from({ length: 50 }, (_, at) => `group ${at}`)
  const many = watch(...rounds.map((groups) => new Map(ids.map((id) => [id, groups.get('billing')!]))))
  expect(ids.flatMap((id) => many.of(id).rebalances)).toHaveLength(2000)
  const deleted = watch(ALONE, BOTH, ...Array.from({ length: 61 }, (): Groups => new Map()))
  expect(deleted.of('billing')).toEqual({ since: null, rebalances: [] })
})
