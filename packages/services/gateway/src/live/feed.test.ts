import { BatchReader } from '@ottla/client/internal'
import { startCluster } from '@ottla/host/test-support'
import { Caller } from '@ottla/service-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Feed } from './feed.ts'
import { FeedManager } from './live.ts'

it('bounds the memory of all feeds, even if each of them has received only one batch', async () => {
  const { kafka } = await startCluster({ topics: ['a'] })
  const manager = new FeedManager(30_000, 500_000)
  const join = vi.spyOn(Feed.prototype, 'join')
  onTestFinished(() => join.mockRestore())
  const options = { topics: ['a'], from: 'latest', cursor: null, key: 'string', value: 'string', keys: null } as const
  const value = 'x'.repeat(100_000)
  // The second round shows that closed feeds have released their memory.
  for (let round = 0; round < 2; round++) {
    join.mockClear()
    const listeners = await Promise.all(
      ['1', '2', '3', '4'].map((bearer) => manager.listen(new Caller({ bearer }, kafka), options)),
    )
    await kafka.producer().send('a', { value })
    for (const listener of listeners) expect((await listener.next())![0]!.json).toContain(value)
    const retained = (join.mock.contexts as Feed[]).flatMap(({ tails }) => tails[0]!.batches).length
    for (const listener of listeners) listener.end()
    expect(retained).toBe(2)
  }
})

it('decodes nothing for a listener that disconnects during its fetch', async () => {
  const { kafka } = await startCluster({ topics: ['a'] })
  await kafka.producer().send('a', { value: 'x' })
  const options = { topics: ['a'], from: 'earliest', cursor: null, key: 'string', value: 'string', keys: null } as const
  const listener = await new FeedManager(30_000).listen(new Caller(null, kafka), options)
  const start = vi.spyOn(BatchReader.prototype, 'start').mockImplementationOnce(() => listener.end())
  const read = vi.spyOn(BatchReader.prototype, 'read')
  onTestFinished(() => void vi.restoreAllMocks())
  expect(await listener.next()).toBeNull()
  expect(start).toHaveBeenCalled()
  expect(read).not.toHaveBeenCalled()
})
