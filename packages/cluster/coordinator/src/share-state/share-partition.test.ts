import { expect, it } from 'vitest'
import { isShareCoordinatorKey, shareCoordinatorKey } from './share-partition.ts'

it('accepts a coordinator key whose group id contains colons (KAFKA-20183)', () => {
  const key = shareCoordinatorKey({ groupId: 'eu:jobs:1', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 0 })
  expect([key, 'eu:jobs:1'].map(isShareCoordinatorKey)).toEqual([true, false])
})
