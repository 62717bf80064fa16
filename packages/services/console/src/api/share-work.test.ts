import { expect, it } from 'vitest'
import type { GroupState } from '../watch/snapshot.ts'
import { withRecordsInFlight } from './share-work.ts'

it('counts in-flight records as lag, even if they are newer than the lag snapshot', () => {
  const lag = [0, 1].map((partition) => ({ topic: 'jobs', partition, committed: 10, end: 13, lag: 3 }))
  const inFlight = [2, 4].map((acquired, partition) => ({
    group: 'workers',
    topic: 'jobs',
    partition,
    deliveries: [{ deliveryCount: 1, acquired, waiting: 1 }],
  }))
  expect(withRecordsInFlight({ lag } as unknown as GroupState, inFlight).lag).toMatchObject([
    { end: 13, lag: 3 },
    { end: 15, lag: 5 },
  ])
})
