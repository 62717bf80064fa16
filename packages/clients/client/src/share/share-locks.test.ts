import { expect, it } from 'vitest'
import { ShareLocks } from './share-locks.ts'

it('renews the locks of records until they are acknowledged, or until the time limit', () => {
  const locks = new ShareLocks(100)
  const partition = { topic: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition: 0 }
  const dueAt = (now: number): unknown[] => [...locks.due(now).values()]
  locks.add(partition, 4, 0)
  expect(dueAt(1000)).toEqual([])
  locks.durationMs = 20
  const lock = locks.add(partition, 5, 0)
  locks.add(partition, 6, 0)
  expect(dueAt(9)).toEqual([])
  expect(dueAt(10)).toEqual([[5, 6]])
  lock.release()
  expect(dueAt(20)).toEqual([[6]])
  expect(dueAt(99)).toEqual([[6]])
  expect(dueAt(110)).toEqual([])
  expect(dueAt(1000)).toEqual([])
})
