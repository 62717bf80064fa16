import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'

it('knows the last write of a topic that was written before the console was opened', async () => {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 3 }, 'unused'])
  const newest = Date.now() - 60_000
  const records = [newest - 5000, newest].map((timestamp, partition) => ({ value: 'a', timestamp, partition }))
  await kafka.producer().sendBatch('orders', records)
  const list = async (): Promise<unknown> => await (await fetch(`${url}/api/topics`)).json()
  await expect.poll(list, { timeout: 50_000 }).toMatchObject({ topics: [{ lastWrite: newest }, { lastWrite: null }] })
})
