import type { Admin } from '@ottla/client'
import { reportedName } from '@ottla/platform'
import { describe, expect, it, vi } from 'vitest'
import { Promotion } from './promotion.ts'
import { advanceSwitchover, type Reports } from './switchover.ts'
import type { SyncPass } from './sync-pass.ts'

const TOPIC = {
  name: 'orders',
  id: 'id',
  partitions: new Map([
    [0, {}],
    [1, {}],
  ]),
}

function reports(...states: string[]): Reports {
  return new Map(
    states.map((state, index) => [
      reportedName('id', index),
      { topic: 'orders', partition: index, state, gap: null, end: 10 + index, openTransactions: 1 },
    ]),
  ) as unknown as Reports
}

function passWith(fields: object, topicState: object = {}): SyncPass {
  return {
    topics: () => [{ topicState, topic: TOPIC }],
    partitions: () => [{ topic: 'orders', partition: 0 }],
    ...fields,
  } as unknown as SyncPass
}

describe('a switchover', () => {
  it.each([
    ['mirroring', { truncateTo: [1, 1] }, 'truncated', {}],
    ['stopping', {}, 'stopped', { stoppedAt: [10, 11], abortedTransactions: 2 }],
    ['mirroring', { stoppedAt: [1, 1] }, 'aborted', { stoppedAt: [1, 1], writableTopicId: 'id' }],
  ])('while %s with %o advances only when every partition reports %s', async (order, state, reported, next) => {
    const store = vi.fn()
    const pass = passWith({ link: { order }, writeTopicStates: store }, state)
    expect(await advanceSwitchover(pass, reports(reported))).toContain('orders-1')
    expect(await advanceSwitchover(pass, reports(reported, reported))).toBeNull()
    expect(store.mock.calls).toEqual([[[]], [[['orders', next]]]])
  })

  it('does not begin unless it is requested', async () => {
    expect(
      await advanceSwitchover(passWith({ link: { order: 'mirroring' }, writeTopicStates: vi.fn() }), reports()),
    ).toBeNull()
  })
})

it.each([
  [{}, null],
  [{ state: 'waiting' }, 'orders-1'],
  [{ nowMs: 2999 }, 'without a write'],
  [{ end: 11, stable: 11, local: 11 }, 'Stop its producers'],
  [{ stable: 4 }, 'open transaction'],
  [{ local: 4 }, 'the last records'],
  [{ report: { end: 9 } }, 'the last records'],
  [{ report: { gap: 'offsets 1 to 5 are missing' } }, '--accept-gaps'],
  [{ report: { gap: 'offsets 1 to 5 are missing' }, link: { acceptsGaps: true } }, null],
])('a promotion with %o waits for: %s', async (change, reason) => {
  const now = { nowMs: 0, state: 'mirroring', end: 10, stable: 10, local: 10, report: {}, link: {} }
  const offsets = async (offset: number) => [{ topic: 'orders', partition: 0, offset }]
  const list = (_partitions: unknown, _at: unknown, options?: { isolation?: string }) =>
    offsets(options?.isolation === 'committed' ? now.stable : now.end)
  const pass = passWith({
    local: { offsets: { list: () => offsets(now.local) } },
    world: { broker: { clock: { monotonic: () => now.nowMs } } },
  })
  const promotion = new Promotion()
  const check = () => {
    const current = reports('mirroring', now.state)
    Object.assign(current.get(reportedName('id', 0))!, now.report)
    return promotion.blockedReason(
      Object.assign(pass, { link: now.link }),
      { offsets: { list }, topics: { describe: async () => [] } } as unknown as Admin,
      current,
    )
  }
  await check()
  Object.assign(now, { nowMs: 3000 }, change)
  expect(await check()).toEqual(reason === null ? null : expect.stringContaining(reason))
})
