import { SimClock } from '@ottla/io-sim'
import { expect, it, onTestFinished } from 'vitest'
import { SearchThread } from './thread.ts'
import { ThreadBudget } from './thread-budget.ts'

const MIB = 1024 * 1024

/** Returns a function that sends a job to this user's thread. */
function searcher(budget: ThreadBudget, principal: string, jobBytes = 0) {
  const thread = new SearchThread(new SimClock(), null, budget, principal)
  onTestFinished(() => thread.close())
  const bytes = Buffer.alloc(jobBytes)
  return () => thread.find({ topic: 'a', partition: 0, offset: 0, bytes, outcomes: 'open', limit: 1 })
}

it('refuses jobs while too many fetched bytes wait for the worker', async () => {
  const find = searcher(new ThreadBudget(), 'alice', 100 * MIB)
  const admitted = [find(), find()]
  await expect(find()).rejects.toMatchObject({ status: 429 })
  await Promise.all(admitted)
  await find()
})

it('limits the fetched bytes of all users together', async () => {
  const budget = new ThreadBudget()
  for (const principal of ['a', 'b', 'c', 'd']) budget.jobBytes.acquire({ principal }, 256 * MIB)
  await expect(searcher(budget, 'alice', MIB)()).rejects.toMatchObject({ status: 503 })
})

it("replaces another user's thread only while it is idle", async () => {
  const budget = new ThreadBudget(1)
  const [alice, bob] = [searcher(budget, 'alice'), searcher(budget, 'bob')]
  for (const [first, second] of [
    [alice, bob],
    [bob, alice],
    [alice, bob],
  ] as const) {
    const admitted = [first(), first()]
    await expect(second()).rejects.toMatchObject({ status: 503 })
    await Promise.all(admitted)
  }
})
