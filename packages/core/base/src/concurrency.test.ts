import { expect, it } from 'vitest'
import { drained, KeyedMutex, Mutex } from './concurrency.ts'

it('KeyedMutex serializes the tasks of one key only, and continues after a failure', async () => {
  const mutex = new KeyedMutex()
  const blocker = Promise.withResolvers<void>()
  const started: string[] = []
  const first = mutex.runExclusive('a', () => blocker.promise)
  const second = mutex.runExclusive('a', async () => started.push('a'))
  await mutex.runExclusive('b', async () => started.push('b'))
  expect([started, mutex.queueLength('a')]).toEqual([['b'], 2])
  blocker.reject(new Error('failed'))
  await expect(first).rejects.toThrow('failed')
  await second
  expect([started, mutex.queueLength('a')]).toEqual([['b', 'a'], 0])
})

it('drained waits for earlier tasks, but not for later ones', async () => {
  const mutex = new Mutex()
  let finished = 0
  for (let task = 0; task < 10; task++) void mutex.runExclusive(() => finished++)
  const barrier = drained(mutex)
  void mutex.acquire()
  await barrier
  expect(finished).toBe(10)
})
