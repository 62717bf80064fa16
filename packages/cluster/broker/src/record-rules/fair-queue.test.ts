import { expect, it } from 'vitest'
import { FairQueue } from './fair-queue.ts'

it('schedules users fairly regardless of their tasks and topics, and continues after a failure', async () => {
  const queue = new FairQueue()
  const order: string[] = []
  const run = (user: string, topic: string): Promise<unknown> =>
    queue.run(['thread', user, topic], () => (order.push(user), Promise.reject(new Error(user))))
  const greedy = Array.from({ length: 50 }, (_, n) => run('greedy', `t${n % 10}`))
  await Promise.allSettled([...greedy, run('quiet', 't0')])
  expect([order.indexOf('quiet'), order.length]).toEqual([1, 51])
})
