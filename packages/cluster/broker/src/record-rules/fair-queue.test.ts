import { expect, it } from 'vitest'
import { FairQueue } from './fair-queue.ts'

it('gives each user a turn, however many tasks and topics another one has, and goes on after a failure', async () => {
  const queue = new FairQueue()
  const order: string[] = []
  const run = (user: string, topic: string): Promise<unknown> =>
    queue.run(['thread', user, topic], () => (order.push(user), Promise.reject(new Error(user))))
  const greedy = Array.from({ length: 50 }, (_, n) => run('greedy', `t${n % 10}`))
  await Promise.allSettled([...greedy, run('quiet', 't0')])
  expect([order.indexOf('quiet'), order.length]).toEqual([1, 51])
})
