import { type Clock, MetricRegistry } from '@ottla/base'
import { expect, it } from 'vitest'
import { MetricHistory, RecentAudit } from './index.ts'

const DAY = 86_400_000

/** Returns a history, and a function that runs its next timers. */
function startHistory(metrics: MetricRegistry): [MetricHistory, (steps: number) => void] {
  let now = 20_000 * DAY
  let next = { ms: 0, run: (): void => {} }
  const schedule = (ms: number, run: () => void): void => {
    next = { ms, run }
  }
  const history = new MetricHistory(
    { now: () => now, monotonic: () => now, schedule } as unknown as Clock,
    metrics,
    () => 0,
  )
  history.start()
  const pass = (steps: number): void => {
    for (let step = 0; step < steps; step++) {
      now += next.ms
      next.run()
    }
  }
  return [history, pass]
}

it('keeps showing a repair that has ended, also before the first step', () => {
  const metrics = new MetricRegistry()
  metrics.meter({ group: 'ottla', type: 'Repair', name: 'Completed' }).mark(2)
  metrics.gauge({ group: 'ottla', type: 'Repair', name: 'IncompleteReplicaCount' }, () => 1)
  const [history, pass] = startHistory(metrics)
  pass(3)
  const { damagedReplicas, repairedReplicas } = history.last(600_000)
  expect([damagedReplicas.at(-1), repairedReplicas.at(-1)]).toEqual([1, 2])
})

it('keeps rates as means and times as peaks, and forgets them after a day', () => {
  const metrics = new MetricRegistry()
  const records = metrics.meter({ group: 'kafka.server', type: 'BrokerTopicMetrics', name: 'MessagesInPerSec' })
  const tags = { request: 'Produce' }
  const times = metrics.histogram({ group: 'kafka.network', type: 'RequestMetrics', name: 'TotalTimeMs', tags })
  records.mark(999)
  const [history, pass] = startHistory(metrics)
  records.mark(50)
  times.record(80)
  pass(2)
  expect(history.last(600_000).recordsIn.slice(-3)).toEqual([null, 10, 0])
  expect(history.last(600_000).slowWriteMs.slice(-2)).toEqual([80, null])
  expect(history.last(DAY).recordsIn.at(-1)).toBe(5)
  expect(history.last(DAY).slowWriteMs.at(-1)).toBe(80)
  pass(DAY / 5000)
  expect(new Set(history.last(DAY).recordsIn)).toEqual(new Set([0]))
})

it('merges repeated denials, and keeps one sender from evicting the entries of another', () => {
  const audit = new RecentAudit()
  const add = (principal: string, time: number, event: 'change' | 'refused', name: string, details = {}): void => {
    const rest = { host: '10.0.0.7', api: 'CreateTopics', errors: [], count: 1 }
    audit.add({ ...rest, principal, time, event, resource: { type: 'TOPIC', name }, details }, principal)
  }
  add('User:alice', 1, 'change', 'orders')
  add('User:alice', 2, 'change', 'orders', { validateOnly: true })
  for (const time of [3, 4]) add('User:alice', time, 'refused', 'pay')
  for (let n = 0; n < 2000; n++) {
    for (const event of ['change', 'refused'] as const) add('User:eve', 5, event, `${n}`)
  }
  expect(audit.entries().length).toBeLessThan(2500)
  expect(audit.entries().filter(({ principal }) => principal === 'User:alice')).toMatchObject([
    { result: 'done', names: ['orders'] },
    { result: 'checked' },
    { result: 'refused', names: ['pay'], count: 2, firstTime: 3, time: 4 },
  ])
})
