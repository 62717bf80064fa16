import { sleep } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { FairQueue } from './fair-queue.ts'

it('schedules users fairly regardless of their tasks and topics, and continues after a failure', async () => {
  const queue = new FairQueue(new SimClock())
  const order: string[] = []
  const run = (user: string, topic: string): Promise<unknown> =>
    queue.run(user, topic, () => (order.push(user), Promise.reject(new Error(user))))
  const greedy = Array.from({ length: 50 }, (_, n) => run('greedy', `t${n % 10}`))
  await Promise.allSettled([...greedy, run('quiet', 't0')])
  expect([order.indexOf('quiet'), order.length]).toEqual([1, 51])
})

it('shares time rather than turns with a user whose tasks are slow', async () => {
  const clock = new SimClock()
  const queue = new FairQueue(clock)
  const order: string[] = []
  const run = (user: string, ms: number): Promise<unknown> =>
    queue.run(user, 't', () => (order.push(user), sleep(clock, ms)))
  await clock.drive(
    Promise.all([run('slow', 2000), run('slow', 2000), ...Array.from({ length: 50 }, () => run('fast', 10))]),
  )
  expect(order.lastIndexOf('slow')).toBe(51)
})
