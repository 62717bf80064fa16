import { expect, it } from 'vitest'
import { FollowerFetchSession } from './follower-fetch-session.ts'
import { TOPIC_ID } from './partition.test-support.ts'

const POSITION = { currentLeaderEpoch: 3, fetchOffset: 10, lastFetchedEpoch: 2, logStartOffset: 0 }
const STATE = { topicId: TOPIC_ID, partition: 0, ...POSITION }

function afterFirstFetch(sessionId: number) {
  const session = new FollowerFetchSession(1000)
  session.set(STATE)
  session.request()
  session.onResponse(sessionId)
  return session
}

it.for(Object.keys(POSITION))('sends a partition again only once its %s has changed', (field) => {
  const session = afterFirstFetch(7)
  session.set({ ...STATE })
  expect(session.request().topics).toEqual([])
  session.set({ ...STATE, [field]: 5 })
  expect(session.request().topics).toMatchObject([{ partitions: [{ [field]: 5 }] }])
})

it('sends all partitions if the leader has not created a session', () => {
  expect(afterFirstFetch(0).request().topics).toMatchObject([{ partitions: [POSITION] }])
})
