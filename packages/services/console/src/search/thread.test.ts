import { SimClock } from '@ottla/io-sim'
import { expect, it, onTestFinished } from 'vitest'
import { SearchThread } from './thread.ts'

it('refuses jobs while too many fetched bytes wait for the worker', async () => {
  const thread = new SearchThread(new SimClock(), null)
  onTestFinished(() => thread.close())
  const bytes = Buffer.alloc(100 * 1024 * 1024)
  const find = () => thread.find({ topic: 'a', partition: 0, offset: 0, bytes, outcomes: 'open', limit: 1 })
  const admitted = [find(), find()]
  await expect(find()).rejects.toMatchObject({ status: 429 })
  await Promise.all(admitted)
  await find()
})
